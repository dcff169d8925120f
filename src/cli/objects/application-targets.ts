/** Turns `app/NAME` into the workloads that a command for objects acts on. */
import { UsageError } from "#lib/errors.ts";
import { parseApplications } from "./application-words.ts";
import { findNamed } from "./find-named-applications.ts";
import { formatWorkload } from "./named-application.ts";
import type { PlaceFlags } from "./object-options.ts";
import type { ObjectSession } from "./object-session.ts";
import type { PlainObject } from "./plain-object.ts";
import type { ServedKind } from "./served-kinds.ts";
import { parseTarget, type Target } from "./targets.ts";

export interface WorkloadTarget extends Target {
  readonly name: string;
  readonly namespace: string;
  readonly application: string;
  readonly workload: PlainObject;
}

/** The workloads that a command can act on. */
export interface WorkloadNeed {
  /** Completes "notes has no". */
  readonly what: string;
  suits(kind: ServedKind): boolean;
}

export const anyWorkload: WorkloadNeed = { what: "workload", suits: () => true };

/** Returns undefined if the words name other objects. Throws `UsageError` if an application has no suitable workload. */
export async function findWorkloadTargets(
  session: ObjectSession,
  words: readonly string[],
  flags: PlaceFlags,
  need = anyWorkload,
  ignoreNotFound = false,
): Promise<WorkloadTarget[] | undefined> {
  const named = parseApplications(session, words, flags);
  if (named === undefined) return undefined;
  return (await findNamed(named, ignoreNotFound)).flatMap(({ namespace, name: application, workloads }) => {
    const targets = workloads
      .map((workload) => ({
        kind: session.kinds.kindOfObject(workload.apiVersion, workload.kind),
        name: workload.metadata.name ?? "",
        namespace,
        application,
        workload,
      }))
      .filter(({ kind }) => need.suits(kind));
    if (targets.length > 0 || ignoreNotFound) return targets;
    throw new UsageError(`${application} has no ${need.what}: see \`bramble status app/${application}\``);
  });
}

/** Throws `UsageError` if the targets have several workloads of one application. `otherWay` is a further remedy. */
export function requireOneEach(targets: readonly WorkloadTarget[], otherWay?: string): void {
  for (const [application, own] of Map.groupBy(targets, (each) => each.application)) {
    if (own.length === 1) continue;
    const choices = own.map(({ workload, namespace }) => `\`${formatWorkload(workload)} -n ${namespace}\``);
    const remedy = `name one, as ${choices.join(" or ")}${otherWay === undefined ? "" : `, or ${otherWay}`}`;
    throw new UsageError(`${application} has several services: ${remedy}`);
  }
}

/** Like `parseTarget`, but also takes an application with one suitable workload. Throws `UsageError`. */
export async function findTarget(
  session: ObjectSession,
  words: readonly string[],
  flags: PlaceFlags,
  need = anyWorkload,
): Promise<Target & { readonly name: string }> {
  const targets = await findWorkloadTargets(session, words, flags, need);
  if (targets === undefined) return parseTarget(session.kinds, words);
  requireOneEach(targets);
  const [only, ...others] = targets;
  if (only === undefined || others.length > 0) throw new UsageError("name one application, as in `app/notes`");
  return only;
}
