/** Copies the lifecycle annotation and the container order of a Compose service's workload to its pods. In the template, a change would be a rollout. */

import { replicaSetResource } from "#api/kinds/apps/replica-set.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodFinished, isTerminating } from "#api/kinds/pod-state.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { containerOrderAnnotation, hasStopOrder } from "#api/rules/container-order.ts";
import { readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import { templateHash, versionOfPod } from "#api/rules/daemon-set/template-hash.ts";
import { templateVersion } from "#api/rules/deployment/template-text.ts";
import {
  pausedAnnotation,
  readBooleanAnnotation,
  rolloutPolicyName,
} from "#capabilities/rollouts/contract/annotations.ts";
import { projectVersionOf } from "#capabilities/rollouts/contract/projects/board-copies.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { objectKey } from "#client/object-cache.ts";
import { lifecycleAnnotation } from "../contract/lifecycle.ts";
import type { ComposeServices } from "./image-volumes/compose-services.ts";
import { toComposeService, type Workload } from "./image-volumes/plan.ts";
import { restartsInTurn } from "./restarts.ts";
import { startsAfterPlugin } from "./starts-after.ts";

const { key: lifecycleKey } = lifecycleAnnotation;

const { key: orderKey } = containerOrderAnnotation;

/** Returns the annotations that the pod must get. `null` removes one. */
function findChanges(pod: Pod, services: ComposeServices): Record<string, string | null> {
  const wanted = services.find(pod)?.workload.metadata.annotations;
  if (wanted?.[lifecycleKey] === undefined) return {};
  // A pod of a Project has the lifecycle of its board's revision.
  const keys = projectVersionOf(pod) === undefined ? [lifecycleKey, orderKey] : [orderKey];
  const changed = keys.filter((key) => wanted[key] !== pod.metadata.annotations?.[key]);
  return Object.fromEntries(changed.map((key) => [key, wanted[key] ?? null]));
}

/** Annotates a new pod before it is created, so that its board never starts it without the annotation. */
export function withLifecycle(pod: Pod, services: ComposeServices): Pod {
  const added = Object.entries(findChanges(pod, services)).flatMap(([key, text]) =>
    text === null ? [] : [[key, text]],
  );
  if (added.length === 0) return pod;
  const annotations = { ...pod.metadata.annotations, ...Object.fromEntries(added) };
  return { ...pod, metadata: { ...pod.metadata, annotations } };
}

export function lifecycleController(context: ControllerContext, services: ComposeServices): Controller {
  const pods = context.informers.for(podResource);
  const sets = context.informers.for(replicaSetResource).cache;
  // A stopped pod is bound already, so the scheduler cannot hold back its start for `depends_on`.
  const dependencies = startsAfterPlugin(context, hasStopOrder);

  /** Whether the stopped pod is about to be replaced. Pins, stages and a pause keep earlier versions running on purpose. */
  function awaitsReplacement(workload: Workload, pod: Pod): boolean {
    if (!hasStopOrder(pod) || containerOrderAnnotation.read(workload).value?.followsApply !== true) return false;
    if (rolloutPolicyName(workload) !== undefined || readBooleanAnnotation(workload, pausedAnnotation)) return false;
    // Among several boards, a Project's stages may keep the earlier version for long.
    const service = projectVersionOf(pod) === undefined ? undefined : services.find(pod)?.service;
    if (service !== undefined && services.podsOf(service).length > 1) return false;
    if (workload.kind === "DaemonSet")
      return !readBoardPins(workload).has(pod.spec.nodeName ?? "") && versionOfPod(pod) !== templateHash(workload);
    const set = sets.get(`${pod.metadata.namespace}/${controllerOf(pod)?.name}`);
    if (workload.kind !== "Deployment" || workload.spec.paused || set === undefined) return false;
    return templateVersion(set.spec.template) !== templateVersion(workload.spec.template);
  }

  function findDueChanges(pod: Pod): Record<string, string | null> {
    const workload = services.find(pod)?.workload;
    if (workload === undefined || isPodFinished(pod) || isTerminating(pod)) return {};
    const annotations = findChanges(pod, services);
    if (restartsInTurn(workload, pod) || awaitsReplacement(workload, pod)) delete annotations[orderKey];
    return annotations;
  }
  const isOutdated = (pod: Pod) => Object.keys(findDueChanges(pod)).length > 0;

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const pod = pods.cache.get(key);
    if (pod === undefined) return done;
    const annotations = findDueChanges(pod);
    if (hasStopOrder(pod) && dependencies.whyWaits?.(pod) !== undefined) delete annotations[orderKey];
    if (Object.keys(annotations).length === 0) return done;
    const metadata = { uid: pod.metadata.uid, annotations };
    const written = await context.client.mergePatch(podResource, pod.metadata, { metadata }, signal);
    await pods.whenCaughtUp(written.metadata.resourceVersion, signal);
    return done;
  }

  return defineController(context, {
    name: "compose-lifecycle",
    watches: [
      ...(dependencies.watches ?? []),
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
