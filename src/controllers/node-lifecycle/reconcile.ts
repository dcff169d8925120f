/** Updates the Node and the pods of a board that is lost or returns. */

import { type Node, nodeResource } from "#api/kinds/node.ts";
import { podResource } from "#api/kinds/pod.ts";
import { findCondition } from "#api/meta/condition.ts";
import { formatTime } from "#api/meta/time.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, type Watch, watch } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { isNotFound } from "#client/refusal.ts";
import { inParallel } from "#lib/in-parallel.ts";
import type { ControllerHooks } from "../controller-hooks.ts";
import { indexByNodeName } from "../indexes.ts";
import { areMostBoardsLost, RecentLosses } from "./eviction-hold.ts";
import { type BoardState, canRunPods, type NodeLifecyclePlan, planNodeLifecycle } from "./plan.ts";

/** The leader's view of which boards are connected to any voter. */
export interface PresenceSource {
  state(board: string): BoardState;
  /** Whether the board's whole machine is known to be down, and not only its process `bramble`. */
  isSilent(board: string): boolean;
  /**
   * Calls `handler` with a board whose state has changed, or with undefined if any board's may have. Returns a function
   * that unsubscribes.
   */
  onChange(handler: (board: string | undefined) => void): () => void;
}

const podWritesMax = 16;
/** While most boards are lost, each is checked this often for whether its whole site is away. */
const siteRecheckMs = 5_000;

export function nodeLifecycleController(
  context: ControllerContext,
  presence: PresenceSource,
  { mayRestartSlowly = () => false, isSiteAway, explainOutdated }: ControllerHooks = {},
): Controller {
  const { client, informers, clock } = context;
  const nodes = informers.for(nodeResource);
  const pods = informers.for(podResource);
  const podsByNode = pods.cache.indexBy(indexByNodeName);
  const recorder = new EventRecorder(context, "node-controller");

  const losses = new RecentLosses();
  const lost = new Set<string>();
  const usable = new Set<string>();
  let isMostAway = false;

  async function reconcile(name: string, signal: AbortSignal): Promise<Outcome> {
    const node = nodes.cache.get(name);
    if (node === undefined || node.metadata.deletionTimestamp !== undefined) return done;
    const state = presence.state(name);
    const nowMs = clock.monotonicMs();
    const holdMs = state === "lost" ? losses.remainingDelayMs(name, nowMs) : 0;
    const isSlow = mayRestartSlowly(node);
    const restartMs = state === "lost" && !presence.isSilent(name) ? losses.restartMs(name, nowMs, isSlow) : 0;
    const stayBound = (isMostAway && isSiteAway?.(name) !== true) || holdMs > 0 || (isSlow && restartMs > 0);
    const kept = {
      stayBound,
      stayReady: restartMs > 0,
      hasUsableBoard: usable.size > 0,
      outdated: explainOutdated?.(node),
    };
    const plan = planNodeLifecycle(node, podsByNode.get(name), state, formatTime(clock.now()), kept);
    // Write the pods before the taints, because Service endpoints depend on the pods' readiness.
    const known = await writeConditions(node, plan, signal);
    await writePods(plan, signal);
    await writeTaints(known, plan, signal);
    if (plan.event !== undefined) recorder.record(node, plan.event);
    const siteMs = state === "lost" && isMostAway && isSiteAway !== undefined ? siteRecheckMs : 0;
    const waitsMs = [holdMs, restartMs, siteMs].filter((ms) => ms > 0);
    return waitsMs.length > 0 ? { kind: "after", delayMs: Math.min(...waitsMs) } : done;
  }

  async function writeConditions(node: Node, { conditions }: NodeLifecyclePlan, signal: AbortSignal): Promise<Node> {
    if (conditions === undefined) return node;
    const status = { ...node.status, conditions: [...conditions] };
    const written = await client.updateStatus(nodeResource, { ...node, status }, signal);
    await nodes.whenCaughtUp(written.metadata.resourceVersion, signal);
    return written;
  }

  async function writeTaints(node: Node, { taints }: NodeLifecyclePlan, signal: AbortSignal): Promise<void> {
    if (taints === undefined) return;
    const spec = { ...node.spec, taints: [...taints] };
    const written = await client.update(nodeResource, { ...node, spec }, signal);
    await nodes.whenCaughtUp(written.metadata.resourceVersion, signal);
  }

  async function writePods(plan: NodeLifecyclePlan, signal: AbortSignal): Promise<void> {
    await inParallel(plan.pods, podWritesMax, async ({ pod, conditions }) => {
      const next = { ...pod, status: { ...pod.status, conditions: [...conditions] } };
      try {
        const written = await client.updateStatus(podResource, next, signal);
        await pods.whenCaughtUp(written.metadata.resourceVersion, signal);
      } catch (error) {
        if (!isNotFound(error)) throw error;
      }
    });
  }

  /** Counts the disconnected boards. Reconciles all Nodes when they become the majority, and when that ends. */
  const watchLosses: Watch = (wake) => {
    const wakeAll = () => {
      for (const node of nodes.cache.values()) wake(node.metadata.name);
    };
    const checkMostBoardsLost = () => {
      const before = isMostAway;
      isMostAway = areMostBoardsLost(lost.size, nodes.cache.size);
      if (isMostAway === before) return;
      const facts = { lost: lost.size, boards: nodes.cache.size };
      if (isMostAway) context.log.warn("most boards are lost, so only pods of sites that are away are evicted", facts);
      else context.log.info("most boards are connected again, so pods of lost boards are evicted", facts);
      wakeAll();
    };
    const updateLostSet = (board: string) => {
      if (presence.state(board) === "lost" && nodes.cache.get(board) !== undefined) lost.add(board);
      else lost.delete(board);
    };
    nodes.onChange(({ type, key }) => {
      if (type === "updated") return;
      updateLostSet(key);
      checkMostBoardsLost();
      if (type === "deleted") losses.forget(key);
    });
    // A lost board's state changes again when its whole machine is found to be down, or when the leader stops listening.
    const countLossOnce = (board: string) => {
      if (presence.state(board) === "lost" && !lost.has(board)) losses.recordLoss(board, clock.monotonicMs());
    };
    presence.onChange((board) => {
      if (board === undefined) {
        for (const node of nodes.cache.values()) {
          const { metadata, status } = node;
          // A board in a slow restart counts as newly lost, so that this leader waits for it as the previous one did.
          const isNews = findCondition(status.conditions, "Ready")?.status !== "Unknown" || mayRestartSlowly(node);
          if (isNews) countLossOnce(metadata.name);
          updateLostSet(metadata.name);
        }
        wakeAll();
      } else {
        countLossOnce(board);
        updateLostSet(board);
        wake(board);
      }
      checkMostBoardsLost();
    });
  };

  /** Reconciles all Nodes when the fleet loses its last usable board, or gains its first one. */
  const watchUsable: Watch = (wake) => {
    nodes.onChange(({ type, key, object }) => {
      const before = usable.size > 0;
      if (type !== "deleted" && canRunPods(object)) usable.add(key);
      else usable.delete(key);
      if (before !== usable.size > 0) for (const node of nodes.cache.values()) wake(node.metadata.name);
    });
  };

  return defineController(context, {
    name: "node-lifecycle",
    concurrency: 8,
    for: nodeResource,
    watches: [
      watchLosses,
      watchUsable,
      // Also watch pods: one may be bound to a board, or become ready, just when the board is lost.
      watch(pods, ({ type, object: { spec } }) =>
        type !== "deleted" && spec.nodeName !== undefined && presence.state(spec.nodeName) === "lost"
          ? [spec.nodeName]
          : [],
      ),
    ],
    reconcile,
  });
}
