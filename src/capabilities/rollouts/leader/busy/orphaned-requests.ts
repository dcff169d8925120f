/** Withdraws the requests of deleted pods whose workload is deleted or stopped too, because only an update asks. */
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { statefulSetResource } from "#api/kinds/apps/stateful-set.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isTerminating } from "#api/kinds/pod-state.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { podOwner } from "#api/rules/pod-owner.ts";
import { type Controller, done } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import type { Informer } from "#client/informer.ts";
import { objectKey } from "#client/object-cache.ts";
import { PodWriter } from "#controllers/pod-writer.ts";
import type { UpdatedWorkload } from "#controllers/stop-checks.ts";
import { stopRequestAnnotation } from "../../contract/busy/annotations.ts";
import { hasPassedTurn } from "../../contract/busy/stop-request.ts";

/** Whether the pod's board may keep it running, although it is deleted. */
function mayBeKept(pod: Pod): boolean {
  return isTerminating(pod) && pod.metadata.annotations?.[stopRequestAnnotation] !== undefined;
}

const byNamespaceIfKept = (pod: Pod) => (mayBeKept(pod) ? [pod.metadata.namespace ?? ""] : []);

/** A stopped DaemonSet is left out, because its controller withdraws the requests itself. */
function isEnding(workload: UpdatedWorkload): boolean {
  return isTerminating(workload) || (workload.kind !== "DaemonSet" && workload.spec.replicas === 0);
}

export function orphanedRequestsController(context: ControllerContext): Controller {
  const { informers } = context;
  const pods = informers.for(podResource);
  const workloads = new Map<string, Informer<UpdatedWorkload>>([
    ["daemonsets", informers.for(daemonSetResource)],
    ["deployments", informers.for(deploymentResource)],
    ["statefulsets", informers.for(statefulSetResource)],
  ]);
  const keptPods = pods.cache.indexBy(byNamespaceIfKept);
  const writer = new PodWriter(context, new EventRecorder(context, "rollout-controller"));

  function isOrphaned(pod: Pod): boolean {
    const { resource = "", name } = podOwner(pod) ?? {};
    const informer = workloads.get(resource);
    // No turn would ever come for a pod without a workload.
    if (informer === undefined) return hasPassedTurn(pod);
    const workload = informer.cache.get(`${pod.metadata.namespace}/${name}`);
    if (workload === undefined || isEnding(workload)) return true;
    return workload.kind !== "Deployment" && workload.metadata.uid !== controllerOf(pod)?.uid;
  }

  return defineController(context, {
    name: "orphaned-stop-requests",
    concurrency: 1,
    watches: [
      watch(pods, ({ key, object }) => (mayBeKept(object) ? [key] : [])),
      ...Array.from(workloads.values(), (informer) =>
        watch(informer, ({ type, object }) =>
          type === "deleted" || isEnding(object) ? keptPods.get(object.metadata.namespace ?? "").map(objectKey) : [],
        ),
      ),
    ],
    async reconcile(key, signal) {
      const pod = pods.cache.get(key);
      if (pod !== undefined && mayBeKept(pod) && isOrphaned(pod))
        await writer.annotate([{ pod, annotations: { [stopRequestAnnotation]: null } }], signal);
      return done;
    },
  });
}
