/** Evicts pods from nodes with `NoExecute` taints once they no longer tolerate them. */

import { type Node, nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { disruptionCondition } from "#api/kinds/pod-disruption.ts";
import { parseTime } from "#api/meta/time.ts";
import { volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { endPod } from "#client/end-pod.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { objectKey } from "#client/object-cache.ts";
import { waitForDeletion } from "#client/wait-for-deletion.ts";
import { epochMs } from "#lib/dates.ts";
import { inParallel } from "#lib/in-parallel.ts";
import { SteadyAges } from "#lib/steady-ages.ts";
import type { ControllerHooks } from "../controller-hooks.ts";
import { indexByClaimKey, indexByNodeName } from "../indexes.ts";
import { planTaintEviction, type TimedTaint } from "./plan.ts";

const writesMax = 16;
/** The time after which an eviction that an extension holds is checked again. */
const heldRecheckMs = 5_000;

export function taintEvictionController(
  context: ControllerContext,
  { holdsEviction = () => false }: ControllerHooks = {},
): Controller {
  const { informers, clock } = context;
  const nodes = informers.for(nodeResource);
  const pods = informers.for(podResource);
  const claims = informers.for(persistentVolumeClaimResource);
  const volumes = informers.for(persistentVolumeResource);
  const podsByNode = pods.cache.indexBy(indexByNodeName);
  const recorder = new EventRecorder(context, "taint-eviction-controller");
  const seen = new SeenTaints();
  const ages = new SteadyAges(clock);

  async function reconcile(name: string, signal: AbortSignal): Promise<Outcome> {
    const nowMs = epochMs(clock.now());
    const taints = seen.timedTaints(name, nodes.cache.get(name), nowMs);
    if (taints.length === 0) return done;
    const correctMs = (dateMs: number) => ages.correctMs(dateMs, nowMs);
    const due = planTaintEviction(taints, podsByNode.get(name), hasLocalVolume, nowMs, correctMs).evict;
    const held = new Set(due.filter((pod) => holdsEviction(pod)));
    const isTied = (pod: Pod) => held.has(pod) || hasLocalVolume(pod);
    const { evict, recheckMs } = planTaintEviction(taints, podsByNode.get(name), isTied, nowMs, correctMs);
    await inParallel(evict, writesMax, (pod) => evictPod(pod, signal));
    const delayMs = held.size === 0 ? recheckMs : Math.min(heldRecheckMs, recheckMs ?? heldRecheckMs);
    return delayMs === undefined ? done : { kind: "after", delayMs };
  }

  async function evictPod(pod: Pod, signal: AbortSignal): Promise<void> {
    const { uid } = pod.metadata;
    const why = disruptionCondition("DeletionByTaintManager", "Taint manager: deleting due to NoExecute taint");
    await endPod(context, pod, why, {}, signal);
    const message = `Marking for deletion Pod ${objectKey(pod)}`;
    recorder.record(pod, { type: "Normal", reason: "TaintManagerEviction", message });
    await waitForDeletion(pods, objectKey(pod), uid, signal);
  }

  /** Whether one of the pod's volumes is a directory of its board. */
  function hasLocalVolume(pod: Pod): boolean {
    return indexByClaimKey(pod).some((key) => {
      const volume = volumeOfClaim(claims.cache.get(key), (name) => volumes.cache.get(name));
      return volume?.spec.local !== undefined;
    });
  }

  return defineController(context, {
    name: "taint-eviction",
    concurrency: 8,
    for: nodeResource,
    watches: [
      watch(pods, ({ type, object: { spec } }) =>
        type !== "deleted" && spec.nodeName !== undefined && noExecuteTaints(nodes.cache.get(spec.nodeName)).length > 0
          ? [spec.nodeName]
          : [],
      ),
    ],
    reconcile,
  });
}

function noExecuteTaints(node: Node | undefined) {
  return (node?.spec.taints ?? []).filter(({ effect }) => effect === "NoExecute");
}

/** Tracks when each taint was added: its `timeAdded`, or else when this leader first saw it. */
class SeenTaints {
  readonly #seenMs = new Map<string, ReadonlyMap<string, number>>();

  timedTaints(name: string, node: Node | undefined, nowMs: number): readonly TimedTaint[] {
    const before = this.#seenMs.get(name);
    const taints = noExecuteTaints(node);
    const seenMs = new Map(
      taints.map(({ key, value = "" }) => [`${key}=${value}`, before?.get(`${key}=${value}`) ?? nowMs]),
    );
    if (seenMs.size === 0) this.#seenMs.delete(name);
    else this.#seenMs.set(name, seenMs);
    return taints.map((taint) => ({
      taint,
      sinceMs: parseTime(taint.timeAdded ?? "") ?? seenMs.get(`${taint.key}=${taint.value ?? ""}`) ?? nowMs,
    }));
  }
}
