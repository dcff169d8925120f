/** Finds the rollouts that a command's words mean. The global services of a Compose project have one: their Project's. */

import { findObject } from "#api/requests/plain-objects.ts";
import { composeProjectLabel, projectNameFromKey } from "#api/rules/applications/application-ref.ts";
import { type ApplicationCommands, type NamedApplications, parseApplications } from "#cli/objects/application-words.ts";
import type { Flags } from "#cli/objects/object-options.ts";
import { formatObjectName, type ObjectSession } from "#cli/objects/object-session.ts";
import type { PlainObject } from "#cli/objects/plain-object.ts";
import { parseTarget, type Target } from "#cli/objects/targets.ts";
import type { NodeStep } from "../contract/board-steps.ts";
import { findProjectOf } from "../contract/history/read-history.ts";

/** An object that has a rollout, with a session in its namespace. */
export interface NamedRollout {
  readonly session: ObjectSession;
  readonly target: Target & { readonly name: string };
  /** Its name in the output, such as `application/shop` or `daemonset.apps/web`. */
  readonly shown: string;
  /** A replicated service is in its Project's revisions, but keeps a rollout of its own. */
  readonly isReplicatedService?: boolean;
  /** Gets the boards' steps at each look of `bramble rollout status`. */
  readonly noteSteps?: (steps: readonly (NodeStep & { readonly revision?: string })[]) => void;
}

export async function findRollouts(
  session: ObjectSession,
  words: readonly string[],
  flags: Flags,
  applications: ApplicationCommands,
): Promise<readonly NamedRollout[]> {
  const named = parseApplications(session, words, flags);
  if (named === undefined) {
    const target = parseTarget(session.kinds, words);
    const project = await findLeadingProject(session, target);
    return [project === undefined ? nameTarget(session, target) : nameRollout(session, project)];
  }
  const groups = Map.groupBy(
    await applications.listWorkloads(named),
    ({ metadata }) => metadata.labels?.[composeProjectLabel],
  );
  return (await Promise.all(groups.values().map((workloads) => nameRolloutsOf(session, workloads)))).flat();
}

/** `workloads` are those of one Compose project, or of none. */
async function nameRolloutsOf(session: ObjectSession, workloads: readonly PlainObject[]): Promise<NamedRollout[]> {
  const project = workloads[0] && (await findProjectOf(session.quietRequest, workloads[0]));
  if (project === undefined) return workloads.map((workload) => nameRollout(session, workload));
  const whole = nameRollout(session, project);
  const replicated = workloads
    .filter(({ kind }) => kind === "Deployment")
    .map((workload) => ({
      ...nameRollout(session, workload),
      shown: `${whole.shown} (service ${workload.metadata.name})`,
      isReplicatedService: true,
    }));
  return [whole, ...replicated];
}

/** Names the application if the words name one of its global services. */
export async function findApplicationOfService(
  session: ObjectSession,
  words: readonly string[],
  flags: Flags,
): Promise<NamedApplications | undefined> {
  const project = await findLeadingProject(session, parseTarget(session.kinds, words));
  return project && { session, names: [`compose:${nameApplication(project)}`], flags };
}

/** Returns the Project if the target is one of its global services, and tells the user. */
async function findLeadingProject(session: ObjectSession, target: Target): Promise<PlainObject | undefined> {
  if (target.kind.group !== "apps" || target.kind.plural !== "daemonsets") return undefined;
  const set = await findObject(session.quietRequest, session.pathOf(target));
  const project = set && (await findProjectOf(session.quietRequest, set));
  if (project !== undefined)
    session.io.err(
      `Note: ${target.name} is a service of app/${nameApplication(project)}, which rolls out as a whole\n`,
    );
  return project;
}

export function nameApplication({ metadata }: PlainObject): string {
  return projectNameFromKey(metadata.name ?? "");
}

export function isProjectTarget({ kind }: Target): boolean {
  return kind.group === "bramble.io" && kind.plural === "projects";
}

export function nameRollout(session: ObjectSession, { apiVersion, kind, metadata }: PlainObject): NamedRollout {
  const word = `${kind.toLowerCase()}.${apiVersion.split("/")[0]}/${metadata.name}`;
  return nameTarget(session.inNamespace(metadata.namespace ?? ""), parseTarget(session.kinds, [word]));
}

function nameTarget(session: ObjectSession, target: NamedRollout["target"]): NamedRollout {
  const { kind, name } = target;
  const shown = isProjectTarget(target) ? `application/${projectNameFromKey(name)}` : formatObjectName(kind, name);
  return { session, target, shown };
}
