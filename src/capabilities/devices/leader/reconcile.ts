/** Records where each Device is. Deletes pods whose device has moved, so that new pods start on its new board. */

import { replicaSetResource } from "#api/kinds/apps/replica-set.ts";
import { statefulSetResource } from "#api/kinds/apps/stateful-set.ts";
import { jobResource } from "#api/kinds/batch/job.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { disruptionCondition } from "#api/kinds/pod-disruption.ts";
import { formatTime } from "#api/meta/time.ts";
import { podDemand } from "#api/rules/scheduling/resource-demand.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { controllerKey, defineController, watch } from "#client/define-controller.ts";
import { endPod } from "#client/end-pod.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { objectKey } from "#client/object-cache.ts";
import { waitForDeletion } from "#client/wait-for-deletion.ts";
import { indexByNodeName } from "#controllers/indexes.ts";
import { StatusWriter } from "#controllers/status-writer.ts";
import { deviceResource } from "../contract/device.ts";
import { deviceResourceName } from "../contract/device-names.ts";
import { devicesOfPod } from "../contract/pod-devices.ts";
import { type Move, planDeviceStatus, planPodMoves } from "./plan.ts";

/** Boards need this time to find a new Device. Until then the Device does not count as missing. */
const searchMs = 3_000;
/** A short grace period for a pod that has lost its device, because a StatefulSet's next pod waits for it. */
const graceSecondsMax = 5;

export function deviceController(context: ControllerContext): Controller {
  const { informers, clock } = context;
  const devices = informers.for(deviceResource);
  const nodes = informers.for(nodeResource);
  const pods = informers.for(podResource);
  const owners = [
    ["ReplicaSet", informers.for(replicaSetResource)],
    ["StatefulSet", informers.for(statefulSetResource)],
    ["Job", informers.for(jobResource)],
  ] as const;
  const podsByNode = pods.cache.indexBy(indexByNodeName);
  const writer = new StatusWriter(context, deviceResource);
  const recorder = new EventRecorder(context, "device-controller");
  const firstSeenMs = new Map<string, number>();

  async function reconcile(name: string, signal: AbortSignal): Promise<Outcome> {
    const device = devices.cache.get(name);
    if (device === undefined) {
      firstSeenMs.delete(name);
      return done;
    }
    const boards = Array.from(nodes.cache.values());
    const status = planDeviceStatus(device, boards, formatTime(clock.now()));
    firstSeenMs.set(name, firstSeenMs.get(name) ?? clock.monotonicMs());
    const delayMs = (firstSeenMs.get(name) ?? 0) + searchMs - clock.monotonicMs();
    if (status.nodes === undefined && delayMs > 0) return { kind: "after", delayMs };
    const moves = planPodMoves(device, {
      nodes: boards,
      pods: Array.from(pods.cache.values()).filter((pod) => podDemand(pod).others.has(deviceResourceName(name))),
      podsOn: (node) => podsByNode.get(node),
      isReplacedFreely,
    });
    for (const move of moves) await evictPodForMove(name, move, signal);
    return writer.write(device, status, undefined, signal);
  }

  function isReplacedFreely(pod: Pod): boolean {
    return owners.some(([kind, { cache }]) => {
      const owner = cache.get(controllerKey(pod, kind) ?? "");
      return owner !== undefined && owner.spec.template.spec.nodeName === undefined;
    });
  }

  async function evictPodForMove(name: string, { pod, to }: Move, signal: AbortSignal): Promise<void> {
    const message = `The Device ${name} was unplugged from ${pod.spec.nodeName}, and is now plugged into ${to}: replacing the pod`;
    const gracePeriodSeconds = Math.max(1, Math.min(pod.spec.terminationGracePeriodSeconds, graceSecondsMax));
    await endPod(
      context,
      pod,
      disruptionCondition("DeletionByDeviceController", message),
      { gracePeriodSeconds },
      signal,
    );
    recorder.record(pod, { type: "Normal", reason: "DeviceMoved", message });
    await waitForDeletion(pods, objectKey(pod), pod.metadata.uid, signal);
  }

  const all = () => Array.from(devices.cache.values(), objectKey);
  return defineController(context, {
    name: "device",
    for: deviceResource,
    watches: [
      watch(nodes, all),
      // The end of any pod may free capacity on a board with a device.
      watch(
        pods,
        ({ type, object }) => (type === "deleted" || devices.cache.size === 0 ? all() : devicesOfPod(object.spec)),
        200,
      ),
    ],
    reconcile,
  });
}
