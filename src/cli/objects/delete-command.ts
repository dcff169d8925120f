/** `bramble delete`: by name, by selector or by manifest, waiting until the objects are gone. */

import { type ApiPlace, groupOf } from "#api/api-path.ts";
import { parsePlainList } from "#api/requests/plain-objects.ts";
import { successBody } from "#client/reply.ts";
import { UsageError } from "#lib/errors.ts";
import type { ObjectSession } from "./object-session.ts";
import { type PlainObject, parsePlainObject } from "./plain-object.ts";
import { parseTargets } from "./targets.ts";
import { type DeletedTarget, type DeletionTarget, followPods, waitUntilGone } from "./wait-until-gone.ts";

export interface DeleteFlags {
  readonly selector?: string;
  readonly all: boolean;
  readonly gracePeriod?: number;
  readonly cascade: "background" | "foreground" | "orphan";
  readonly force: boolean;
  readonly wait: boolean;
  readonly ignoreNotFound: boolean;
  readonly dryRun: boolean;
}

const policies = { background: "Background", foreground: "Foreground", orphan: "Orphan" } as const;

export async function deleteObjects(
  session: ObjectSession,
  words: readonly string[],
  manifests: readonly PlainObject[],
  flags: DeleteFlags,
  beforeDeletion?: (session: ObjectSession, places: readonly ApiPlace[]) => Promise<void>,
): Promise<void> {
  const targets = [
    ...targetsOfManifests(session, manifests),
    ...(words.length > 0 ? await targetsOfArguments(session, words, flags) : []),
  ];
  const places = targets
    .filter(({ kind }) => kind.group === groupOf(kind.plural))
    .map(({ kind, name, namespace }) => ({ resource: kind.plural, name, namespace }));
  if (!flags.dryRun) await beforeDeletion?.(session, places);
  const endsPods = flags.cascade !== "orphan";
  const ending = flags.wait && !flags.dryRun ? await followPods(session, endsPods ? targets : []) : undefined;
  const deleted: DeletedTarget[] = [];
  for (const target of targets) {
    const uid = await deleteOne(session, target, flags);
    if (uid !== "absent") deleted.push({ ...target, uid });
  }
  if (targets.length === 0) session.io.out("No resources found\n");
  if (ending === undefined) return;
  for (const target of deleted) await waitUntilGone(session, target, ending);
  await ending.finish();
}

/** Deletes one object. Returns its uid if the response has one, or "absent" for an ignored 404. */
async function deleteOne(
  session: ObjectSession,
  target: DeletionTarget,
  flags: DeleteFlags,
): Promise<string | undefined> {
  const reply = await session.reply({
    method: "DELETE",
    path: session.pathOf(target, target.namespace),
    body: {
      kind: "DeleteOptions",
      apiVersion: "v1",
      propagationPolicy: policies[flags.cascade],
      ...(flags.force ? { gracePeriodSeconds: 0 } : {}),
      ...(flags.gracePeriod !== undefined && { gracePeriodSeconds: flags.gracePeriod }),
      ...(flags.dryRun && { dryRun: ["All"] }),
    },
  });
  if (reply.status === 404 && flags.ignoreNotFound) return "absent";
  const body = successBody(reply);
  const { kind, name } = target;
  const shown = `${kind.group === "" ? kind.singular : `${kind.singular}.${kind.group}`} "${name}"`;
  session.io.out(`${shown} ${flags.force ? "force deleted" : "deleted"}${flags.dryRun ? " (server dry run)" : ""}\n`);
  return typeof body === "object" && body !== null && "metadata" in body && "kind" in body && body.kind !== "Status"
    ? parsePlainObject(body).metadata.uid
    : undefined;
}

async function targetsOfArguments(
  session: ObjectSession,
  words: readonly string[],
  flags: DeleteFlags,
): Promise<DeletionTarget[]> {
  const targets = parseTargets(session.kinds, words);
  if (targets.every(({ name }) => name === undefined) && flags.selector === undefined && !flags.all) {
    throw new UsageError(`name the objects, as in \`${words[0]}/NAME\`, select them with -l, or use --all`);
  }
  const found = await Promise.all(
    targets.map(async ({ kind, name }): Promise<DeletionTarget[]> => {
      if (name !== undefined) return [{ kind, name, namespace: session.namespace }];
      const query = flags.selector === undefined ? {} : { labelSelector: flags.selector };
      const list = parsePlainList(
        await session.request({ method: "GET", path: session.pathOf({ kind, name }), query }),
      );
      return list.items.map(({ metadata }) => ({ kind, name: metadata.name ?? "", namespace: metadata.namespace }));
    }),
  );
  return found.flat();
}

function targetsOfManifests(session: ObjectSession, manifests: readonly PlainObject[]): DeletionTarget[] {
  return manifests.map(({ apiVersion, kind, metadata }) => {
    if (metadata.name === undefined) throw new UsageError(`a ${kind} without metadata.name cannot be deleted: name it`);
    const served = session.kinds.kindOfObject(apiVersion, kind);
    return { kind: served, name: metadata.name, namespace: metadata.namespace ?? session.namespace };
  });
}
