/** Creates and deletes the pods of each DaemonSet as planned, and updates its status. */

import { type DaemonSet, daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isTerminating } from "#api/kinds/pod-state.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { formatTime } from "#api/meta/time.ts";
import { affectsPlacement } from "#api/rules/daemon-set/placement.ts";
import { hashLabel, versionOfPod } from "#api/rules/daemon-set/template-hash.ts";
import { withSuccessorWait } from "#api/rules/successor-wait.ts";
import { matchesLabelSelector } from "#api/selectors/label-selector.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { objectKey } from "#client/object-cache.ts";
import { epochMs } from "#lib/dates.ts";
import { sameJson } from "#lib/same-json.ts";
import { AwayBoards } from "../away-boards.ts";
import { writeOwnerChanges } from "../claim-writer.ts";
import { planOwnerChanges } from "../claims.ts";
import type { ControllerHooks } from "../controller-hooks.ts";
import { shortestWaitMs } from "../earliest.ts";
import { indexByControllerUid, orphansByNamespace } from "../indexes.ts";
import { KeyedBackoff } from "../keyed-backoff.ts";
import { LastingEvents } from "../lasting-events.ts";
import { PodWriter, type StorePod } from "../pod-writer.ts";
import type { Replacement } from "../replacement.ts";
import { RevisionKeeper } from "../revision-keeper.ts";
import { StatusWriter } from "../status-writer.ts";
import { reportSuccessorWait, successorRecheckMs } from "../successors.ts";
import type { DaemonSetGate } from "../update-gates.ts";
import { type Pasts, withWorkedWith } from "./board-pasts.ts";
import type { BoardView } from "./board-view.ts";
import { findLastingWaits, findPassingWait } from "./ordered-turns.ts";
import { planCheckedTurns } from "./pass-turns.ts";
import { type DaemonSetPlan, type DaemonSetSnapshot, planDaemonSet } from "./plan.ts";
import { podForBoard } from "./pod-for-board.ts";
import { ProgressPace } from "./progress-pace.ts";

/** How long a board keeps its failed pod before the next try. */
const failedPodBackoff = { delayMsMin: 1000, delayMsMax: 900_000 };
/**
 * Returns the debounce time for changes of pods and Nodes. It grows with the number of boards, because each reconcile
 * visits them all. Planning then takes the same share of the time in a fleet of any size.
 */
const debounceMsForFleetSize = (boardCount: number) => Math.max(20, boardCount / 5);

/** `createBound` is the scheduler's way to create a pod and bind it in one write. */
export function daemonSetController(
  context: ControllerContext,
  { gates, podCreator, updateOrder }: ControllerHooks = {},
  createBound?: StorePod,
): Controller {
  const { informers, clock } = context;
  const sets = informers.for(daemonSetResource);
  const pods = informers.for(podResource);
  const nodes = informers.for(nodeResource);
  const podsByController = pods.cache.indexBy(indexByControllerUid);
  const orphans = pods.cache.indexBy(orphansByNamespace);
  const recorder = new EventRecorder(context, "daemonset-controller");
  const lasting = new LastingEvents(recorder);
  const podWriter = new PodWriter(context, recorder, podCreator, createBound);
  const statusWriter = new StatusWriter(context, daemonSetResource);
  const revisions = new RevisionKeeper(context, daemonSetResource, hashLabel);
  const backoff = new KeyedBackoff(failedPodBackoff);
  const away = new AwayBoards();
  const pace = new ProgressPace();
  /** The pasts in each set's last plan, by the set's key. */
  const lastPasts = new Map<string, { readonly uid: string; readonly pasts: Pasts }>();

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const set = sets.cache.get(key);
    if (set === undefined) {
      pace.forget(key);
      lastPasts.delete(key);
    }
    // The garbage collector deletes the dependents of a deleted set.
    if (set === undefined || set.metadata.deletionTimestamp !== undefined) return done;
    await adoptAndRelease(set, signal);
    const uid = set.metadata.uid ?? "";
    const owned = podsByController.get(uid);
    const gate = gates?.daemonSet(set, owned);
    if (gate === "pending") return done;
    const boards = nodes.cache.list();
    const waitMs = (board: string) => backoff.waitMs(`${uid} ${board}`, clock.monotonicMs());
    const last = lastPasts.get(key);
    const findOrderWait = updateOrder?.waitsOf(set);
    const findWait = (board: string) => {
      const wait = findOrderWait?.(board);
      const node = wait && nodes.cache.get(board);
      return node && gate?.leavesRollout(node) ? undefined : wait;
    };
    const snapshot: DaemonSetSnapshot = {
      set,
      nodes: boards,
      pods: gate?.pods ?? owned,
      failedPodsWaitMs: new Map(boards.map(({ metadata: { name } }) => [name, waitMs(name)])),
      nowMs: epochMs(clock.now()),
      awayMs: away.awayMs(clock.monotonicMs()),
      gate,
      findWait,
      templateOf: (version) => revisions.find(set, version)?.template,
      pasts: last?.uid === uid ? last.pasts : undefined,
    };
    const complete = (each: Replacement) => ({ ...each, next: gate?.completePod(each.next) ?? each.next });
    const { plan: checked, refusals } = await planCheckedTurns(
      {
        plan: (refusals) => planDaemonSet({ ...snapshot, refusals }),
        // The gate has let the boards fetch the images already, all at once.
        check: async (replacements) =>
          new Map([
            ...findLastingWaits(replacements, findWait),
            ...((await gates?.successors.findRefusals(set, replacements.map(complete), signal)) ?? []),
          ]),
      },
      new Set(set.status.boards?.refused?.map(({ name }) => name)),
    );
    const wait =
      reportSuccessorWait(set, refusals, lasting, refusals.size < checked.status.desiredNumberScheduled) ??
      checked.boards.flatMap((board) => (board.away ? [] : (findPassingWait(board, findWait) ?? [])))[0];
    const counted = withSuccessorWait(checked.status, wait, formatTime(snapshot.nowMs));
    const plan: DaemonSetPlan = {
      ...checked,
      status: gate?.completeStatus(counted, lasting) ?? counted,
      recheckMs: shortestWaitMs([checked.recheckMs, wait && successorRecheckMs]),
    };
    lastPasts.set(key, { uid, pasts: plan.pasts });
    // Record which boards are broken before their pods go, which are the only other evidence.
    if (plan.turns.length > 0 && !sameJson(plan.status.boards?.broken, set.status.boards?.broken))
      return statusWriter.write(set, plan.status, 0, signal);
    for (const board of plan.failed) backoff.recordFailure(`${uid} ${board}`, clock.monotonicMs());
    let collisionCount = {};
    try {
      await applyPodChanges(set, plan, gate, signal);
      const { collisions } = await syncRevisions(set, plan, gate, signal);
      await gate?.after(plan, podWriter, lasting, signal);
      if (collisions > 0) collisionCount = { collisionCount: collisions };
    } catch (error) {
      // The status must be up to date even if no pod can be created, because it shows how many boards wait for one.
      if (!signal.aborted) await statusWriter.write(set, plan.status, undefined, signal);
      throw error;
    }
    const isBehind = plan.status.updatedNumberScheduled !== plan.status.desiredNumberScheduled;
    const recheckMs = shortestWaitMs([plan.recheckMs, isBehind ? gate?.recheckMs() : undefined]);
    const status = { ...plan.status, ...collisionCount };
    const statusWaitMs = pace.waitMs(key, set.status, status, clock.monotonicMs());
    if (statusWaitMs === 0) return statusWriter.write(set, status, recheckMs, signal);
    return { kind: "after", delayMs: Math.min(statusWaitMs, recheckMs ?? statusWaitMs) };
  }

  async function applyPodChanges(
    set: DaemonSet,
    plan: DaemonSetPlan,
    gate: DaemonSetGate | undefined,
    signal: AbortSignal,
  ) {
    const busy = await gate?.findBusyPods(plan, signal);
    const remove = plan.remove.filter((pod) => !busy?.has(pod));
    await gate?.before({ ...plan, remove }, podWriter, signal);
    await podWriter.remove(set, remove, signal);
    const byName = new Map(plan.boards.map((board) => [board.name, board]));
    const lacking = plan.create.flatMap((name) => byName.get(name) ?? []);
    const podOf = ({ name: board, target }: BoardView, name: string) => {
      const pod = withWorkedWith(podForBoard(target.set, board, target.hash, name), plan.pasts.get(board));
      return gate?.completePod(pod) ?? pod;
    };
    await podWriter.create(set, lacking, podOf, signal);
  }

  function adoptAndRelease(set: DaemonSet, signal: AbortSignal): Promise<void> {
    const { uid = "", namespace = "" } = set.metadata;
    const matches = ({ metadata }: ApiObject) => matchesLabelSelector(set.spec.selector, metadata.labels);
    const staying = (some: readonly Pod[]) => some.filter((pod) => !isTerminating(pod));
    const claims = planOwnerChanges(set, staying(podsByController.get(uid)), staying(orphans.get(namespace)), matches);
    return writeOwnerChanges(context, { resource: daemonSetResource, object: set }, podResource, claims, signal);
  }

  function syncRevisions(
    set: DaemonSet,
    { hash, pasts }: DaemonSetPlan,
    gate: DaemonSetGate | undefined,
    signal: AbortSignal,
  ) {
    const needed = new Set([
      ...podsByController.get(set.metadata.uid ?? "").map(versionOfPod),
      ...(gate?.versions ?? []),
      ...pasts.values().flatMap((past) => (past.type === "changing" ? [past.workedWith] : [])),
    ]);
    return revisions.syncRevisions(set, hash, (revision) => needed.has(versionOfPod(revision)), signal);
  }

  const gatherMs = () => debounceMsForFleetSize(nodes.cache.size);
  nodes.onChange((change) => {
    away.recordBoard(change.key, change.type === "deleted" ? undefined : change.object, clock.monotonicMs());
  });
  return defineController(context, {
    name: "daemon-set",
    concurrency: 4,
    for: daemonSetResource,
    owns: [podResource],
    adopts: (set, { metadata }) => matchesLabelSelector(set.spec.selector, metadata.labels),
    gatherMs,
    watches: [
      ...(gates?.watches(daemonSetResource.kind, sets) ?? []),
      ...(updateOrder?.watches ?? []),
      watch(
        nodes,
        (change) =>
          change.type === "updated" && !affectsPlacement(change.old, change.object)
            ? []
            : Array.from(sets.cache.values(), objectKey),
        gatherMs,
      ),
    ],
    reconcile,
  });
}
