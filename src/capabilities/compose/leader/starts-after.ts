/** Delays scheduling a pod until other pods reach a given state, like `depends_on` in a Compose file. */

import { type Pod, podResource } from "../../../api/kinds/pod.ts";
import { isTerminating } from "../../../api/kinds/pod-state.ts";
import { isConditionTrue } from "../../../api/meta/condition.ts";
import type { ControllerContext } from "../../../client/controller-context.ts";
import { watch } from "../../../client/define-controller.ts";
import { objectKey } from "../../../client/object-cache.ts";
import { toOneLine } from "../../../lib/one-line.ts";
import { isPending } from "../../../scheduler/scheduler.ts";
import type { SchedulerPlugin } from "../../../scheduler/scheduler-plugin.ts";
import { annotationItems, appNameLabel, startsAfterAnnotation } from "../contract/annotations.ts";

export function startsAfterPlugin({ informers }: ControllerContext): SchedulerPlugin {
  const pods = informers.for(podResource);
  const podsByApp = pods.cache.indexBy(appKeys);
  const waitingByApp = pods.cache.indexBy((pod) => (isPending(pod) ? dependencyKeys(pod) : []));
  const dependentPodKeys = (pod: Pod) => appKeys(pod).flatMap((app) => waitingByApp.get(app).map(objectKey));
  return {
    whyWaits: (pod) => describeUnmetDependency(pod, (app) => podsByApp.get(app)),
    watches: [
      watch(pods, ({ type, object }) =>
        type === "deleted" || object.spec.nodeName !== undefined ? dependentPodKeys(object) : [],
      ),
    ],
  };
}

function parseDependencies({ metadata }: Pod) {
  return annotationItems(metadata, startsAfterAnnotation).map((item) => {
    const [name = "", state = "started"] = item.split("=");
    return { name, state, key: `${metadata.namespace}/${name}` };
  });
}

/** `<namespace>/<name>` of the applications that the pod waits for. */
function dependencyKeys(pod: Pod): readonly string[] {
  return parseDependencies(pod).map(({ key }) => key);
}

/** `<namespace>/<name>` of the pod's own application. */
function appKeys({ metadata }: Pod): readonly string[] {
  const name = metadata.labels?.[appNameLabel];
  return name === undefined ? [] : [`${metadata.namespace}/${name}`];
}

/** Returns a message about the first unmet dependency, or undefined if all are met. */
export function describeUnmetDependency(pod: Pod, podsOfApp: (key: string) => readonly Pod[]): string | undefined {
  for (const { name, state, key } of parseDependencies(pod)) {
    const pods = podsOfApp(key).filter((other) => !isTerminating(other));
    const creationTime = (other: Pod) => other.metadata.creationTimestamp ?? "";
    // Only the newest pod counts as completed, because an older one may have run another version.
    const isLatest = (one: Pod) => pods.every((other) => creationTime(other) <= creationTime(one));
    const hasState = (other: Pod) => {
      const { phase, conditions } = other.status;
      if (state === "healthy") return isConditionTrue(conditions, "Ready");
      if (state === "completed") return phase === "Succeeded" && isLatest(other);
      return phase !== "Pending";
    };
    if (!["started", "healthy", "completed"].includes(state))
      return `${startsAfterAnnotation} has the state ${toOneLine(state, 40)}: write started, healthy or completed.`;
    if (!pods.some(hasState))
      return `waiting until ${toOneLine(name, 63)} ${state === "healthy" ? "is" : "has"} ${state} (${startsAfterAnnotation}).`;
  }
  return undefined;
}
