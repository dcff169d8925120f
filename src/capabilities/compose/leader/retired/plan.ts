/** Decides about the objects that a Project owns: those of its retired services, and the files of its revisions. Pure. */

import type { Pod } from "#api/kinds/pod.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import { projectVersionOf } from "#capabilities/rollouts/contract/projects/board-copies.ts";
import type { Project } from "#capabilities/rollouts/contract/projects/project.ts";
import { listGlobalServices, type ProjectRevision } from "#capabilities/rollouts/contract/projects/revisions.ts";
import type { RolloutStatus } from "#capabilities/rollouts/contract/rollout-state.ts";
import { availableInMs } from "#controllers/pod-availability.ts";
import { appNameLabel, keptSecretType } from "../../contract/annotations.ts";
import { balancesOverBoards } from "../../contract/retirement.ts";

export interface ProjectFacts {
  readonly project: Project;
  readonly revisions: readonly ProjectRevision[];
  readonly status: RolloutStatus | undefined;
  /** The pods of its global services. */
  readonly pods: readonly Pod[];
  /** The names of its services that are Jobs, which it does not list. */
  readonly jobs: readonly string[];
  readonly nowMs: number;
}

/** Time for a board that has returned to report its pods, which the leader has made Ready again. */
const reportMs = 10_000;

export type Fate = "keep" | "release" | "delete";

export function planOwnedObjects<T extends ApiObject>(facts: ProjectFacts, owned: readonly T[]): Map<T, Fate> {
  const { project, revisions, jobs } = facts;
  const used = listUsedRevisions(facts);
  const decide = (object: ApiObject): Fate => {
    const { kind, metadata } = object;
    if ("type" in object && object.type === keptSecretType) {
      const isNamed = [project.spec, ...revisions.map(({ applied }) => applied)].some(
        ({ files }) => files === metadata.name,
      );
      return isNamed || used === undefined ? "keep" : "delete";
    }
    const service = metadata.labels?.[appNameLabel];
    if (service === undefined) return "keep";
    // The ports of a service that has become global go with its Deployment.
    const replicas = owned.find((each) => each.kind === "Deployment" && each.metadata.name === service);
    if (replicas !== undefined && balancesOverBoards(object)) return decide(replicas);
    const isWorkload = kind === "DaemonSet" || kind === "Deployment";
    const isListed = project.spec.services.some(
      (entry) => entry.name === service && (!isWorkload || entry.kind === kind),
    );
    if (isListed || (!isWorkload && jobs.includes(service))) return "release";
    const needs = ({ template, replicated }: ProjectRevision) =>
      (kind === "Deployment" ? replicated : listGlobalServices(template)).some(({ name }) => name === service);
    return used === undefined || used.some(needs) ? "keep" : "delete";
  };
  return new Map(owned.map((object) => [object, decide(object)]));
}

/** Lists the revisions whose version a board runs, or may have to run. Undefined if one of them is not known. */
function listUsedRevisions(facts: ProjectFacts): ProjectRevision[] | undefined {
  const { project, revisions, status, pods } = facts;
  const current = revisions.find(({ number }) => number === project.spec.current?.revision);
  if (current === undefined || status?.version !== current.version) return undefined;
  const versions = new Set([
    current.version,
    ...pods.map(projectVersionOf),
    ...Array.from(readBoardPins(project).values(), ({ version }) => version),
    ...[status.good, ...(status.failures ?? []).map(({ returnsTo }) => returnsTo)].filter(Boolean),
    // A board returns to the version that worked there if the wanted one cannot start.
    ...(project.status.boards?.changing ?? []).flatMap(({ workedWith }) => workedWith ?? []),
  ]);
  const returns = [
    ...(project.status.boards?.changing ?? []).map(({ workedWith }) => workedWith),
    ...(measureUntilSettled(facts) === 0 ? [] : [status.earlier]),
  ];
  for (const { version } of revisions) if (returns.includes(version)) versions.add(version);
  const used = revisions.filter(({ version }) => versions.has(version));
  return new Set(used.map(({ version }) => version)).size === versions.size ? used : undefined;
}

/**
 * Time until no board can report that it has gone back from the good version, after which it would get the earlier one.
 * Undefined while a pod of the good version is not Ready, as on a board that is away.
 */
export function measureUntilSettled({ status, pods, nowMs }: ProjectFacts): number | undefined {
  const waitsMs = pods
    .filter((pod) => projectVersionOf(pod) === status?.good)
    .map((pod) => availableInMs(pod, reportMs / 1_000, nowMs));
  return waitsMs.includes(undefined) ? undefined : Math.max(0, ...waitsMs.map(Number));
}
