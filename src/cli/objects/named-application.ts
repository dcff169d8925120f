/** Finds the application that a bare name stands for, once no pod has that name. */
import { resourceOfKind } from "#api/api-path.ts";
import { chooseByName } from "#api/rules/applications/application-ref.ts";
import type { Application } from "#api/rules/applications/find-applications.ts";
import { listApplications } from "#api/rules/applications/read-applications.ts";
import { httpStatus, ignoreStatus } from "#api/send-request.ts";
import { messageOf } from "#lib/errors.ts";
import { isOfWorkload, unknownOwner } from "#protocol/log-runs.ts";
import { parseApplications } from "./application-words.ts";
import { explainOtherKind, findNamed } from "./find-named-applications.ts";
import type { PlaceFlags } from "./object-options.ts";
import type { ObjectSession } from "./object-session.ts";
import { ElsewhereError } from "./other-namespace.ts";
import type { PlainObject } from "./plain-object.ts";

export interface NamedApplication extends Pick<Application, "name" | "type" | "workloads"> {
  /** In the application's namespace. */
  readonly session: ObjectSession;
}

/**
 * Finds an application, or one workload of an application, in the session's namespace. Without `-n`, it also finds an
 * application whose name is unique in the fleet; for a command that `mayChange` it, only in the namespace of that name.
 * Otherwise it throws `miss`, with the namespaces that have the name.
 */
export async function findNamedApplication(
  session: ObjectSession,
  name: string,
  flags: Pick<PlaceFlags, "namespace">,
  miss: unknown,
  { mayChange = false } = {},
): Promise<NamedApplication> {
  const list = (namespace: string | undefined) =>
    listApplications(session.request, namespace).catch(ignoreStatus(httpStatus.forbidden));
  const here = (await list(session.namespace)) ?? [];
  const own = chooseByName(here, name) ?? chooseByName(here.flatMap(splitIntoWorkloads), name);
  if (own !== undefined) return { ...own, session: session.inNamespace(own.namespace) };
  // A user who may not list the whole fleet may still have the namespace of a Compose project, which has its name.
  const everywhere = (await list(undefined)) ?? (isDnsLabel(name) ? await list(name) : undefined) ?? [];
  const [only, ...others] = everywhere.filter((each) => each.name === name);
  const isMeant = others.length === 0 && flags.namespace === undefined && (!mayChange || only?.namespace === name);
  if (only !== undefined && isMeant) {
    if (only.namespace !== name) session.io.err(`${name} is in the namespace ${only.namespace}\n`);
    return { ...only, session: session.inNamespace(only.namespace) };
  }
  const elsewhere = [...everywhere, ...everywhere.flatMap(splitIntoWorkloads)].filter((each) => each.name === name);
  if (elsewhere.length === 0) throw (await explainOtherKind(session, name)) ?? miss;
  throw new ElsewhereError(messageOf(miss), [...new Set(elsewhere.map(({ namespace }) => namespace))]);
}

/** Finds the application of `app/NAME`; undefined for any other word. Throws `UsageError` if there is none of that name. */
export async function findApplicationWord(
  session: ObjectSession,
  word: string,
  flags: PlaceFlags,
): Promise<NamedApplication | undefined> {
  const named = word.includes("/") ? parseApplications(session, [word], flags) : undefined;
  const [found] = named === undefined ? [] : await findNamed(named);
  return found && { ...found, session: session.inNamespace(found.namespace) };
}

/** Whether an object is one of the application's workloads, or has the name of a pod, ReplicaSet or Job that one makes. */
export function isPartOf({ workloads }: NamedApplication, part: { readonly kind: string; readonly name: string }) {
  return workloads.some(({ kind, metadata: { name = "" } }) => {
    const filter = { resource: resourceOfKind(kind), name };
    if (part.kind === "Pod") return isOfWorkload(filter, { resource: unknownOwner, name: part.name });
    if (part.kind === "ReplicaSet") return kind === "Deployment" && part.name.replace(/-\w+$/, "") === name;
    return (
      (part.kind === kind && part.name === name) ||
      isOfWorkload(filter, { resource: resourceOfKind(part.kind), name: part.name })
    );
  });
}

const isDnsLabel = (name: string) => /^[a-z\d-]+$/.test(name);

function splitIntoWorkloads(application: Application): Application[] {
  return application.workloads.map((workload) => ({
    ...application,
    name: workload.metadata.name ?? "",
    type: `${workload.kind.toLowerCase()}s`,
    workloads: [workload],
  }));
}

/** As commands take it: `deployment/web`. */
export function formatWorkload({ kind, metadata }: PlainObject): string {
  return `${kind.toLowerCase()}/${metadata.name}`;
}
