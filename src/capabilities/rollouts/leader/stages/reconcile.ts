/** Keeps the RolloutState of each workload that asks for one, and puts the good template back when a version has failed. */

import { controllerRevisionResource } from "#api/kinds/apps/controller-revision.ts";
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { replicaSetResource } from "#api/kinds/apps/replica-set.ts";
import { statefulSetResource } from "#api/kinds/apps/stateful-set.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { Resource } from "#api/resource.ts";
import { hasStopOrder } from "#api/rules/container-order.ts";
import { affectsPlacement } from "#api/rules/daemon-set/placement.ts";
import { podOwner } from "#api/rules/pod-owner.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import { controllerKey, defineController, watch } from "#client/define-controller.ts";
import { objectKey } from "#client/object-cache.ts";
import type { LeaderContext } from "#controllers/controller-extension.ts";
import { shortestWaitMs } from "#controllers/earliest.ts";
import { indexByControllerUid } from "#controllers/indexes.ts";
import { epochMs } from "#lib/dates.ts";
import type { BoardStreams } from "#protocol/board-stream.ts";
import { needsRolloutState } from "../../contract/annotations.ts";
import { type RolloutState, type RolloutStatus, rolloutStateResource } from "../../contract/rollout-state.ts";
import type { RolloutSettings } from "../../contract/stages/terms.ts";
import { type FindTheft, valuesRecord } from "../../contract/values/stamped-copies.ts";
import { FleetValues } from "../values/fleet-values.ts";
import { createPodMover, type MovePods } from "../values/stamped/unchanged-pods.ts";
import { type StampedWorkload, ValuesStamper } from "../values/stamped/values-stamper.ts";
import { RolloutJudge } from "./judge.ts";
import { readLastLogLines } from "./last-lines.ts";
import type { NewFailure } from "./plan.ts";
import { RevisionPins } from "./revision-pins.ts";
import type { RolloutReader } from "./rollout-reader.ts";
import { StateWriter, withLeftBehind } from "./state-writer.ts";
import {
  planFateAnnotation,
  restoreFieldOwners,
  revisionAnnotationChanges,
  rolledBackWorkload,
  withTheftNote,
  withUndoneAnnotation,
} from "./undo.ts";
import { daemonSetView, deploymentView, statefulSetView } from "./views.ts";
import { type CachedObjects, isUnderRollout, type Workload, type WorkloadView } from "./workload.ts";

/** Debounce time for pod changes, because each reconcile reads all pods of the workload. */
const gatherMs = 100;
/** The longest wait between checks, because a deadline may exceed the maximum delay of a timer. */
const recheckMsMax = 3_600_000;
/** Maximum number of logs to read for failures that are found together. */
const logsMax = 3;

export function rolloutControllers(
  context: LeaderContext,
  rollouts: RolloutReader,
  boards: BoardStreams,
  findTheft: FindTheft,
): readonly Controller[] {
  const revisions = context.informers.for(controllerRevisionResource).cache.indexBy(indexByControllerUid);
  const sets = context.informers.for(replicaSetResource).cache.indexBy(indexByControllerUid);
  const objectUid = ({ metadata }: ApiObject) => metadata.uid ?? "";
  const values = new FleetValues(context.informers);
  const pins = new RevisionPins(context);
  const shared: Shared = {
    context,
    rollouts,
    boards,
    pins,
    writer: new StateWriter(context),
    stamper: new ValuesStamper(context, values, findTheft),
    moveUnchangedPods: createPodMover(context, values, pins),
  };
  return [
    rolloutController(shared, daemonSetResource, "daemon-set-rollout", (set, cached) =>
      daemonSetView(set, revisions.get(objectUid(set)), cached),
    ),
    rolloutController(shared, statefulSetResource, "stateful-set-rollout", (set, cached) =>
      statefulSetView(set, revisions.get(objectUid(set)), cached),
    ),
    rolloutController(shared, deploymentResource, "deployment-rollout", (one, cached) =>
      deploymentView(one, sets.get(objectUid(one)), cached),
    ),
  ];
}

interface Shared {
  readonly context: LeaderContext;
  readonly rollouts: RolloutReader;
  readonly boards: BoardStreams;
  readonly writer: StateWriter;
  readonly pins: RevisionPins;
  readonly stamper: ValuesStamper;
  readonly moveUnchangedPods: MovePods;
}

function rolloutController<T extends Workload>(
  { context, rollouts, boards, writer, pins, stamper, moveUnchangedPods }: Shared,
  resource: Resource<T>,
  name: string,
  viewOf: (workload: T, cached: CachedObjects) => WorkloadView,
): Controller {
  const { client, informers, clock } = context;
  const workloads = informers.for(resource);
  const pods = informers.for(podResource);
  const nodes = informers.for(nodeResource);
  const podsByController = pods.cache.indexBy(indexByControllerUid);
  /** The rollout evaluator of each workload, by key. Changes of pods and boards wake only these workloads. */
  const judges = new Map<string, RolloutJudge>();

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const workload = workloads.cache.get(key);
    if (workload === undefined || workload.metadata.deletionTimestamp !== undefined || !isUnderRollout(workload)) {
      judges.delete(key);
      return workload !== undefined && !needsRolloutState(workload) ? deleteRolloutState(workload, signal) : done;
    }
    // A stopped pod is Ready, but proves nothing. The times of the stage begin again after the start.
    if (hasStopOrder(workload)) {
      judges.delete(key);
      return done;
    }
    const judge = judges.getOrInsertComputed(key, () => new RolloutJudge());
    const known = rollouts.findState(workload);
    const values =
      known && (await stamper.sync(toStampedWorkload(workload, readView(workload), known, signal), signal));
    if (values?.isPending) return { kind: "after", delayMs: values.recheckMs ?? gatherMs };
    const delayMs = shortestWaitMs([await advanceRollout(workload, judge, signal), values?.recheckMs]);
    return delayMs === undefined ? done : { kind: "after", delayMs: Math.min(delayMs, recheckMsMax) };
  }

  /** Returns the time until the rollout must be checked again, even if nothing changes. */
  async function advanceRollout(workload: T, judge: RolloutJudge, signal: AbortSignal): Promise<number | undefined> {
    const view = readView(workload);
    const state = rollouts.findState(workload);
    const good = view.revisions.find(({ version }) => version === state?.status.good);
    const stolenWith = state && good && stamper.findTheft(workload, good.template(), state);
    const settings = rollouts.settingsFor(workload);
    const terms = stolenWith === undefined ? settings : { ...settings, goesBack: false };
    const moment = { monotonicMs: clock.monotonicMs(), nowMs: context.timeMs() };
    const plan = judge.planFromCase(
      { previous: state?.status, view, terms, closedFor: rollouts.hoursCheckFor(terms) },
      moment,
    );
    const behind = view.leftBehind?.(plan.status.failures, epochMs(clock.now()));
    const logged = await addFailureLogs(withLeftBehind(plan.status, behind), plan.found, signal);
    const isNewStop = logged.phase === "Stopped" && state?.status.phase !== "Stopped";
    const status = isNewStop && stolenWith !== undefined ? withTheftNote(logged, stolenWith) : logged;
    for (const revision of view.revisions) {
      const annotations = planFateAnnotation(revision, state?.status, status);
      if (annotations === undefined) continue;
      await client.mergePatch(revision.resource, revision.object.metadata, { metadata: { annotations } }, signal);
    }
    await pins.sync(view, state?.status, status, signal);
    const record = state?.status.version === status.version ? undefined : state && valuesRecord.read(state).value;
    if (record !== undefined) await moveUnchangedPods(workload, view, record, signal);
    // Write the state first: it stops further stages, and a new leader continues from it.
    await writer.write(workload, state, status, signal);
    if (status.phase === "Stopped") await rollBackOrWarn(workload, view, status, terms, isNewStop, signal);
    else await updateRollbackAnnotations(workload, view, status, signal);
    return shortestWaitMs([
      plan.recheckMs,
      status.phase === "Progressing" ? rollouts.hoursRecheckMs(terms) : undefined,
    ]);
  }

  /** Adds container logs to the new failures. Must run while the failed pods still exist. */
  async function addFailureLogs(
    status: RolloutStatus,
    found: readonly NewFailure[],
    signal: AbortSignal,
  ): Promise<RolloutStatus> {
    const read = found.slice(0, logsMax).map(async ({ failure, member: { pod }, container }) => {
      const log = failure.log ?? (pod && (await readLastLogLines(boards, pod, container, signal)));
      return [failure, { ...failure, log }] as const;
    });
    const logged = new Map(await Promise.all(read));
    return { ...status, failures: status.failures?.map((failure) => logged.get(failure) ?? failure) };
  }

  async function rollBackOrWarn(
    workload: T,
    view: WorkloadView,
    status: RolloutStatus,
    terms: RolloutSettings,
    isNew: boolean,
    signal: AbortSignal,
  ) {
    const good = view.revisions.find(({ version }) => version === status.good);
    if (good !== undefined && terms.goesBack) {
      const { metadata } = await updateWorkload(rolledBackWorkload(workload, good, status), signal);
      writer.record(
        workload,
        "Warning",
        "RollingBack",
        `going back to revision ${good.number}, because ${status.message}`,
      );
      const managedFields = restoreFieldOwners(workload.metadata.managedFields, metadata.managedFields);
      if (managedFields === undefined) return;
      const written = await client.mergePatch(resource, metadata, { metadata: { managedFields } }, signal);
      await workloads.whenCaughtUp(written.metadata.resourceVersion, signal);
    } else if (isNew) {
      const remedy =
        good === undefined
          ? "there is no good version to return to: correct the template"
          : "correct the template, or undo it";
      writer.record(workload, "Warning", "RolloutStopped", `${status.message}; ${remedy}`);
    }
  }

  async function updateRollbackAnnotations(
    workload: T,
    view: WorkloadView,
    status: RolloutStatus,
    signal: AbortSignal,
  ): Promise<void> {
    for (const revision of view.revisions) {
      const annotations = revisionAnnotationChanges(revision, status);
      if (annotations === undefined) continue;
      await client.mergePatch(revision.resource, revision.object.metadata, { metadata: { annotations } }, signal);
    }
    await updateUndoneAnnotation(workload, status, signal);
  }

  async function deleteRolloutState(workload: T, signal: AbortSignal): Promise<Outcome> {
    const state = rollouts.findState(workload);
    if (state === undefined) return done;
    const { isPending } = await stamper.release(toStampedWorkload(workload, readView(workload), state, signal), signal);
    if (isPending) return { kind: "after", delayMs: gatherMs };
    await updateUndoneAnnotation(workload, undefined, signal);
    await client.remove(rolloutStateResource, state, {}, signal);
    return done;
  }

  async function updateUndoneAnnotation(workload: T, status: RolloutStatus | undefined, signal: AbortSignal) {
    const updated = withUndoneAnnotation(workload, status);
    if (updated !== undefined) await updateWorkload(updated, signal);
  }

  function readView(workload: T): WorkloadView {
    return viewOf(workload, {
      nodes: new Map(Array.from(nodes.cache.values(), (node) => [node.metadata.name, node])),
      podsOf: ({ metadata }) => podsByController.get(metadata.uid ?? ""),
    });
  }

  function toStampedWorkload(
    workload: T,
    view: WorkloadView,
    state: RolloutState,
    signal: AbortSignal,
  ): StampedWorkload {
    const update: StampedWorkload["update"] = (changes, author) =>
      updateWorkload({ ...workload, ...changes } as T, signal, author);
    return { workload, view, state, update };
  }

  /** Updates the workload and waits for the cache. Fails if the workload has changed meanwhile. */
  async function updateWorkload(workload: T, signal: AbortSignal, changedBy?: string): Promise<T> {
    const written = await client
      .withQuery(changedBy === undefined ? {} : { changedBy })
      .update(resource, workload, signal);
    await workloads.whenCaughtUp(written.metadata.resourceVersion, signal);
    return written;
  }

  const trackedWorkloadKeys = (key: string | undefined) => (key !== undefined && judges.has(key) ? [key] : []);
  const ownerKey = (pod: Pod) => {
    const owner = judges.size === 0 ? undefined : podOwner(pod);
    if (owner?.resource !== resource.plural) return undefined;
    return objectKey({ metadata: { name: owner.name, namespace: pod.metadata.namespace } });
  };
  const byOwner = ({ object }: { readonly object: ApiObject }) =>
    trackedWorkloadKeys(controllerKey(object, resource.kind));
  return defineController(context, {
    name,
    concurrency: 4,
    for: resource,
    watches: [
      ...rollouts.watchesFor(resource.kind, workloads),
      stamper.watchValues(() => Array.from(judges.keys()).flatMap((key) => workloads.cache.get(key) ?? [])),
      watch(pods, ({ object }) => trackedWorkloadKeys(ownerKey(object)), gatherMs),
      watch(informers.for(controllerRevisionResource), byOwner),
      watch(informers.for(replicaSetResource), byOwner, gatherMs),
      watch(nodes, (change) =>
        change.type === "updated" && !affectsPlacement(change.old, change.object) ? [] : judges.keys(),
      ),
    ],
    reconcile,
  });
}
