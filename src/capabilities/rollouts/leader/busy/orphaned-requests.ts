/** Withdraws the requests of deleted pods whose DaemonSet is deleted too, because no turn would ever come for them. */
import { daemonSetResource } from "../../../../api/kinds/apps/daemon-set.ts";
import { podResource } from "../../../../api/kinds/pod.ts";
import { controllerOf } from "../../../../api/meta/owner.ts";
import { type Controller, done } from "../../../../client/controller.ts";
import type { ControllerContext } from "../../../../client/controller-context.ts";
import { defineController, watch } from "../../../../client/define-controller.ts";
import { EventRecorder } from "../../../../client/event-recorder.ts";
import { objectKey } from "../../../../client/object-cache.ts";
import { indexByControllerUid } from "../../../../controllers/indexes.ts";
import { PodWriter } from "../../../../controllers/pod-writer.ts";
import { stopRequestAnnotation } from "../../contract/busy/annotations.ts";
import { hasPassedTurn } from "../../contract/busy/stop-request.ts";

export function orphanedRequestsController(context: ControllerContext): Controller {
  const pods = context.informers.for(podResource);
  const sets = context.informers.for(daemonSetResource);
  const podsByController = pods.cache.indexBy(indexByControllerUid);
  const writer = new PodWriter(context, new EventRecorder(context, "rollout-controller"));
  return defineController(context, {
    name: "orphaned-stop-requests",
    concurrency: 1,
    watches: [
      watch(pods, ({ key, object }) => (hasPassedTurn(object) ? [key] : [])),
      watch(sets, ({ type, object: { metadata } }) =>
        type === "deleted" || metadata.deletionTimestamp !== undefined
          ? podsByController
              .get(metadata.uid ?? "")
              .filter(hasPassedTurn)
              .map(objectKey)
          : [],
      ),
    ],
    async reconcile(key, signal) {
      const pod = pods.cache.get(key);
      if (pod === undefined || !hasPassedTurn(pod)) return done;
      const owner = controllerOf(pod);
      const set = owner && sets.cache.get(`${pod.metadata.namespace}/${owner.name}`);
      if (set === undefined || set.metadata.uid !== owner?.uid || set.metadata.deletionTimestamp !== undefined)
        await writer.annotate([{ pod, annotations: { [stopRequestAnnotation]: null } }], signal);
      return done;
    },
  });
}
