/** Explains why a pod is not ready. Pure. */

import type { Event } from "#api/kinds/event.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import type { ContainerStatus } from "#api/kinds/pod-status.ts";
import { findCondition, isConditionTrue } from "#api/meta/condition.ts";
import { changedValuesAnnotation } from "#api/rules/changed-values.ts";
import { describeLastExit, firstLine, publicStateMessage } from "#api/rules/pod-output.ts";
import { withChangedValues } from "./failure-text.ts";
import { isNoticePod } from "./notice-pod.ts";

export interface UnreadyCause {
  readonly words: string;
  /** The container whose log may explain the cause. */
  readonly container?: string | undefined;
  /** True if something has gone wrong. Otherwise the pod may only need more time. */
  readonly isFailure: boolean;
}

/**
 * Explains a pod that is not Ready; undefined while its board prepares it without an error. With `events`, the text
 * quotes the output of a failed probe, so it must then be shown only to a user who may read those events.
 */
export function explainUnreadyPod(pod: Pod, events: readonly Event[] = []): UnreadyCause | undefined {
  const { conditions, message, initContainerStatuses = [], containerStatuses = [] } = pod.status;
  if (isPodFinished(pod)) return { words: firstLine(message ?? "its pod has failed"), isFailure: true };
  if (pod.spec.nodeName === undefined && !isNoticePod(pod)) {
    const refusal = findCondition(conditions, "PodScheduled")?.message;
    return { words: refusal ?? "no board has taken its pod yet", isFailure: refusal !== undefined };
  }
  const init = initContainerStatuses.find(({ ready }) => !ready);
  // Containers start in order, so a running container may be waiting for the image of a later one.
  const next =
    init ?? containerStatuses.find(({ state }) => state.waiting) ?? containerStatuses.find(({ ready }) => !ready);
  if (next !== undefined) {
    const cause = explainContainer(pod, next, next === init, events);
    const changedValues = pod.metadata.annotations?.[changedValuesAnnotation];
    return cause && { ...cause, words: withChangedValues(cause.words, changedValues) };
  }
  return containerStatuses.length === 0 ? undefined : { words: explainReadyContainers(pod), isFailure: false };
}

function explainContainer(
  pod: Pod,
  status: ContainerStatus,
  isInit: boolean,
  events: readonly Event[],
): UnreadyCause | undefined {
  const { name, state, restartCount } = status;
  const subject = `the ${isInit ? "init container" : "container"} ${name}`;
  if (state.waiting !== undefined && state.waiting.reason !== "CrashLoopBackOff") {
    const message = publicStateMessage(state);
    // Every first start with a new claim passes this state, which Kubernetes words as a failed mount.
    const claim = state.waiting.unboundClaim;
    const words = claim === undefined ? message : `it waits for the volume of the claim ${claim}`;
    return words === undefined ? undefined : { words, container: restartCount > 0 ? name : undefined, isFailure: true };
  }
  const exit = describeLastExit(status);
  const probe = findProbeFailure(pod, status, events);
  const details = probe === undefined ? "" : `: ${probe}`;
  if (state.running === undefined)
    return { words: `${subject} ${exit ?? "has crashed"}${details}`, container: name, isFailure: true };
  const isSidecar = pod.spec.initContainers?.some((each) => each.name === name && each.restartPolicy === "Always");
  const start = exit === undefined && probe === undefined ? "is still starting" : "is not ready yet";
  const wait = isInit && !isSidecar ? "has not finished" : start;
  const before = exit === undefined ? "" : ` (its last run ${exit})`;
  return { words: `${subject} ${wait}${before}${details}`, container: name, isFailure: false };
}

/** Returns the message of the container's latest failed probe. Only probes that kill can explain a stopped container. */
function findProbeFailure({ metadata }: Pod, { name, state }: ContainerStatus, events: readonly Event[]) {
  const failures = events.filter(
    ({ reason, involvedObject: { uid, fieldPath = "" }, message = "" }) =>
      reason === "Unhealthy" &&
      uid === metadata.uid &&
      fieldPath.endsWith(`{${name}}`) &&
      (state.running !== undefined || !message.startsWith("Readiness")),
  );
  const latest = failures.toSorted((one, other) => (one.lastTimestamp ?? "").localeCompare(other.lastTimestamp ?? ""));
  return latest.at(-1)?.message?.trim();
}

/** Explains a pod that is not Ready although all its containers are. */
function explainReadyContainers({ spec, status: { conditions } }: Pod): string {
  const gate = spec.readinessGates?.find(({ conditionType }) => !isConditionTrue(conditions, conditionType));
  if (gate === undefined) return "its board has not confirmed that it is ready";
  const message = findCondition(conditions, gate.conditionType)?.message;
  return `its readiness gate ${gate.conditionType} is not met${message ? `: ${firstLine(message)}` : ""}`;
}
