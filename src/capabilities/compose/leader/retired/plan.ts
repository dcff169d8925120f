/** Decides about the objects that a Project owns: those of its retired services, and the files of its revisions. Pure. */

import type { DaemonSet } from "#api/kinds/apps/daemon-set.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { isSpared } from "#api/rules/manifests/plan-prune.ts";
import { findMainFailure } from "#capabilities/rollouts/contract/failure-text.ts";
import { projectVersionOf } from "#capabilities/rollouts/contract/projects/board-copies.ts";
import type { Project } from "#capabilities/rollouts/contract/projects/project.ts";
import { listGlobalServices, type ProjectRevision } from "#capabilities/rollouts/contract/projects/revisions.ts";
import type { RolloutStatus } from "#capabilities/rollouts/contract/rollout-state.ts";
import { reportMs } from "#controllers/daemon-set/board-pasts.ts";
import { availableInMs } from "#controllers/pod-availability.ts";
import { hasRetiredSelector } from "#previous-release/contract/retired-selector.ts";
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

export type Fate = "keep" | "retire" | "release" | "delete";

export function planOwnedObjects<T extends ApiObject>(facts: ProjectFacts, owned: readonly T[]): Map<T, Fate> {
  const { project, revisions } = facts;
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
    if (isListed(facts, object)) return "release";
    const needs = ({ template, replicated }: ProjectRevision) =>
      (kind === "Deployment" ? replicated : listGlobalServices(template)).some(({ name }) => name === service);
    if (used !== undefined && !used.some(needs)) return "delete";
    return kind === "DaemonSet" && !hasRetiredSelector(object as DaemonSet) ? "retire" : "keep";
  };
  return new Map(owned.map((object) => [object, decide(object)]));
}

/** Chooses, among the objects with the Project's label, those of the global services that a failed revision has added. */
export function chooseUndone<T extends ApiObject>(facts: ProjectFacts, labelled: readonly T[]): T[] {
  const { revisions, status } = facts;
  if (status === undefined || (status.phase !== "Undone" && status.undoing === undefined)) return [];
  const listServices = (wanted: string | undefined) => {
    const revision = revisions.find(({ version }) => version === wanted);
    return new Set(revision && listGlobalServices(revision.template).map(({ name }) => name));
  };
  const added = listServices(findMainFailure(status)?.version).difference(listServices(status.good));
  return labelled.filter(
    (object) =>
      added.has(object.metadata.labels?.[appNameLabel] ?? "") &&
      !isListed(facts, object) &&
      !isSpared(object as PlainObject),
  );
}

function isListed({ project, jobs }: ProjectFacts, { kind, metadata }: ApiObject): boolean {
  const service = metadata.labels?.[appNameLabel] ?? "";
  const entries = project.spec.services.filter(({ name }) => name === service);
  return kind === "DaemonSet" || kind === "Deployment"
    ? entries.some((entry) => entry.kind === kind)
    : entries.length > 0 || jobs.includes(service);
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
