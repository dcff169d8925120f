/** Finds the versions of each kind of workload, and the boards or pods that its rollout updates. Pure. */
import { type ControllerRevision, controllerRevisionResource } from "#api/kinds/apps/controller-revision.ts";
import type { DaemonSet } from "#api/kinds/apps/daemon-set.ts";
import type { Deployment } from "#api/kinds/apps/deployment.ts";
import { type ReplicaSet, replicaSetResource } from "#api/kinds/apps/replica-set.ts";
import type { StatefulSet } from "#api/kinds/apps/stateful-set.ts";
import { isNodeReady, type Node } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodActive, isPodFinished, isPodReady, isTerminating } from "#api/kinds/pod-state.ts";
import { isConditionTrue } from "#api/meta/condition.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { boardOfPod } from "#api/rules/daemon-set/board-of-pod.ts";
import { endlessWaitMessage } from "#api/rules/daemon-set/boards-reached.ts";
import { decidePlacement } from "#api/rules/daemon-set/placement.ts";
import { hashLabel, templateHash, versionOfPod } from "#api/rules/daemon-set/template-hash.ts";
import { templateHashLabel } from "#api/rules/deployment/names.ts";
import { templateVersion } from "#api/rules/deployment/template-text.ts";
import { findSuccessorFault } from "#api/rules/successor-wait.ts";
import { templateOf } from "#api/rules/template-revision.ts";
import { revisionOf } from "#controllers/deployment/annotations.ts";
import { revisionHashLabel, revisionLabel, statefulPodName } from "#controllers/stateful-set/identity.ts";
import { isBelowPartition } from "#controllers/stateful-set/rollout.ts";
import { findTurnObstacle, listLeftBehind, readRefusals } from "../../contract/left-behind.ts";
import { readNextVersionReadiness } from "../../contract/next-version.ts";
import { hasPassedTurn } from "../../contract/not-now.ts";
import { isNoticePod } from "../../contract/notice-pod.ts";
import { findPinsInForce } from "../../contract/pins/pins-in-force.ts";
import type { Member } from "../../contract/stages/member.ts";
import { wentBackReason } from "../../contract/trial.ts";
import { boardAcceptsPod, isTiedToBoard } from "./on-boards.ts";
import type { CachedObjects, Revision, WorkloadView } from "./workload.ts";

export function daemonSetView(
  set: DaemonSet,
  stored: readonly ControllerRevision[],
  cached: CachedObjects,
): WorkloadView {
  const current = templateHash(set);
  const revisions = stored.map((revision) => controllerRevision(revision, hashLabel));
  const pods = cached.podsOf(set).filter((pod) => !isNoticePod(pod));
  const versionOf = versionOfPod;
  const pins = findPinsInForce(set, pods, (version) => revisions.some((each) => each.version === version));
  const daemonSetAtVersion = (version: string | undefined): DaemonSet => {
    const template = version === current ? undefined : revisions.find((each) => each.version === version)?.template();
    return template === undefined ? set : { ...set, spec: { ...set.spec, template } };
  };
  const broken = new Set(set.status.boards?.broken);
  const refusals = readRefusals(set);
  const membersFor = (version: string, good: string | undefined) => {
    const byBoard = Map.groupBy(pods, boardOfPod);
    const tried = daemonSetAtVersion(version);
    const fallback = daemonSetAtVersion(good);
    const nodes = Array.from(cached.nodes.values()).sort((one, other) =>
      one.metadata.name < other.metadata.name ? -1 : 1,
    );
    return nodes.flatMap((node): Member | [] => {
      const { name } = node.metadata;
      if (pins.has(name)) return [];
      const placement = decidePlacement(tried, node);
      const isLeft = placement !== "run";
      if (isLeft && (placement === "keep" || decidePlacement(fallback, node) !== "run")) return [];
      const own = byBoard.get(name) ?? [];
      const member = buildMember(name, node, own, (pod) => versionOf(pod) === version);
      const refusal = version === current ? refusals.get(name) : undefined;
      const staying = member.pod === undefined ? own.find((pod) => isPodActive(pod) || hasPassedTurn(pod)) : undefined;
      const obstacle = findTurnObstacle(staying, version, refusal);
      return {
        ...member,
        isLeft,
        wasBroken: broken.has(name),
        passesTurn: obstacle !== undefined,
        isBusy: obstacle?.reason === "Busy",
        isUnfit: refusal?.othersFit === true,
        refusal: refusal && (refusal.message ?? findRefusal(set)),
        isMissing: !isLeft && own.length === 0,
      };
    });
  };
  const leftBehind: WorkloadView["leftBehind"] = (failures, nowMs) =>
    listLeftBehind({
      set,
      nodes: [...cached.nodes.values()],
      pods,
      failures,
      nowMs,
      isAway: (node) => !isNodeReady(node),
    });
  const pinned = Array.from(pins.keys()).flatMap((name) => cached.nodes.get(name) ?? []);
  return {
    version: current,
    revisions,
    pods,
    layout: { type: "boards", pinned },
    pins,
    endlessWait: findEndlessWait(set),
    versionOf,
    membersFor,
    leftBehind,
  };
}

export function statefulSetView(
  set: StatefulSet,
  stored: readonly ControllerRevision[],
  cached: CachedObjects,
): WorkloadView {
  const revisions = stored.map((revision) => controllerRevision(revision, revisionHashLabel));
  const pods = cached.podsOf(set);
  const versionOf = (pod: Pod) =>
    revisions.find(({ object }) => object.metadata.name === pod.metadata.labels?.[revisionLabel])?.version;
  const { replicas, ordinals, updateStrategy } = set.spec;
  const names = Array.from({ length: replicas }, (_, index) => (ordinals?.start ?? 0) + index)
    .filter((ordinal) => !isBelowPartition(set, ordinal, updateStrategy.rollingUpdate?.partition))
    .map((ordinal) => statefulPodName(set, ordinal))
    .reverse();
  const membersFor = (version: string) => {
    const byName = Map.groupBy(pods, ({ metadata }) => metadata.name);
    // A pod counts as missing only if all others are Ready. Otherwise the StatefulSet may be waiting to create it.
    const isIdle = pods.every(isPodReady);
    return names.map((name) => {
      const own = byName.get(name) ?? [];
      const member = buildMember(name, nodeOfPod(own[0], cached), own, (pod) => versionOf(pod) === version);
      return { ...member, isMissing: isIdle && own.length === 0, refusal: findRefusal(set) };
    });
  };
  return {
    version: templateHash(set),
    revisions,
    pods,
    layout: { type: "pods" },
    pins: new Map(),
    endlessWait: findEndlessWait(set),
    versionOf,
    membersFor,
  };
}

/** Returns the rollout view of a Deployment. Its pods have no fixed names, so they fill numbered slots by age. */
export function deploymentView(
  deployment: Deployment,
  sets: readonly ReplicaSet[],
  cached: CachedObjects,
): WorkloadView {
  const revisions = sets.map(replicaSetRevision);
  const pods = sets.flatMap(cached.podsOf);
  const versionOf = (pod: Pod) =>
    revisions.find(({ object }) => object.metadata.uid === controllerOf(pod)?.uid)?.version;
  const membersFor = (version: string) => {
    const staying = pods.filter((pod) => !isTerminating(pod) && !isPodFinished(pod)).sort(compareByAge);
    const [tried, old] = [true, false].map((is) => staying.filter((pod) => (versionOf(pod) === version) === is));
    // One board's failed download holds up all replicas, so it counts for the next one.
    const hasFailedFetch = (pod: Pod) => readNextVersionReadiness(pod, version)?.reason === "FetchFailed";
    old?.sort((one, other) => Number(hasFailedFetch(other)) - Number(hasFailedFetch(one)));
    const set = sets.find((_, index) => revisions[index]?.version === version);
    // Check failed pods separately: the ReplicaSet replaces them, so they do not count as replicas below.
    const hasFailedPods = pods.some((pod) => versionOf(pod) === version && isPodFinished(pod));
    const isRefused = isConditionTrue(set?.status.conditions, "ReplicaFailure") || hasFailedPods;
    return Array.from({ length: deployment.spec.replicas }, (_, index): Member => {
      const pod = tried?.[index];
      const own = [pod ?? old?.[index - (tried?.length ?? 0)] ?? []].flat();
      const member = buildMember(`${index + 1}`, nodeOfPod(own[0], cached), own, (each) => each === pod);
      return {
        ...member,
        isMissing: pod === undefined && isRefused && index < (set?.spec.replicas ?? 0),
        refusal: findRefusal(deployment),
      };
    });
  };
  return {
    version: templateVersion(deployment.spec.template),
    revisions,
    pods,
    layout: { type: "replicas", hosts: eligibleNodes(deployment, cached) },
    pins: new Map(),
    versionOf,
    membersFor,
  };
}

/** Returns the nodes that could run a new pod. Empty if a `nodeName` or a claim ties the pods to their boards. */
function eligibleNodes(
  {
    spec: {
      template: { spec },
    },
  }: Deployment,
  { nodes }: CachedObjects,
): readonly Node[] {
  return isTiedToBoard(spec) ? [] : Array.from(nodes.values()).filter((node) => boardAcceptsPod(node, spec));
}

/** Returns why the workload's controller keeps old pods, unless a download is the cause, which each board reports. */
function findRefusal({ metadata, status }: DaemonSet | Deployment | StatefulSet): string | undefined {
  const fault = status.observedGeneration === metadata.generation ? findSuccessorFault(status.conditions) : undefined;
  return fault?.reason === "FetchFailed" || fault?.reason === "FetchDelayed" ? undefined : fault?.message;
}

function findEndlessWait({ metadata, status }: DaemonSet | StatefulSet): string | undefined {
  return status.observedGeneration === metadata.generation ? endlessWaitMessage(status.conditions) : undefined;
}

function buildMember(
  name: string,
  node: Node | undefined,
  pods: readonly Pod[],
  isTried: (pod: Pod) => boolean,
): Member {
  const tried = pods.filter((pod) => isTried(pod) && !isTerminating(pod));
  return {
    name,
    node,
    isAway: node !== undefined && !isNodeReady(node),
    pod: tried.find(({ status }) => status.reason === wentBackReason) ?? tried[0],
    old: pods.find((pod) => !isTried(pod)),
    isMissing: false,
    isLeft: false,
  };
}

function nodeOfPod(pod: Pod | undefined, { nodes }: CachedObjects): Node | undefined {
  return nodes.get(pod?.spec.nodeName ?? "");
}

function controllerRevision(object: ControllerRevision, label: string): Revision {
  const version = object.metadata.labels?.[label] ?? "";
  return {
    version,
    number: object.revision,
    resource: controllerRevisionResource,
    object,
    template: () => templateOf(object),
  };
}

function replicaSetRevision(object: ReplicaSet): Revision {
  const { template } = object.spec;
  const { [templateHashLabel]: _, ...labels } = template.metadata.labels ?? {};
  return {
    version: templateVersion(template),
    number: Number(revisionOf(object)),
    resource: replicaSetResource,
    object,
    template: () => ({ ...template, metadata: { ...template.metadata, labels } }),
  };
}

function compareByAge({ metadata: one }: Pod, { metadata: other }: Pod): number {
  return `${one.creationTimestamp} ${one.name}` < `${other.creationTimestamp} ${other.name}` ? -1 : 1;
}
