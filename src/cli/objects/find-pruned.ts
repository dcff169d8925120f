/** Finds the objects that `--prune` deletes: those that this field manager applied, and that the manifests no longer have. */
import { chooseLeftovers } from "#api/requests/apply-object.ts";
import { withoutNeededValues } from "#api/requests/find-needed-values.ts";
import { parsePlainList } from "#api/requests/plain-objects.ts";
import { successBody } from "#client/reply.ts";
import { inParallel } from "#lib/in-parallel.ts";
import type { ObjectSession } from "./object-session.ts";
import type { PlainObject } from "./plain-object.ts";

export interface PruneFlags {
  readonly prune: boolean;
  readonly all: boolean;
  readonly selector?: string;
  readonly fieldManager: string;
}

/** Hands over the leftovers that the fleet deletes later by itself, and returns the others. A preview changes nothing. */
export type RetireLeftovers = (
  session: ObjectSession,
  objects: { readonly leftovers: readonly PlainObject[]; readonly applied: readonly PlainObject[] },
  isPreview: boolean,
) => Promise<readonly PlainObject[]>;

const listsAtOnce = 8;

/**
 * Finds the objects to prune in the namespaces of `applied`, and with a selector also cluster-scoped ones. Skips kinds
 * that the user may not list, with a warning.
 */
export async function findObjectsToPrune(
  session: ObjectSession,
  applied: readonly PlainObject[],
  { prune, selector, fieldManager, all, dryRun }: PruneFlags & { readonly dryRun: boolean },
  retire: RetireLeftovers | undefined,
): Promise<readonly PlainObject[]> {
  if (!prune) return [];
  const namespaces = [...new Set(applied.flatMap(({ metadata }) => metadata.namespace ?? []))];
  // With a selector, also search the command's namespace: the manifests may no longer have any object in it.
  if (!all && session.namespace !== undefined && !namespaces.includes(session.namespace))
    namespaces.push(session.namespace);
  const places = session.kinds
    .preferredKinds(["list", "delete"])
    .filter(({ kind }) => kind !== "Event")
    .flatMap((kind) =>
      (kind.namespaced ? namespaces : all ? [] : [undefined]).map((namespace) => ({ kind, namespace })),
    );
  const listed: PlainObject[] = [];
  const hidden = new Set<string>();
  await inParallel(places, listsAtOnce, async ({ kind, namespace }) => {
    const path = session.pathOf({ kind, name: undefined }, namespace);
    const query = selector ? { labelSelector: selector } : {};
    const reply = await session.api.request({ method: "GET", path, query });
    if (reply.status === 403) hidden.add(kind.plural);
    else listed.push(...parsePlainList(successBody(reply)).items);
  });
  if (hidden.size > 0)
    session.io.err(`Warning: kinds that you may not list are not pruned, such as ${[...hidden].sort()[0]}\n`);
  const leftovers = chooseLeftovers(listed, applied, fieldManager, session.io);
  const going = (await retire?.(session, { leftovers, applied }, dryRun)) ?? leftovers;
  return withoutNeededValues(session.request, going, session.io.err, applied);
}
