/** Decides which revision a Project's workloads make, and which revisions its unlabelled pods run. Pure. */

import type { ControllerRevision } from "#api/kinds/apps/controller-revision.ts";
import type { DaemonSet } from "#api/kinds/apps/daemon-set.ts";
import type { Deployment } from "#api/kinds/apps/deployment.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isTerminating } from "#api/kinds/pod-state.ts";
import { type PodTemplateSpec, podTemplateSpecSchema } from "#api/kinds/pod-template.ts";
import { resolvePercent } from "#api/meta/int-or-string.ts";
import { podProjectLabel } from "#api/rules/applications/application-ref.ts";
import { boardOfPod } from "#api/rules/daemon-set/board-of-pod.ts";
import { type BoardPin, readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import { placements } from "#api/rules/daemon-set/placement.ts";
import { hashLabel, templateHash, versionOfPod } from "#api/rules/daemon-set/template-hash.ts";
import { templateVersion } from "#api/rules/deployment/template-text.ts";
import { revisionData } from "#api/rules/template-revision.ts";
import { controllerReference } from "#controllers/pod-from-template.ts";
import { canonicalJson } from "#lib/canonical-json.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import { lifecycleKey } from "../../contract/annotations.ts";
import { projectVersionOf, serviceOfPod } from "../../contract/projects/board-copies.ts";
import type { CurrentRevision } from "../../contract/projects/project.ts";
import {
  globalServices,
  listGlobalServices,
  type ProjectRevision,
  type RevisionRecord,
  type ServiceVersion,
} from "../../contract/projects/revisions.ts";
import type { RolloutStatus } from "../../contract/rollout-state.ts";
import type { ProjectGroup } from "./project-group.ts";

/** A revision that may not exist yet. */
export interface Candidate extends RevisionRecord {
  readonly services: readonly ServiceVersion[];
}

const byName = <T extends { readonly name: string }>(list: Iterable<T>) =>
  [...list].sort((one, other) => (one.name < other.name ? -1 : 1));

export function listAppliedMembers({ project, members }: ProjectGroup): DaemonSet[] {
  return project.spec.services.flatMap(({ kind, name }) => (kind === "DaemonSet" && members.get(name)) || []);
}

/** Returns what the workloads have now. `deployments` are those that the Project lists. */
export function readCandidate(group: ProjectGroup, deployments: readonly Deployment[]): Candidate {
  const { current: _, ...applied } = group.project.spec;
  const services = listAppliedMembers(group).map((set) => ({
    name: set.metadata.name,
    version: templateHash(set),
    lifecycle: set.metadata.annotations?.[lifecycleKey],
  }));
  const replicated = deployments.map(({ metadata, spec }) => ({
    name: metadata.name,
    version: templateVersion(spec.template),
  }));
  return { applied, services: byName(services), replicated: byName(replicated) };
}

function toCandidate({ applied, replicated, template }: ProjectRevision): Candidate {
  return { applied, replicated, services: listGlobalServices(template) };
}

const identifyApply = ({ applied: { services, files } }: RevisionRecord) => canonicalJson([services, files ?? ""]);

/** Leaves out the description, because a commit that changes nothing is no revision. */
export function identifyCandidate(candidate: Candidate): string {
  return canonicalJson([identifyApply(candidate), candidate.services, candidate.replicated]);
}

/** Whether the Project's spec has been applied since this revision, as opposed to a change of a workload alone. */
export function isAppliedSince({ project }: ProjectGroup, revision: ProjectRevision | undefined): boolean {
  return revision === undefined || identifyApply(revision) !== identifyApply({ applied: project.spec, replicated: [] });
}

export function findCurrentRevision({ project, revisions }: ProjectGroup): ProjectRevision | undefined {
  return revisions.find(({ number }) => number === project.spec.current?.revision);
}

/** Returns the revision that the candidate is already. An apply with another description is a new one, as after `git revert`. */
export function findSameRevision(group: ProjectGroup, candidate: Candidate): ProjectRevision | undefined {
  const current = findCurrentRevision(group);
  const isApply = isAppliedSince(group, current);
  const identity = identifyCandidate(candidate);
  return group.revisions
    .filter((revision) => identifyCandidate(toCandidate(revision)) === identity)
    .find(
      (revision) => revision === current || !isApply || revision.applied.description === candidate.applied.description,
    );
}

export function buildRevision(group: ProjectGroup, { services, ...record }: Candidate): ControllerRevision {
  const { project, revisions } = group;
  const template = summarizeServices(group, services);
  const version = templateHash({ spec: { template } });
  // A restored Project comes without its revisions.
  const revision = Math.max((project.spec.current?.revision ?? 1) - 1, ...revisions.map(({ number }) => number)) + 1;
  return {
    apiVersion: "apps/v1",
    kind: "ControllerRevision",
    metadata: {
      name: `${project.metadata.name}.${revision}-${version}`,
      namespace: project.metadata.namespace,
      labels: { [podProjectLabel]: project.metadata.name, [hashLabel]: version },
      ownerReferences: [controllerReference(project)],
    },
    data: {
      ...revisionData(template),
      ...JSON.parse(JSON.stringify({ ...record, replaces: project.spec.current?.revision })),
    },
    revision,
  };
}

/** Builds the template that has the images of all services, and selects every board that one of them selects. */
function summarizeServices(group: ProjectGroup, services: readonly ServiceVersion[]): PodTemplateSpec {
  const specs = services.flatMap(({ name, version }) => {
    const set = group.members.get(name);
    return set === undefined ? [] : (group.findTemplate(set, version) ?? set.spec.template).spec;
  });
  // One service's toleration must not open the boards that only another one selects.
  const groups = Map.groupBy(specs, ({ tolerations = [] }) => canonicalJson(tolerations));
  const annotations = {
    ...globalServices.entry([...services]),
    ...(groups.size > 1 && placements.entry(Array.from(groups.values(), unitePlacements))),
  };
  const containers = specs.flatMap((spec) => spec.containers.map(({ name, image }) => ({ name, image })));
  return podTemplateSpecSchema.parse({ metadata: { annotations }, spec: { containers, ...unitePlacements(specs) } });
}

function unitePlacements(
  specs: readonly PodTemplateSpec["spec"][],
): Pick<PodTemplateSpec["spec"], "affinity" | "tolerations"> {
  const terms = unique(specs.flatMap(listPlacementTerms));
  const isEverywhere = terms.some(
    ({ matchExpressions, matchFields }) => matchExpressions.length + matchFields.length === 0,
  );
  // The API drops empty lists, which would change the hash. An empty term selects no board.
  const withoutEmpty = (lists: object) =>
    Object.fromEntries(Object.entries(lists).filter(([, list]) => list.length > 0));
  const nodeSelectorTerms = terms.length === 0 ? [{}] : terms.map(withoutEmpty);
  return {
    ...withoutEmpty({ tolerations: unique(specs.flatMap(({ tolerations = [] }) => tolerations)) }),
    ...(!isEverywhere && {
      affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } },
    }),
  };
}

function listPlacementTerms({ nodeName, nodeSelector = {}, affinity }: PodTemplateSpec["spec"]) {
  const equals = (key: string, value: string) => ({ key, operator: "In", values: [value] });
  const labels = Object.entries(nodeSelector).map(([key, value]) => equals(key, value));
  const names = nodeName === undefined ? [] : [equals("metadata.name", nodeName)];
  const terms = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? [{}];
  return terms.map(({ matchExpressions = [], matchFields = [] }) => ({
    matchExpressions: [...labels, ...matchExpressions],
    matchFields: [...names, ...matchFields],
  }));
}

function unique<T>(items: readonly T[]): T[] {
  return [...new Map(items.map((item) => [canonicalJson(item), item])).values()];
}

/** Returns the Project's `spec.current` for the revision, with the most careful pace of its global services. */
export function describeCurrent(group: ProjectGroup, { number, template }: ProjectRevision): CurrentRevision {
  const specs = listGlobalServices(template).flatMap(({ name }) => group.members.get(name)?.spec ?? []);
  // The API fills in the default, so a limit of 1 does not show that anybody has chosen it.
  const [maxUnavailable] = specs
    .flatMap(({ updateStrategy }) => updateStrategy.rollingUpdate?.maxUnavailable ?? [])
    .filter((limit) => limit !== 1)
    .sort((one, other) => (resolvePercent(one, 100, "up") ?? 0) - (resolvePercent(other, 100, "up") ?? 0));
  const minReadySeconds = Math.max(0, ...specs.map((spec) => spec.minReadySeconds ?? 0));
  return {
    revision: number,
    template,
    ...(maxUnavailable !== undefined && { maxUnavailable }),
    ...(minReadySeconds > 0 && { minReadySeconds }),
  };
}

/** Lists the revisions beyond the history's limit. Each of the `needed` versions keeps one. */
export function listSurplusRevisions(group: ProjectGroup, needed: ReadonlySet<string | undefined>): ProjectRevision[] {
  const isNeeded = (revision: ProjectRevision) =>
    needed.has(revision.version) && group.findRevision(revision.version) === revision;
  return group.revisions.slice(lifetimes.workloadRevisions.countMax + 1).filter((revision) => !isNeeded(revision));
}

export function isUnlabelled(pod: Pod): boolean {
  return projectVersionOf(pod) === undefined && !isTerminating(pod);
}

/** A combination of versions that boards run or are pinned to, without a revision. */
export interface Adoption {
  readonly services: readonly ServiceVersion[];
  readonly pods: readonly Pod[];
  readonly pins: readonly (readonly [board: string, pin: Pick<BoardPin, "since">])[];
}

/** Lists the combinations of the unlabelled pods, the most common one last. Only a new Project takes over the pins of its DaemonSets. */
export function planAdoptions({ project, members, pods }: ProjectGroup): Adoption[] {
  const toVersion = (pod: Pod): ServiceVersion => ({
    name: serviceOfPod(pod),
    version: versionOfPod(pod),
    lifecycle: pod.metadata.annotations?.[lifecycleKey],
  });
  const byBoard = Map.groupBy(
    pods.filter((pod) => !isTerminating(pod)),
    boardOfPod,
  );
  const rarestFirst = <T>(items: Iterable<T>, identify: (item: T) => unknown) =>
    [...Map.groupBy(items, (item) => canonicalJson(identify(item))).values()].sort(
      (one, other) => one.length - other.length,
    );
  // A service that a board lacks gets its most common version.
  const usual = rarestFirst([...byBoard.values()].flat().map(toVersion), (each) => each).flatMap(
    ([first]) => first ?? [],
  );
  const combine = (own: readonly ServiceVersion[]) =>
    byName(new Map([...usual, ...own].map((each) => [each.name, each])).values());
  const ofPods = Array.from(byBoard.values())
    .filter((own) => own.some(isUnlabelled))
    .map((own): Adoption => ({ services: combine(own.map(toVersion)), pods: own, pins: [] }));
  const pins = Array.from(project.spec.current === undefined ? members : []).flatMap(([name, set]) =>
    Array.from(readBoardPins(set), ([board, pin]) => ({ ...pin, board, name })),
  );
  const ofPins = Array.from(
    Map.groupBy(pins, ({ board }) => board),
    ([board, own]): Adoption => {
      const running = combine(byBoard.get(board)?.map(toVersion) ?? []);
      const pinned = own.map(({ name, version }) => ({ ...running.find((each) => each.name === name), name, version }));
      return {
        services: combine([...running, ...pinned]),
        pods: [],
        pins: own.slice(0, 1).map(({ since }) => [board, { since }]),
      };
    },
  );
  const countFree = ({ pods: own }: Adoption) =>
    new Set(own.map(boardOfPod)).difference(new Set(pins.map(({ board }) => board))).size;
  return rarestFirst([...ofPins, ...ofPods], ({ services }) => services)
    .map((same) => ({
      services: same[0]?.services ?? [],
      pods: same.flatMap((each) => each.pods),
      pins: same.flatMap((each) => each.pins),
    }))
    .sort((one, other) => countFree(one) - countFree(other));
}

/**
 * Returns the first state of a Project whose services had their own, so that a version which has proved itself is not tried
 * and undone again. Undefined if no board runs their good versions together.
 */
export function planAdoptedStatus(
  group: ProjectGroup,
  statuses: ReadonlyMap<string, RolloutStatus>,
): RolloutStatus | undefined {
  const isGood = ({ name, version }: ServiceVersion) => !statuses.has(name) || statuses.get(name)?.good === version;
  const good = group.revisions.find(({ template }) => listGlobalServices(template).every(isGood));
  if (good === undefined) return undefined;
  const { version, number } = good;
  const late = Array.from(statuses.values()).flatMap(
    (own) => own.failures?.filter((each) => each.version === own.good) ?? [],
  );
  // A board that has gone back stays on what it runs.
  const failures = Array.from(Map.groupBy(late, ({ member }) => member)).flatMap(([board, [failure]]) => {
    const pod = group.pods.find((each) => boardOfPod(each) === board);
    const returnsTo = pod && projectVersionOf(pod);
    return failure && returnsTo !== version ? { ...failure, version, revision: number, returnsTo } : [];
  });
  return { version, attempt: 1, phase: "Complete", good: version, failures };
}
