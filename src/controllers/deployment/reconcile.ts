/** Changes the ReplicaSets of each Deployment as planned, and updates its status. */

import { ApiError } from "#api/api-error.ts";
import { type Deployment, deploymentResource } from "#api/kinds/apps/deployment.ts";
import { type ReplicaSet, replicaSetResource } from "#api/kinds/apps/replica-set.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import { formatTime } from "#api/meta/time.ts";
import { revisionKey } from "#api/rules/deployment/names.ts";
import { endsWritersFirst, withOneWriter, withRecreateStrategy } from "#api/rules/one-writer.ts";
import { withSuccessorWait } from "#api/rules/successor-wait.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { isAlreadyExists } from "#client/refusal.ts";
import { epochMs } from "#lib/dates.ts";
import { notReadyBoardNames } from "../away-boards.ts";
import { writeOwnerChanges } from "../claim-writer.ts";
import { planOwnerChanges } from "../claims.ts";
import type { ControllerHooks } from "../controller-hooks.ts";
import { shortestWaitMs } from "../earliest.ts";
import { indexByControllerUid, orphansByNamespace } from "../indexes.ts";
import { LastingEvents } from "../lasting-events.ts";
import { sortForDeletion } from "../replica-set/deletion-order.ts";
import { StatusWriter } from "../status-writer.ts";
import { reportSuccessorWait, successorRecheckMs } from "../successors.ts";
import { withoutAnnotations } from "./annotations.ts";
import { listPlannedStops } from "./busy-pods.ts";
import { type DeploymentPlan, type DeploymentSnapshot, planDeployment } from "./plan.ts";
import { selectsReplicaSet, watchForRecreate } from "./recreate-watches.ts";
import { listReplacements } from "./replacements.ts";
import { ReplicaSetWriter } from "./replica-set-writer.ts";
import { splitCurrentAndOldSets } from "./revisions.ts";
import { RolloutTimes } from "./rollout-times.ts";
import { statusAfterFailedCreation } from "./status.ts";

export function deploymentController(context: ControllerContext, { gates }: ControllerHooks = {}): Controller {
  const { informers, clock } = context;
  const deployments = informers.for(deploymentResource);
  const sets = informers.for(replicaSetResource);
  const pods = informers.for(podResource);
  const nodes = informers.for(nodeResource);
  const volumeClaims = informers.for(persistentVolumeClaimResource).cache;
  const setsByController = sets.cache.indexBy(indexByControllerUid);
  const orphans = sets.cache.indexBy(orphansByNamespace);
  const podsByController = pods.cache.indexBy(indexByControllerUid);
  const setWriter = new ReplicaSetWriter(context);
  const statusWriter = new StatusWriter(context, deploymentResource);
  const times = new RolloutTimes();
  const lasting = new LastingEvents(new EventRecorder(context, "deployment-controller"));

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const deployment = deployments.cache.get(key);
    // The garbage collector deletes the dependents of a deleted Deployment.
    if (deployment === undefined || deployment.metadata.deletionTimestamp !== undefined) {
      times.forget(key);
      return done;
    }
    const { uid = "", namespace = "" } = deployment.metadata;
    const matches = (set: ReplicaSet) => selectsReplicaSet(deployment, set);
    const claims = planOwnerChanges(deployment, setsByController.get(uid), orphans.get(namespace), matches);
    const workload = { resource: deploymentResource, object: deployment };
    await writeOwnerChanges(context, workload, replicaSetResource, claims, signal);

    const owned = setsByController.get(uid);
    const podsOf = ({ metadata }: ReplicaSet) => podsByController.get(metadata.uid ?? "");
    const present = owned.filter((set) => set.spec.replicas > 0 || !podsOf(set).every(isPodFinished));
    const isUpdatedByFleet = endsWritersFirst(
      deployment,
      present.map(({ spec }) => spec.template),
    );
    const { current, old } = splitCurrentAndOldSets(deployment, owned);
    // An overlap that has begun goes on, because the old pod may be the only one that works.
    const overlaps = Boolean(current?.spec.replicas) && old.some(({ spec }) => spec.replicas > 0);
    const asWritten = overlaps ? deployment : withOneWriter(deployment, volumeClaims);
    const planned = isUpdatedByFleet ? withRecreateStrategy(deployment) : asWritten;
    const gate = gates?.deployment(planned, owned);
    if (gate === "pending") return done;
    const isRecreated = planned.spec.strategy.type === "Recreate";
    const ownPods = owned.flatMap(podsOf);
    const snapshot: DeploymentSnapshot = {
      deployment: withoutAnnotations(planned, gates?.annotations ?? []),
      sets: owned,
      pods: isRecreated ? ownPods : [],
      // The fleet's update also waits for a pod on an offline board, which may still write to an NFS export.
      boardsAway: isRecreated && !isUpdatedByFleet ? notReadyBoardNames(nodes.cache.values()) : new Set(),
      stalledMs: times.stalledMs(key, uid, clock.monotonicMs()),
      nowMs: epochMs(clock.now()),
      gate,
    };
    const plan = await planWithCheckedSuccessors(deployment, snapshot, ownPods, signal);
    await setWriter.change(deployment, plan.change, signal);
    await setWriter.remove(plan.remove, signal);
    const refusal = plan.create && (await createReplicaSet(deployment, plan.create, signal));
    if (refusal !== undefined) return refusal;
    const waitMs = times.statusWaitMs(key, deployment.status, plan, clock.monotonicMs());
    if (waitMs > 0) return { kind: "after", delayMs: waitMs };
    const recheckMs = shortestWaitMs([plan.recheckMs, gate?.recheckMs()]);
    return writeStatus(deployment, { ...plan, recheckMs }, signal);
  }

  /** Plans the next step. If it would end a working pod whose successor could not start, the old pods stay instead. */
  async function planWithCheckedSuccessors(
    deployment: Deployment,
    snapshot: DeploymentSnapshot,
    ownPods: readonly Pod[],
    signal: AbortSignal,
  ): Promise<DeploymentPlan> {
    const wanted = planDeployment(snapshot);
    if (gates === undefined) return wanted;
    const replacements = listReplacements(snapshot, wanted, ownPods);
    const isUnknown = replacements === "unknown";
    const waits = await gates.successors.prepare(deployment, ownPods, isUnknown ? [] : replacements, signal);
    const checked = isUnknown || waits.size > 0 ? planDeployment({ ...snapshot, keepsOldPods: true }) : wanted;
    const stops = listPlannedStops(snapshot, checked, ownPods, sortPods);
    const busy = await gates.stops.ask(deployment, stops, signal);
    const wait = reportSuccessorWait(deployment, waits.size > 0 ? waits : busy, lasting);
    const staying = stops.due.filter((pod) => busy.has(pod));
    const plan = busy.size === 0 || checked !== wanted ? checked : planWithBusyPods(snapshot, staying);
    return {
      ...plan,
      status: withSuccessorWait(plan.status, wait, formatTime(snapshot.nowMs)),
      recheckMs: shortestWaitMs([plan.recheckMs, wait && successorRecheckMs]),
    };
  }

  function sortPods(set: ReplicaSet, own: readonly Pod[]): readonly Pod[] {
    const boards = {
      away: notReadyBoardNames(nodes.cache.values()),
      siblings: new Map(),
      emptiesFirst: gates?.replicaSet(set)?.emptiesFirst,
      rankForDeletion: gates?.stops.rankForDeletion,
    };
    return sortForDeletion(own, boards, epochMs(clock.now()));
  }

  /** Creates the ReplicaSet. Returns the reconcile's outcome only if the API refuses the ReplicaSet. */
  async function createReplicaSet(
    deployment: Deployment,
    set: ReplicaSet,
    signal: AbortSignal,
  ): Promise<Outcome | undefined> {
    try {
      await setWriter.create(deployment, set, signal);
      return undefined;
    } catch (error) {
      if (signal.aborted || !(error instanceof ApiError)) throw error;
      return isAlreadyExists(error)
        ? incrementCollisionCount(deployment, signal)
        : reportFailure(deployment, set.metadata.name, error, signal);
    }
  }

  /** Increments `collisionCount`, which changes the new ReplicaSet's name, because another ReplicaSet has that name. */
  async function incrementCollisionCount(deployment: Deployment, signal: AbortSignal): Promise<Outcome> {
    const status = { ...deployment.status, collisionCount: (deployment.status.collisionCount ?? 0) + 1 };
    await statusWriter.write(deployment, status, undefined, signal);
    return { kind: "retry", why: "the name of the new ReplicaSet was taken" };
  }

  async function reportFailure(
    deployment: Deployment,
    name: string,
    error: ApiError,
    signal: AbortSignal,
  ): Promise<Outcome> {
    const status = statusAfterFailedCreation(deployment, name, error.message, epochMs(clock.now()));
    setWriter.warn(deployment, "ReplicaSetCreateError", `Failed to create new replica set "${name}": ${error.message}`);
    await statusWriter.write(deployment, status, undefined, signal);
    return { kind: "retry", why: error.message };
  }

  function writeStatus(deployment: Deployment, plan: DeploymentPlan, signal: AbortSignal): Promise<Outcome> {
    const { metadata } = deployment;
    const revision = plan.revision === undefined ? {} : { [revisionKey]: plan.revision };
    const annotated = {
      ...deployment,
      metadata: { ...metadata, annotations: { ...metadata.annotations, ...revision } },
    };
    return statusWriter.write(annotated, plan.status, plan.recheckMs, signal);
  }

  return defineController(context, {
    name: "deployment",
    concurrency: 4,
    for: deploymentResource,
    owns: [replicaSetResource],
    adopts: selectsReplicaSet,
    watches: [
      ...watchForRecreate({ deployments, sets, pods, nodes }),
      ...(gates?.watches(deploymentResource.kind, deployments) ?? []),
    ],
    reconcile,
  });
}

/** The wait for a busy pod does not count towards the progress deadline. */
function planWithBusyPods(snapshot: DeploymentSnapshot, busyPods: readonly Pod[]): DeploymentPlan {
  const keepsOldPods = busyPods.length > 0 && snapshot.deployment.spec.strategy.type === "Recreate";
  return { ...planDeployment({ ...snapshot, stalledMs: 0, keepsOldPods, busyPods }), isMoving: true };
}
