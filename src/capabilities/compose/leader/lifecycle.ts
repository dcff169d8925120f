/** Copies the lifecycle annotation of a Compose service's workload to its pods. In the template, a change would be a rollout. */

import { type Pod, podResource } from "../../../api/kinds/pod.ts";
import { isPodFinished, isTerminating } from "../../../api/kinds/pod-state.ts";
import { type Controller, done, type Outcome } from "../../../client/controller.ts";
import type { ControllerContext } from "../../../client/controller-context.ts";
import { defineController, watch } from "../../../client/define-controller.ts";
import { objectKey } from "../../../client/object-cache.ts";
import { lifecycleAnnotation } from "../contract/lifecycle.ts";
import type { ComposeServices } from "./image-volumes/compose-services.ts";
import { toComposeService } from "./image-volumes/plan.ts";

const { key: lifecycleKey } = lifecycleAnnotation;

/** Returns the annotation that the pod must get; undefined if it has it, or if its workload has none. */
function findMissingAnnotation(pod: Pod, services: ComposeServices): Record<string, string> | undefined {
  const text = services.find(pod)?.workload.metadata.annotations?.[lifecycleKey];
  return text === undefined || text === pod.metadata.annotations?.[lifecycleKey] ? undefined : { [lifecycleKey]: text };
}

/** Annotates a new pod before it is created, so that its board never starts it without the annotation. */
export function withLifecycle(pod: Pod, services: ComposeServices): Pod {
  const missing = findMissingAnnotation(pod, services);
  if (missing === undefined) return pod;
  return { ...pod, metadata: { ...pod.metadata, annotations: { ...pod.metadata.annotations, ...missing } } };
}

export function lifecycleController(context: ControllerContext, services: ComposeServices): Controller {
  const pods = context.informers.for(podResource);
  const isOutdated = (pod: Pod) =>
    !isPodFinished(pod) && !isTerminating(pod) && findMissingAnnotation(pod, services) !== undefined;

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const pod = pods.cache.get(key);
    if (pod === undefined || !isOutdated(pod)) return done;
    const metadata = { uid: pod.metadata.uid, annotations: findMissingAnnotation(pod, services) };
    const written = await context.client.mergePatch(podResource, pod.metadata, { metadata }, signal);
    await pods.whenCaughtUp(written.metadata.resourceVersion, signal);
    return done;
  }

  return defineController(context, {
    name: "compose-lifecycle",
    watches: [
      watch(pods, ({ type, key, object }) => (type !== "deleted" && isOutdated(object) ? [key] : [])),
      ...Array.from(services.workloads.values(), (informer) =>
        watch(informer, ({ object }) => {
          const service = toComposeService(object);
          return service === undefined ? [] : services.podsOf(service).filter(isOutdated).map(objectKey);
        }),
      ),
    ],
    reconcile,
  });
}
