/** The controller that carries out the orders for drains (`docs/design/drains.md`). */

import { ApiError } from "#api/api-error.ts";
import { type Node, nodeResource } from "#api/kinds/node.ts";
import type { DrainStatus, EvictedPod } from "#api/kinds/node-drain.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { withCondition } from "#api/meta/condition.ts";
import { formatTime } from "#api/meta/time.ts";
import { objectPath } from "#api/resource-path.ts";
import { patch, type RequestSession } from "#api/typed-requests.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { objectKey } from "#client/object-cache.ts";
import { StatusWriter } from "#controllers/status-writer.ts";
import { sameJson } from "#lib/same-json.ts";
import { Stopwatch } from "#lib/stopwatch.ts";
import type { OtherData } from "../../contract/volume-additions.ts";
import { drainedCondition } from "../../contract/volume-names.ts";
import { watchFleet } from "../orders/cached-fleet.ts";
import { Waits } from "../orders/waits.ts";
import { callOffMoves, describeDrainProgress, type MoveChange, planDrainStep } from "./plan.ts";

type EvictionResult = Pick<EvictedPod, "state" | "message">;

/** Timeouts and disruption budgets cause no event. */
const recheck: Outcome = { kind: "after", delayMs: 1_000 };

export function drainsController(context: ControllerContext, otherData: readonly OtherData[]): Controller {
  const { informers, clock } = context;
  const nodes = informers.for(nodeResource);
  const volumes = informers.for(persistentVolumeResource);
  const fleet = watchFleet(context);
  const nodeStatus = new StatusWriter(context, nodeResource);
  const orders = new Stopwatch(() => clock.monotonicMs());
  const waits = new Waits(() => clock.monotonicMs());
  const draining = nodes.cache.indexBy(({ spec }) => (spec.drain === undefined ? [] : [""]));
  const ordered = volumes.cache.indexBy(({ spec }) => (spec.move?.drain === undefined ? [] : [spec.move.drain]));

  async function reconcile(name: string, signal: AbortSignal): Promise<Outcome> {
    const node = nodes.cache.get(name);
    const order = node?.spec.drain;
    if ((order ?? node?.status.drain) === undefined && ordered.get(name).length === 0) return done;
    // The first step fixes the pods to evict, and would miss those of a cache that is behind.
    if (order !== undefined && order.id !== node?.status.drain?.id)
      await fleet.catchUp({ fieldSelector: `spec.nodeName=${name}` }, signal);
    if (node === undefined) await changeMoves(fleet.openSession(signal), callOffMoves(fleet.read(), name));
    else await takeStep(node, signal);
    return order === undefined ? done : recheck;
  }

  /** After an error, the step can be repeated. */
  async function takeStep(node: Node, signal: AbortSignal): Promise<void> {
    const { name, resourceVersion } = node.metadata;
    const order = node.spec.drain;
    const session = fleet.openSession(signal);
    const left = order ? await Promise.all(otherData.map((data) => data.listLeft(session, node, order.id))) : [];
    const step = planDrainStep({
      fleet: fleet.read(),
      node,
      otherDataLeft: left.flat(),
      unanswered: order ? otherData.flatMap((data) => data.findUnanswered?.(node, order.id) ?? []) : [],
      orderedMs: orders.unchangedMs(name, order?.id),
      waitedMs: waits.read(name),
    });
    waits.note(name, step.waitsFor);
    await changeMoves(session, step.moves);
    const results = await Promise.all(
      step.evict.map(async (pod) => [pod.metadata.uid, await evict(session, pod, order?.gracePeriodSeconds)] as const),
    );
    const isEvicting = step.status?.phase === "Draining" && step.waitsFor === undefined;
    const drain = step.status && isEvicting ? withResults(node, step.status, new Map(results)) : step.status;
    if (!sameJson(drain, node.status.drain))
      await nodeStatus.write(node, withDrain(node.status, drain, formatTime(clock.now())), undefined, signal);
    else if (step.endsOrder)
      await patch(session, nodeResource, node.metadata, { metadata: { resourceVersion }, spec: { drain: null } });
  }

  const all = () => draining.get("").map(objectKey);
  return defineController(context, {
    name: "drains",
    concurrency: 4,
    for: nodeResource,
    watches: [
      watch(volumes, ({ object: { spec } }) => [...all(), ...(spec.move?.drain ? [spec.move.drain] : [])]),
      watch(informers.for(podResource), ({ object }) => all().filter((name) => name === object.spec.nodeName)),
    ],
    reconcile,
  });
}

/** An order is changed only in the version that the step has seen, because a user may have given a new one. */
async function changeMoves(session: RequestSession, changes: readonly MoveChange[]): Promise<void> {
  for (const { volume, order = null } of changes) {
    const body = { metadata: { resourceVersion: volume.metadata.resourceVersion }, spec: { move: order } };
    await patch(session, persistentVolumeResource, volume.metadata, body);
  }
}

function withDrain(status: Node["status"], drain: DrainStatus | undefined, now: string): Node["status"] {
  const all =
    drain === undefined
      ? status.conditions?.filter(({ type }) => type !== drainedCondition)
      : withCondition(status.conditions, conditionOf(drain), now);
  // Many scripts assume that the last condition is Ready.
  const conditions = all?.toSorted((one, other) => Number(one.type === "Ready") - Number(other.type === "Ready"));
  return { ...status, conditions, drain };
}

function conditionOf({ phase, message, left }: DrainStatus) {
  const reason = phase === "Drained" && left.length > 0 ? "DataLeft" : phase;
  return { type: drainedCondition, status: reason === "Drained" ? "True" : "False", reason, message } as const;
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
