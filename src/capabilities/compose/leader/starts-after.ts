/** Delays scheduling a pod until other pods reach a given state, like `depends_on` in a Compose file. */

import { nodeResource } from "#api/kinds/node.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { stoppedByOrder } from "#api/kinds/pod-disruption.ts";
import { isTerminating } from "#api/kinds/pod-state.ts";
import { findCondition, isConditionTrue } from "#api/meta/condition.ts";
import { hasStopOrder } from "#api/rules/container-order.ts";
import { boardOfPod } from "#api/rules/daemon-set/board-of-pod.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { watch } from "#client/define-controller.ts";
import { objectKey } from "#client/object-cache.ts";
import { toOneLine } from "#lib/one-line.ts";
import { runsPreviousRelease } from "#previous-release/contract/runs-previous-release.ts";
import { isPending } from "#scheduler/scheduler.ts";
import type { SchedulerPlugin } from "#scheduler/scheduler-plugin.ts";
import { isFailing } from "#telemetry/topics/pod-trouble.ts";
import {
  appNameLabel,
  readStartDependencies,
  type StartDependency,
  startsAfterAnnotation,
} from "../contract/annotations.ts";
import {
  dependencyStates,
  describeState,
  healthyCondition,
  lifecycleAnnotation,
  readAwaitedSiblings,
} from "../contract/lifecycle.ts";

/** `mayWait` chooses the pods that the watches wake. */
export function startsAfterPlugin({ informers }: ControllerContext, mayWait = isPending): SchedulerPlugin {
  const pods = informers.for(podResource);
  const podsByApp = pods.cache.indexBy(appKeys);
  const waitingByApp = pods.cache.indexBy((pod) => (mayWait(pod) ? dependencyKeys(pod) : []));
  const dependentPodKeys = (pod: Pod) => appKeys(pod).flatMap((app) => waitingByApp.get(app).map(objectKey));
  const nodes = informers.for(nodeResource).cache;
  function boardWaits(pod: Pod): boolean {
    const node = nodes.get(boardOfPod(pod) ?? "");
    return node === undefined || !runsPreviousRelease(node);
  }
  return {
    whyWaits: (pod) => describeUnmetDependency(pod, (app) => podsByApp.get(app), boardWaits(pod)),
    watches: [
      watch(pods, ({ type, object }) =>
        type === "deleted" || object.spec.nodeName !== undefined ? dependentPodKeys(object) : [],
      ),
    ],
  };
}

/** With `boardWaits`, leaves out the services for which the pod's board waits itself. */
function listDependencies(pod: Pod, boardWaits: boolean): readonly StartDependency[] {
  const all = readStartDependencies(pod.metadata);
  const siblings = boardWaits && all.length > 0 ? readAwaitedSiblings(pod) : [];
  return all.filter(({ app }) => !siblings.some((sibling) => sibling.app === app));
}

/** `<namespace>/<name>` of the applications that the pod waits for. */
function dependencyKeys(pod: Pod): readonly string[] {
  return readStartDependencies(pod.metadata).map(({ app }) => `${pod.metadata.namespace}/${app}`);
}

/** `<namespace>/<name>` of the pod's own application. */
function appKeys({ metadata }: Pod): readonly string[] {
  const name = metadata.labels?.[appNameLabel];
  return name === undefined ? [] : [`${metadata.namespace}/${name}`];
}

/** Returns a message about the first unmet dependency, or undefined if all are met. */
export function describeUnmetDependency(
  pod: Pod,
  podsOfApp: (key: string) => readonly Pod[],
  boardWaits = true,
): string | undefined {
  for (const dependency of listDependencies(pod, boardWaits)) {
    const { name, state, app } = dependency;
    if (!dependencyStates.some((known) => known === state))
      return `${startsAfterAnnotation} has the state ${toOneLine(state, 40)}: write started, healthy or completed.`;
    const pods = podsOfApp(`${pod.metadata.namespace}/${app}`).filter((other) => !isTerminating(other));
    const latest = listLatestPods(pods);
    // Only the newest pod counts as completed, because an older one may have run another version.
    if ((state === "completed" ? latest : pods).some((other) => hasState(other, dependency))) continue;
    const failed = latest.find((other) => hasFailed(other, dependency));
    const isStopped = latest.some(hasStopOrder);
    if ((failed !== undefined || isStopped) && lifecycleAnnotation.read(pod).value?.optional?.includes(name)) continue;
    const waiting = `waiting until ${describeState(toOneLine(name, 127), state)} (${startsAfterAnnotation}).`;
    if (isStopped) return `${waiting} It is stopped: start it with \`bramble compose start\`.`;
    if (failed === undefined) return waiting;
    return `${waiting} Its pod ${failed.metadata.name} has failed: read its log, remove the cause, and apply the file again.`;
  }
  return undefined;
}

function listLatestPods(pods: readonly Pod[]): readonly Pod[] {
  const creationTime = (pod: Pod) => pod.metadata.creationTimestamp ?? "";
  return pods.filter((one) => pods.every((other) => creationTime(other) <= creationTime(one)));
}

type AwaitedState = Pick<StartDependency, "state" | "container">;

function hasState(pod: Pod, { state, container }: AwaitedState): boolean {
  // A stopped pod stays Ready, so that nothing takes it for broken.
  if (state !== "completed" && isStoppedByOrder(pod)) return false;
  if (state === "healthy") return isConditionTrue(pod.status.conditions, "Ready");
  if (state === "started") return pod.status.phase !== "Pending";
  if (container === undefined) return pod.status.phase === "Succeeded";
  return listExitCodes(pod, container).includes(0);
}

function isStoppedByOrder(pod: Pod): boolean {
  return (
    hasStopOrder(pod) ||
    (pod.status.containerStatuses ?? []).some(({ state }) => state.terminated?.reason === stoppedByOrder)
  );
}

function hasFailed(pod: Pod, { state, container }: AwaitedState): boolean {
  if (isStoppedByOrder(pod)) return false;
  if (isFailing(pod) || listExitCodes(pod, container).some((code) => code !== 0)) return true;
  return state === "healthy" && findCondition(pod.status.conditions, healthyCondition)?.status === "False";
}

/** Lists the exit codes of the pod's ended containers, or only that of `container`. */
function listExitCodes({ status }: Pod, container: string | undefined): readonly number[] {
  const statuses = (status.containerStatuses ?? []).filter(({ name }) => name === (container ?? name));
  return statuses.flatMap(({ state }) => state.terminated?.exitCode ?? []);
}
