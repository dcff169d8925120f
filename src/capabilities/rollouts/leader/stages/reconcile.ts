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
import type { BoardStreams } from "#protocol/board-stream.ts";
import { approvedAnnotation, needsRolloutState } from "../../contract/annotations.ts";
import { type RolloutState, rolloutStateResource } from "../../contract/rollout-state.ts";
import { type FindTheft, valuesRecord } from "../../contract/values/stamped-copies.ts";
import { updateObject } from "../cached-writes.ts";
import type { ProjectReader } from "../projects/project-reader.ts";
import { projectRolloutController } from "../projects/reconcile-rollout.ts";
import { FleetValues } from "../values/fleet-values.ts";
import type { UnchangedPods } from "../values/stamped/unchanged-pods.ts";
import { type StampedWorkload, ValuesStamper } from "../values/stamped/values-stamper.ts";
import { RolloutJudge } from "./judge.ts";
import { RevisionPins } from "./revision-pins.ts";
import { RolloutDriver, type RolloutSubject, type RolloutTools } from "./rollout-driver.ts";
import type { RolloutReader } from "./rollout-reader.ts";
import { describeTheft, rolledBackWorkload, withUndoneAnnotation } from "./undo.ts";
import { daemonSetView, deploymentView, statefulSetView } from "./views.ts";
import { type CachedObjects, isUnderRollout, type Workload, type WorkloadView } from "./workload.ts";

/** Debounce time for pod changes, because each reconcile reads all pods of the workload. */
const gatherMs = 100;

type Tools = RolloutTools & { readonly unchangedPods: UnchangedPods };

export function rolloutControllers(
  context: LeaderContext,
  rollouts: RolloutReader,
  boards: BoardStreams,
  findTheft: FindTheft,
  projects: ProjectReader,
): readonly Controller[] {
  const revisions = context.informers.for(controllerRevisionResource).cache.indexBy(indexByControllerUid);
  const sets = context.informers.for(replicaSetResource).cache.indexBy(indexByControllerUid);
  const objectUid = ({ metadata }: ApiObject) => metadata.uid ?? "";
  const values = new FleetValues(context.informers);
  const pins = new RevisionPins(context);
  const shared: Tools = {
    context,
    rollouts,
    pins,
    driver: new RolloutDriver(context, rollouts, boards),
    stamper: new ValuesStamper(context, values, findTheft),
    unchangedPods: projects.unchangedPods,
  };
  return [
    projectRolloutController(shared, projects),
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

function rolloutController<T extends Workload>(
  { context, rollouts, driver, pins, stamper, unchangedPods }: Tools,
  resource: Resource<T>,
  name: string,
  viewOf: (workload: T, cached: CachedObjects) => WorkloadView,
): Controller {
  const { client, informers } = context;
  const workloads = informers.for(resource);
  const pods = informers.for(podResource);
  const nodes = informers.for(nodeResource);
  const podsByController = pods.cache.indexBy(indexByControllerUid);
  /** The rollout evaluator of each workload, by key. Changes of pods and boards wake only these workloads. */
  const judges = new Map<string, RolloutJudge>();

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const workload = workloads.cache.get(key);
    if (workload !== undefined && rollouts.followsProject(workload)) {
      judges.delete(key);
      return done;
    }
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
    return delayMs === undefined ? done : { kind: "after", delayMs };
  }

  function advanceRollout(workload: T, judge: RolloutJudge, signal: AbortSignal): Promise<number | undefined> {
    const view = readView(workload);
    const record = rollouts.findValuesRecord(workload);
    const subject: RolloutSubject<T> = {
      resource,
      owner: workload,
      view,
      settings: rollouts.settingsFor(workload),
      findObstacle: (good) => describeTheft(stamper.findTheft(workload, good.template(), record)),
      async prepare(before, status) {
        await pins.sync(view, before, status, signal);
        if (record !== undefined && before?.version !== status.version)
          await unchangedPods.moveAll(workload, view, record, signal);
      },
      putBack: (good, status) => driver.writeUndo(resource, rolledBackWorkload(workload, good, status), signal),
    };
    return driver.advance(subject, judge, signal);
  }

  async function deleteRolloutState(workload: T, signal: AbortSignal): Promise<Outcome> {
    const state = rollouts.findState(workload);
    if (state === undefined) return done;
    const { isPending } = await stamper.release(toStampedWorkload(workload, readView(workload), state, signal), signal);
    if (isPending) return { kind: "after", delayMs: gatherMs };
    const updated = withUndoneAnnotation(workload, undefined);
    if (updated !== undefined) await updateObject(context, resource, updated, signal);
    await client.remove(rolloutStateResource, state, {}, signal);
    return done;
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
      updateObject(context, resource, { ...workload, ...changes } as T, signal, author);
    const findTemplates = (wanted: string | undefined) => {
      const revision = view.revisions.find(({ version }) => version === wanted);
      return revision && new Map([[workload.metadata.name, revision.template()]]);
    };
    const readTemplates = () => ({
      now: new Map([[workload.metadata.name, workload.spec.template]]),
      tested: findTemplates(state.status.version),
      good: findTemplates(state.status.good),
    });
    return {
      workload,
      view,
      status: state.status,
      course: { status: state.status, approved: workload.metadata.annotations?.[approvedAnnotation], readTemplates },
      record: valuesRecord.read(state).value,
      recordHolder: state,
      update,
    };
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
