/** Creates and deletes the pods of each DaemonSet as planned, and updates its status. */

import { type DaemonSet, daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isTerminating } from "#api/kinds/pod-state.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { hashLabel, versionOfPod } from "#api/rules/daemon-set/template-hash.ts";
import { matchesLabelSelector } from "#api/selectors/label-selector.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController } from "#client/define-controller.ts";
import { writeOwnerChanges } from "../claim-writer.ts";
import { planOwnerChanges } from "../claims.ts";
import type { ControllerHooks } from "../controller-hooks.ts";
import { indexByControllerUid, orphansByNamespace } from "../indexes.ts";
import type { StorePod } from "../pod-writer.ts";
import type { Replacement } from "../replacement.ts";
import { RevisionKeeper } from "../revision-keeper.ts";
import { StatusWriter } from "../status-writer.ts";
import type { DaemonSetGate } from "../update-gates.ts";
import { withWorkedWith } from "./board-pasts.ts";
import { BoardTurns, type TurnSubject } from "./board-turns.ts";
import type { BoardView } from "./board-view.ts";
import type { DaemonSetPlan } from "./plan.ts";
import { podForBoard } from "./pod-for-board.ts";

/** `createBound` is the scheduler's way to create a pod and bind it in one write. */
export function daemonSetController(
  context: ControllerContext,
  { gates, podCreator }: ControllerHooks = {},
  createBound?: StorePod,
): Controller {
  const { informers } = context;
  const sets = informers.for(daemonSetResource);
  const pods = informers.for(podResource);
  const podsByController = pods.cache.indexBy(indexByControllerUid);
  const orphans = pods.cache.indexBy(orphansByNamespace);
  const statusWriter = new StatusWriter(context, daemonSetResource);
  const revisions = new RevisionKeeper(context, daemonSetResource, hashLabel);
  const turns = new BoardTurns(context, podCreator, createBound);
  const { podWriter } = turns;

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const set = sets.cache.get(key);
    if (set === undefined) turns.forget(key);
    // The garbage collector deletes the dependents of a deleted set.
    if (set === undefined || set.metadata.deletionTimestamp !== undefined) return done;
    await adoptAndRelease(set, signal);
    const owned = podsByController.get(set.metadata.uid ?? "");
    const gate = gates?.daemonSet(set, owned);
    if (gate === "pending") return done;
    const complete = (each: Replacement) => ({ ...each, next: gate?.completePod(each.next) ?? each.next });
    const subject: TurnSubject = {
      set,
      owner: set,
      pods: gate?.pods ?? owned,
      gate,
      templateOf: (version) => revisions.find(set, version)?.template,
      // The gate has let the boards fetch the images already, all at once.
      check: async (replacements) => gates?.successors.findRefusals(set, replacements.map(complete), signal),
      async carryOut(plan) {
        await applyPodChanges(set, plan, gate, signal);
        const { collisions } = await syncRevisions(set, plan, gate, signal);
        await gate?.after(plan, podWriter, turns.events, signal);
        return collisions > 0 ? { collisionCount: collisions } : {};
      },
      writeStatus: (status, recheckMs) => statusWriter.write(set, status, recheckMs, signal),
    };
    return turns.carryOut(subject, await turns.plan(subject), signal);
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

  return defineController(context, {
    name: "daemon-set",
    concurrency: 4,
    for: daemonSetResource,
    owns: [podResource],
    adopts: (set, { metadata }) => matchesLabelSelector(set.spec.selector, metadata.labels),
    gatherMs: turns.gatherMs,
    watches: [...(gates?.watches(daemonSetResource.kind, sets) ?? []), turns.watchBoards(sets)],
    reconcile,
  });
}
