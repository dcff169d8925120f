/** Turns a rollout's limits into a gate for each kind of workload, so that its controller follows the stages and hours. */

import type { DaemonSet } from "#api/kinds/apps/daemon-set.ts";
import type { Deployment } from "#api/kinds/apps/deployment.ts";
import type { ReplicaSet } from "#api/kinds/apps/replica-set.ts";
import type { StatefulSet } from "#api/kinds/apps/stateful-set.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodFinished, isTerminating } from "#api/kinds/pod-state.ts";
import { serviceAccountResource } from "#api/kinds/service-account.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { nextVersionAnnotation } from "#api/pod-references.ts";
import { addedVariablesAnnotation } from "#api/rules/added-variables.ts";
import { changedValuesAnnotation } from "#api/rules/changed-values.ts";
import { boardOfPod } from "#api/rules/daemon-set/board-of-pod.ts";
import { templateHash } from "#api/rules/daemon-set/template-hash.ts";
import { templateVersion } from "#api/rules/deployment/template-text.ts";
import { podOwner } from "#api/rules/pod-owner.ts";
import { matchesLabelSelector } from "#api/selectors/label-selector.ts";
import { imagePinResource } from "#capabilities/images/contract/image-pin.ts";
import { loadedImageResource } from "#capabilities/images/contract/loaded-image.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { type Watch, watch } from "#client/define-controller.ts";
import type { Informer } from "#client/informer.ts";
import type { DeploymentGate, StrategyStep } from "#controllers/deployment/deployment-gate.ts";
import { currentSizes, type Sizes, sum } from "#controllers/deployment/sizes.ts";
import { indexByControllerUid } from "#controllers/indexes.ts";
import { StatusWriter } from "#controllers/status-writer.ts";
import type { SuccessorChecks } from "#controllers/successors.ts";
import type { DaemonSetGate, ReplicaSetGate, StatefulSetGate, UpdateGates } from "#controllers/update-gates.ts";
import {
  approvedAnnotation,
  pausedAnnotation,
  undoneAnnotation,
  valuesDifferAnnotation,
} from "../contract/annotations.ts";
import { stopRequestAnnotation } from "../contract/not-now-names.ts";
import { isNoticePod } from "../contract/notice-pod.ts";
import { buildsAnnotation } from "../contract/revision-builds.ts";
import {
  createSameImagesCheck,
  daemonSetRules,
  planAnnotations,
  withTrialAnnotation,
} from "./daemon-set/fetch-first.ts";
import { reportLeftBehind } from "./daemon-set/left-behind-condition.ts";
import { buildNoticePod, buildNoticePodStatus, planNotice } from "./daemon-set/notice.ts";
import type { BusyPods } from "./not-now.ts";
import { withStopQuestions } from "./not-now.ts";
import type { PinKeeper } from "./pins/pin-keeper.ts";
import { restrictToBoards } from "./stages/on-boards.ts";
import type { RolloutLimits, TimedLimits } from "./stages/rollout-limits.ts";
import type { RolloutReader } from "./stages/rollout-reader.ts";

export function createRolloutGates(
  context: ControllerContext,
  rollouts: RolloutReader,
  successors: SuccessorChecks,
  keeper: PinKeeper,
  busyPods: BusyPods,
): UpdateGates {
  const { informers } = context;
  const nodes = informers.for(nodeResource);
  const pods = informers.for(podResource);
  const accounts = informers.for(serviceAccountResource);
  const builds = { pins: informers.for(imagePinResource).cache, loaded: informers.for(loadedImageResource).cache };
  const podsByController = pods.cache.indexBy(indexByControllerUid);
  const noticeWriter = new StatusWriter(context, podResource);
  const isOutsideSwitchHours = ({ spec }: Pod, limits: TimedLimits) =>
    limits.closedFor(nodes.cache.get(spec.nodeName ?? "")) !== undefined;

  /** Returns the rules for updating a DaemonSet. They apply even without a policy, as boards always prefetch images. */
  function daemonSetGate(set: DaemonSet, owned: readonly Pod[]): Omit<DaemonSetGate, "findBusyPods"> | "pending" {
    if (rollouts.followsProject(set)) return "pending";
    const current = templateHash(set);
    const limits = rollouts.limitsFor(set, () => current);
    if (limits === "pending") return limits;
    const notices = owned.filter(isNoticePod);
    const keepsImages = createSameImagesCheck(builds);
    const pins = keeper.pinsOf(set, owned);
    return {
      ...daemonSetRules(current, limits, keepsImages, pins.inForce),
      versions: new Set([...(limits?.versions ?? []), ...pins.versions]),
      recheckMs: () => limits && rollouts.hoursRecheckMs(limits),
      pods: owned.filter((pod) => !isNoticePod(pod)),
      completePod: (pod) => withTrialAnnotation(pins.completePod(pod), limits, pins.inForce.has(boardOfPod(pod) ?? "")),
      completeStatus: (status, events) =>
        reportLeftBehind(context, rollouts, { set, owner: set, pods: owned }, status, events),
      async before(plan, writer, signal) {
        await pins.keep(plan.boards, writer, signal);
        const accountName = set.spec.template.spec.serviceAccountName || "default";
        const account = accounts.cache.get(`${set.metadata.namespace}/${accountName}`);
        await writer.annotate(planAnnotations(plan, limits, account, keepsImages), signal);
        const staying = planNotice(plan.boards, notices)?.pod;
        await writer.remove(
          set,
          notices.filter((pod) => pod !== staying && !isTerminating(pod)),
          signal,
        );
      },
      async after(plan, writer, events, signal) {
        const notice = planNotice(plan.boards, notices);
        events.report(set, { type: "Warning", reason: "FailedFetch" }, notice?.message);
        // Creating the pod triggers another reconcile, which then writes the pod's status.
        if (notice?.pod !== undefined)
          await noticeWriter.write(notice.pod, buildNoticePodStatus(notice.pod, notice.message), undefined, signal);
        else if (notice !== undefined) await writer.create(set, [notice], buildNoticePod, signal);
        pins.report(events);
      },
    };
  }

  function deploymentGate(workload: Deployment, sets: readonly ReplicaSet[]): DeploymentGate | "pending" | undefined {
    const current = () => templateVersion(workload.spec.template);
    const limits = rollouts.limitsFor(workload, current);
    if (limits === undefined || limits === "pending") return limits;
    // Any old pod may be deleted next, so all their boards must be within the update time window.
    const isClosed = sets
      .filter((set) => replicaSetVersion(set) !== current())
      .flatMap(({ metadata }) => podsByController.get(metadata.uid ?? ""))
      .some((pod) => !isTerminating(pod) && !isPodFinished(pod) && isOutsideSwitchHours(pod, limits));
    return {
      versions: limits.versions,
      recheckMs: () => (isClosed ? rollouts.hoursRecheckMs(limits) : undefined),
      suspendsDeadline: limits.isProgressing,
      emptiesFirst: (set) => limits.abandoned.includes(replicaSetVersion(set)),
      limit: (step) => limitSizesToStage(workload, step, limits, isClosed),
    };
  }

  function statefulSetGate(set: StatefulSet): StatefulSetGate | "pending" | undefined {
    const limits = rollouts.limitsFor(set, () => templateHash(set));
    if (limits === undefined || limits === "pending") return limits;
    const isGivenUp = (pod: Pod, version: string) => limits.isGivenUp(pod.metadata.name, version);
    return {
      versions: limits.versions,
      recheckMs: () => rollouts.hoursRecheckMs(limits),
      versionFor: limits.targetOf,
      mayReplace: (pod, version) => isGivenUp(pod, version) || (!limits.isHalted && !isOutsideSwitchHours(pod, limits)),
      isGivenUp,
    };
  }

  /** In a stage with a selector, new pods go to the stage's boards, and old pods leave these boards first. */
  function replicaSetGate(set: ApiObject): ReplicaSetGate | undefined {
    const stage = rollouts.currentStageSelector(set);
    if (stage === undefined) return undefined;
    return {
      place: (template) =>
        stage.version === templateVersion(template) ? restrictToBoards(template, stage.nodes) : template,
      emptiesFirst: (board) => matchesLabelSelector(stage.nodes, nodes.cache.get(board)?.metadata.labels),
    };
  }

  /** Wakes a Deployment when a board answers an announcement or a request. The other workloads follow their pods anyway. */
  const answers: Watch = watch(pods, ({ object }) => {
    const { namespace, annotations = {} } = object.metadata;
    const isAsked = nextVersionAnnotation in annotations || stopRequestAnnotation in annotations;
    const owner = isAsked ? podOwner(object) : undefined;
    return owner?.resource === "deployments" ? [`${namespace}/${owner.name}`] : [];
  });

  /** Wakes the workloads of an account's namespace, whose announcements name the account's pull Secrets. */
  function watchAccounts<T extends ApiObject>(workloads: Informer<T>): Watch {
    return watch(accounts, ({ object: { metadata } }) =>
      workloads.cache
        .list()
        .filter((workload) => workload.metadata.namespace === metadata.namespace)
        .map((workload) => `${metadata.namespace}/${workload.metadata.name}`),
    );
  }

  return {
    daemonSet(set, owned) {
      const gate = daemonSetGate(set, owned);
      const nodeOf = ({ spec }: Pod) => nodes.cache.get(spec.nodeName ?? "");
      return gate === "pending" ? gate : withStopQuestions(gate, set, busyPods, nodeOf);
    },
    deployment: deploymentGate,
    statefulSet: statefulSetGate,
    replicaSet: replicaSetGate,
    successors,
    stops: busyPods,
    annotations: [
      addedVariablesAnnotation,
      valuesDifferAnnotation,
      changedValuesAnnotation,
      buildsAnnotation,
      approvedAnnotation,
      pausedAnnotation,
      undoneAnnotation,
    ],
    watches: (kind, workloads) => [
      ...rollouts.watchesFor(kind, workloads),
      ...(kind === "Deployment" ? [answers] : []),
      ...(kind === "DaemonSet" ? [watchAccounts(workloads), keeper.watch] : []),
    ],
  };
}

function replicaSetVersion({ spec }: ReplicaSet): string {
  return templateVersion(spec.template);
}

/** Limits the ReplicaSets' sizes to the stage. `isClosed`: an old pod's board is outside its update time window. */
function limitSizesToStage(
  { spec: { replicas, strategy } }: Deployment,
  { current, old, sizes, isRescaling }: StrategyStep,
  limits: RolloutLimits,
  isClosed: boolean,
): Sizes {
  const active = old.filter((set) => set.spec.replicas > 0);
  const isGoingBack =
    limits.good === replicaSetVersion(current) &&
    active.every((set) => limits.abandoned.includes(replicaSetVersion(set)));
  const isRecreated = strategy.type === "Recreate";
  const filler =
    (isRecreated ? active : old).findLast((set) => replicaSetVersion(set) === limits.good) ?? active.at(-1);
  if (active.length === 0 || isGoingBack || filler === undefined) return sizes;
  const mustWait = limits.isHalted || isClosed;
  // `Recreate` replaces all pods at once, in the first stage.
  const admitted = isRecreated && limits.admitted > 0 ? replicas : limits.admitted;
  const currentMax = Math.min(replicas, mustWait ? current.spec.replicas : admitted);
  const staged = new Map(mustWait && !isRescaling ? currentSizes([...old, current]) : sizes);
  if (staged.has(current)) staged.set(current, Math.min(staged.get(current) ?? 0, currentMax));
  const missing = replicas - currentMax - sum(old.map((set) => staged.get(set) ?? 0));
  return missing > 0 ? staged.set(filler, (staged.get(filler) ?? 0) + missing) : staged;
}
