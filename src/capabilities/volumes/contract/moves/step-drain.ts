/** Carries out one step of a drain. */

import { ApiError } from "#api/api-error.ts";
import type { Node } from "#api/kinds/node.ts";
import type { DrainStatus, EvictedPod } from "#api/kinds/node-drain.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { objectPath } from "#api/resource-path.ts";
import type { RequestSession } from "#api/typed-requests.ts";
import { sameJson } from "#lib/same-json.ts";
import type { OtherData } from "../volume-additions.ts";
import type { FleetState } from "./fleet-state.ts";
import { describeDrainProgress, planDrainStep } from "./plan-drain.ts";
import type { StepPorts } from "./step-ports.ts";

type EvictionResult = Pick<EvictedPod, "state" | "message">;

/** After an error, the step can be repeated. */
export async function stepDrain(
  { session, orders, stopwatch }: StepPorts,
  fleet: FleetState,
  node: Node,
  otherData: readonly OtherData[],
): Promise<void> {
  const { name } = node.metadata;
  const order = node.spec.drain;
  const orderedMs = stopwatch.unchangedMs(`order ${name}`, order?.id);
  const unchangedMs = stopwatch.unchangedMs(`drain ${name}`, node.status.drain);
  const seenId = orders.isStored ? order?.id : undefined;
  const othersLeft =
    order === undefined ? [] : await Promise.all(otherData.map((data) => data.listLeft(session, node, order.id)));
  const unanswered = seenId === undefined ? [] : otherData.flatMap((data) => data.findUnanswered?.(node, seenId) ?? []);
  const step = planDrainStep({ fleet, node, otherDataLeft: othersLeft.flat(), unanswered, orderedMs, unchangedMs });
  for (const move of step.moves) await orders.saveMoveOrder(move.volume, move.order);
  const results = await Promise.all(
    step.evict.map(async (pod) => [pod.metadata.uid, await evict(session, pod, order?.gracePeriodSeconds)] as const),
  );
  const status =
    step.status?.phase === "Draining" && !step.waitsForBoard
      ? withResults(node, step.status, new Map(results))
      : step.status;
  if (!sameJson(status, node.status.drain)) await orders.saveDrainStatus(node, status);
  else if (step.endsOrder) await orders.removeDrainOrder(node);
}

function withResults(node: Node, status: DrainStatus, results: ReadonlyMap<unknown, EvictionResult>): DrainStatus {
  const next = { ...status, pods: status.pods.map((pod) => ({ ...pod, ...results.get(pod.uid) })) };
  return { ...next, message: describeDrainProgress(node, next) };
}

async function evict(
  session: RequestSession,
  pod: Pod,
  gracePeriodSeconds: number | undefined,
): Promise<EvictionResult> {
  const { name, namespace, uid } = pod.metadata;
  const deleteOptions = { preconditions: { uid }, gracePeriodSeconds };
  const body = { apiVersion: "policy/v1", kind: "Eviction", metadata: { name, namespace }, deleteOptions };
  try {
    await session.request({ method: "POST", path: objectPath(podResource, { name, namespace }, "eviction"), body });
  } catch (thrown) {
    // The status 500 is a refusal here: the pod has two disruption budgets.
    if (!(thrown instanceof ApiError) || thrown.code > 500 || thrown.reason === "Conflict") throw thrown;
    const message = [thrown.message, ...(thrown.details?.causes ?? []).flatMap((cause) => cause.message ?? [])].join(
      " ",
    );
    if (thrown.code !== 404) return { state: thrown.code === 429 ? "Blocked" : "Failed", message };
  }
  return { state: "Evicting", message: undefined };
}
