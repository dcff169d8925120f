/** Creates and deletes the pods and claims of each StatefulSet as planned, and updates its status. */

import { type StatefulSet, statefulSetResource } from "#api/kinds/apps/stateful-set.ts";
import { isNodeReady, nodeResource } from "#api/kinds/node.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isTerminating } from "#api/kinds/pod-state.ts";
import { serviceResource } from "#api/kinds/service.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { formatTime } from "#api/meta/time.ts";
import { unreachedBoardsText } from "#api/rules/daemon-set/boards-reached.ts";
import { templateHash } from "#api/rules/daemon-set/template-hash.ts";
import { withSuccessorWait } from "#api/rules/successor-wait.ts";
import { templateOf } from "#api/rules/template-revision.ts";
import { matchesLabelSelector } from "#api/selectors/label-selector.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { controllerKey, defineController, oldAndNewObjects, watch } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { objectKey } from "#client/object-cache.ts";
import { epochMs } from "#lib/dates.ts";
import { AwayBoards } from "../away-boards.ts";
import { writeOwnerChanges } from "../claim-writer.ts";
import { planOwnerChanges } from "../claims.ts";
import type { ControllerHooks } from "../controller-hooks.ts";
import { shortestWaitMs } from "../earliest.ts";
import { indexByControllerUid, indexByNodeName, orphansByNamespace } from "../indexes.ts";
import { KeyedBackoff } from "../keyed-backoff.ts";
import { LastingEvents } from "../lasting-events.ts";
import type { Replacement } from "../replacement.ts";
import { type KeptRevisions, RevisionKeeper } from "../revision-keeper.ts";
import { StatusWriter } from "../status-writer.ts";
import { reportSuccessorWait, successorRecheckMs } from "../successors.ts";
import type { StatefulSetGate } from "../update-gates.ts";
import {
  claimNames,
  ordinalOf,
  parsePodName,
  type Revision,
  revisionHashLabel,
  revisionLabel,
  statefulPodName,
} from "./identity.ts";
import { MemberWriter } from "./member-writer.ts";
import { planStatefulSet, type StatefulSetPlan } from "./plan.ts";
import type { Staging } from "./rollout.ts";
import { statefulSetStatus } from "./status.ts";

/** How long a failed pod is kept before it is created again. */
const failedPodBackoff = { delayMsMin: 1000, delayMsMax: 900_000 };
/** Delay after changes of pods: those of a parallel set start together. */
const gatherMs = 20;

export function statefulSetController(context: ControllerContext, { gates }: ControllerHooks = {}): Controller {
  const { informers, clock } = context;
  const sets = informers.for(statefulSetResource);
  const pods = informers.for(podResource);
  const nodes = informers.for(nodeResource);
  const claims = informers.for(persistentVolumeClaimResource);
  const services = informers.for(serviceResource);
  const podsByController = pods.cache.indexBy(indexByControllerUid);
  const podsByNode = pods.cache.indexBy(indexByNodeName);
  const orphans = pods.cache.indexBy(orphansByNamespace);
  const recorder = new EventRecorder(context, "statefulset-controller");
  const lasting = new LastingEvents(recorder);
  const writer = new MemberWriter(context, recorder);
  const statusWriter = new StatusWriter(context, statefulSetResource);
  const revisionKeeper = new RevisionKeeper(context, statefulSetResource, revisionHashLabel);
  const backoff = new KeyedBackoff(failedPodBackoff);
  const away = new AwayBoards();

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const set = sets.cache.get(key);
    // The garbage collector deletes the dependents of a deleted set.
    if (set === undefined || set.metadata.deletionTimestamp !== undefined) return done;
    await adoptAndReleasePods(set, signal);
    const gate = gates?.statefulSet(set);
    if (gate === "pending") return done;
    const kept = await syncRevisions(set, gate, signal);
    const revisions = currentAndUpdateRevisions(set, kept);
    const members = () => ({
      set,
      pods: podsOf(set),
      awayMs: away.awayMs(clock.monotonicMs()),
      nowMs: epochMs(clock.now()),
    });
    const { namespace, uid } = set.metadata;
    const plan = planStatefulSet({
      ...members(),
      revisions,
      staging: gate && buildStaging(set, gate, kept, revisions.update),
      claim: (name) => claims.cache.get(objectKey({ metadata: { name, namespace } })),
      isTaken: (name) => {
        const holder = pods.cache.get(objectKey({ metadata: { name, namespace } }));
        return holder !== undefined && controllerOf(holder)?.uid !== uid;
      },
      failedWaitMs: (name) => backoff.waitMs(`${uid} ${name}`, clock.monotonicMs()),
    });
    for (const { metadata } of plan.failed) backoff.recordFailure(`${uid} ${metadata.name}`, clock.monotonicMs());
    const waits = await findWaits(set, listReplacements(plan, kept), signal);
    const wait = reportSuccessorWait(set, waits, lasting);
    const writeStatus = () => {
      const { current, update } = revisions;
      const observed = { current: current.name, update: update.name, collisions: kept.collisions };
      const status = withSuccessorWait(
        statefulSetStatus({ ...members(), ...observed }),
        wait,
        formatTime(epochMs(clock.now())),
      );
      reportProblems(set, plan, status);
      const gateMs = status.updatedReplicas !== status.replicas ? gate?.recheckMs() : undefined;
      return statusWriter.write(
        set,
        status,
        shortestWaitMs([plan.recheckMs, gateMs, wait && successorRecheckMs]),
        signal,
      );
    };
    try {
      await applyPlan(set, { ...plan, remove: plan.remove.filter((pod) => !waits?.has(pod)) }, signal);
    } catch (error) {
      // The status must be up to date even if no pod can be created.
      if (!signal.aborted) await writeStatus();
      throw error;
    }
    return writeStatus();
  }

  /** Only a pod whose successor could start is asked whether it may stop. */
  async function findWaits(set: StatefulSet, replacements: readonly Replacement[], signal: AbortSignal) {
    if (gates === undefined) return undefined;
    const own = podsOf(set);
    const waits = await gates.successors.prepare(set, own, replacements, signal);
    const due = replacements.map(({ old }) => old).filter((pod) => !waits.has(pod));
    return new Map([...waits, ...(await gates.stops.ask(set, { pods: own, due }, signal))]);
  }

  function podsOf({ metadata }: StatefulSet): readonly Pod[] {
    return podsByController.get(metadata.uid ?? "");
  }

  /** Adopts and releases pods. A pod belongs to the set if both its labels and its name match. */
  function adoptAndReleasePods(set: StatefulSet, signal: AbortSignal): Promise<void> {
    const matches = (pod: Pod) =>
      matchesLabelSelector(set.spec.selector, pod.metadata.labels) && ordinalOf(set, pod) !== undefined;
    const owned = podsOf(set).filter((pod) => !isTerminating(pod));
    const others = orphans.get(set.metadata.namespace ?? "").filter((pod) => !isTerminating(pod));
    const taken = planOwnerChanges(set, owned, others, matches);
    return writeOwnerChanges(context, { resource: statefulSetResource, object: set }, podResource, taken, signal);
  }

  function buildStaging(set: StatefulSet, gate: StatefulSetGate, { owned }: KeptRevisions, update: Revision): Staging {
    const versions = new Map(owned.map(({ metadata }) => [metadata.name, metadata.labels?.[revisionHashLabel]]));
    const versionOf = ({ metadata }: Pod) => versions.get(metadata.labels?.[revisionLabel] ?? "") ?? "";
    return {
      revisionOf(ordinal, pod) {
        const hasCurrent = pod?.metadata.labels?.[revisionLabel] === update.name;
        const version = gate.versionFor(statefulPodName(set, ordinal), hasCurrent);
        return version === versions.get(update.name) ? update : (revisionKeeper.find(set, version) ?? update);
      },
      mayReplace: (pod) => gate.mayReplace(pod, versionOf(pod)),
      isGivenUp: (pod) => gate.isGivenUp(pod, versionOf(pod)),
    };
  }

  function syncRevisions(
    set: StatefulSet,
    gate: StatefulSetGate | undefined,
    signal: AbortSignal,
  ): Promise<KeptRevisions> {
    const inUse = new Set(podsOf(set).map(({ metadata }) => metadata.labels?.[revisionLabel]));
    inUse.add(set.status.currentRevision);
    const isNeeded = ({ metadata: { name, labels } }: ApiObject) =>
      inUse.has(name) || gate?.versions.has(labels?.[revisionHashLabel] ?? "") === true;
    return revisionKeeper.syncRevisions(set, templateHash(set), isNeeded, signal);
  }

  async function applyPlan(set: StatefulSet, plan: StatefulSetPlan, signal: AbortSignal): Promise<void> {
    const owner = { resource: statefulSetResource, object: set };
    await writer.createClaims(set, plan.createClaims, signal);
    // Set the claims' owners before the pods are deleted: a claim without an owner would never be deleted.
    await writeOwnerChanges(context, owner, persistentVolumeClaimResource, plan.claimOwners, signal);
    await writer.relabel(set, plan.relabel, signal);
    await writer.remove(set, plan.remove, signal);
    await writer.create(set, plan.create, signal);
  }

  function reportProblems(set: StatefulSet, { taken }: StatefulSetPlan, status: StatefulSet["status"]): void {
    const { name, namespace } = set.metadata;
    const podName = taken.find((each) => {
      const holder = pods.cache.get(objectKey({ metadata: { name: each, namespace } }));
      return holder !== undefined && !isTerminating(holder);
    });
    const inTheWay = `create Pod ${podName} in StatefulSet ${name} failed error: pods "${podName}" already exists and does not belong to the StatefulSet: delete it`;
    lasting.report(set, { type: "Warning", reason: "FailedCreate" }, podName === undefined ? undefined : inTheWay);

    const { serviceName } = set.spec;
    const isNamed = !serviceName || services.cache.get(objectKey({ metadata: { name: serviceName, namespace } }));
    const unnamed = `service "${serviceName}" not found: the pods have no DNS names until it exists, with clusterIP: None`;
    const isMissing = !isNamed && (status.readyReplicas ?? 0) > 0;
    lasting.report(set, { type: "Warning", reason: "ServiceNotFound" }, isMissing ? unnamed : undefined);

    lasting.report(set, { type: "Normal", reason: "BoardsAway" }, unreachedBoardsText(status.conditions));
  }

  /** The sets that may use a claim, by the claim's name. */
  function findSetsUsingClaim({ metadata: { name, namespace } }: PersistentVolumeClaim): readonly string[] {
    const ordinal = parsePodName(name)?.ordinal ?? 0;
    return Array.from(sets.cache.values())
      .filter((set) => set.metadata.namespace === namespace && [...claimNames(set, ordinal).values()].includes(name))
      .map(objectKey);
  }

  nodes.onChange(({ type, key, object }) =>
    away.recordBoard(key, type === "deleted" ? undefined : object, clock.monotonicMs()),
  );
  return defineController(context, {
    name: "stateful-set",
    concurrency: 4,
    for: statefulSetResource,
    owns: [podResource],
    // Match orphans by name, not by labels: one with a matching name blocks the creation of the set's own pod.
    adopts: (set, orphan) => ordinalOf(set, orphan) !== undefined,
    gatherMs,
    watches: [
      ...(gates?.watches(statefulSetResource.kind, sets) ?? []),
      watch(claims, ({ type, object }) => (type === "deleted" ? findSetsUsingClaim(object) : [])),
      watch(nodes, (change) => {
        const states = oldAndNewObjects(change).map(isNodeReady);
        if (states.length === 2 && states[0] === states[1]) return [];
        return podsByNode.get(change.key).flatMap((pod) => controllerKey(pod, statefulSetResource.kind) ?? []);
      }),
    ],
    reconcile,
  });
}

function listReplacements({ replaced }: StatefulSetPlan, { current, owned }: KeptRevisions): readonly Replacement[] {
  return replaced.map(({ old, next }) => {
    const revision = owned.find(({ metadata }) => metadata.name === next.metadata.labels?.[revisionLabel]) ?? current;
    return { old, next, version: revision.metadata.labels?.[revisionHashLabel] ?? "" };
  });
}

function currentAndUpdateRevisions({ spec, status }: StatefulSet, { current, owned }: KeptRevisions) {
  const update: Revision = { name: current.metadata.name, template: spec.template };
  const before = owned.find(({ metadata }) => metadata.name === status.currentRevision);
  const isSame = before === undefined || before.metadata.name === update.name;
  return { current: isSame ? update : { name: before.metadata.name, template: templateOf(before) }, update };
}
