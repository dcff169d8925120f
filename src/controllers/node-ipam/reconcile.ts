/** Writes each board's range of pod addresses into its Node, once. */
import { type Node, nodeResource } from "#api/kinds/node.ts";
import { isConditionTrue, withCondition } from "#api/meta/condition.ts";
import { formatTime } from "#api/meta/time.ts";
import { networkUnavailable } from "#api/rules/scheduling/board-taints.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { isNotFound } from "#client/refusal.ts";
import { assert } from "#lib/assert.ts";
import { type Prefix, parsePrefix } from "#lib/ipv4.ts";
import { type ConditionChange, planNodeIpam } from "./plan.ts";

/** A single key for all boards, so that ranges are assigned one after another. */
const allBoards = "boards";

/** Creates the controller that gives each board a part of `podCidr`, the fleet's pod network. */
export function nodeIpamController(context: ControllerContext, podCidr: string): Controller {
  const fleet = requirePrefix(podCidr);
  const { client, informers, clock } = context;
  const nodes = informers.for(nodeResource);
  const recorder = new EventRecorder(context, "node-ipam");

  async function reconcile(_key: string, signal: AbortSignal): Promise<Outcome> {
    const plan = planNodeIpam(fleet, Array.from(nodes.cache.values()));
    for (const change of plan.conditions) await writeCondition(change, signal);
    for (const { node, podCIDR } of plan.assign) {
      const { uid, resourceVersion } = node.metadata;
      const patch = { metadata: { uid, resourceVersion }, spec: { podCIDR, podCIDRs: [podCIDR] } };
      await waitForNodeWrite(client.mergePatch(nodeResource, node.metadata, patch, signal), signal);
    }
    return done;
  }

  async function writeCondition({ node, condition }: ConditionChange, signal: AbortSignal): Promise<void> {
    const conditions = withCondition(node.status.conditions, condition, formatTime(clock.now()));
    await waitForNodeWrite(
      client.updateStatus(nodeResource, { ...node, status: { ...node.status, conditions } }, signal),
      signal,
    );
    const type = condition.status === "True" ? "Warning" : "Normal";
    recorder.record(node, { type, reason: condition.reason ?? "", message: condition.message ?? "" });
  }

  /** Waits until the cache shows the write. Ignores a Node that was deleted meanwhile. */
  async function waitForNodeWrite(write: Promise<Node>, signal: AbortSignal): Promise<void> {
    try {
      const { metadata } = await write;
      await nodes.whenCaughtUp(metadata.resourceVersion, signal);
    } catch (error) {
      if (!isNotFound(error)) throw error;
    }
  }

  return defineController(context, {
    name: "node-ipam",
    watches: [
      watch(nodes, ({ type, object: { spec, status } }) => {
        const isShort = spec.podCIDR === undefined || isConditionTrue(status.conditions, networkUnavailable);
        // Also reconcile after a deletion, because other boards may be waiting for the freed range.
        return type === "deleted" || isShort ? [allBoards] : [];
      }),
    ],
    reconcile,
  });
}

function requirePrefix(podCidr: string): Prefix {
  const prefix = parsePrefix(podCidr);
  assert(prefix !== undefined, "the fleet's pod range was checked when the fleet was founded");
  return prefix;
}
