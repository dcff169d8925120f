/** Reports a pod's status when it has changed. */

import type { Pod } from "#api/kinds/pod.ts";
import { boardRestarted, containersKeptCondition, endedByBoard } from "#api/kinds/pod-disruption.ts";
import { isPodFinished, isTerminating } from "#api/kinds/pod-state.ts";
import { type PodCondition, type PodStatus, resizeConditions } from "#api/kinds/pod-status.ts";
import { epochMs } from "#lib/dates.ts";
import { sameJson } from "#lib/same-json.ts";
import type { AgentContext } from "../agent-context.ts";
import type { ContainerFacts } from "./container-status.ts";
import type { Eviction } from "./eviction.ts";
import type { ObservedPod } from "./observed-pod.ts";
import type { AddedCondition } from "./pod-hooks.ts";
import { podStatus } from "./status.ts";

interface Found extends Omit<ContainerFacts, "bootId" | "nowMs"> {
  readonly eviction?: Eviction | undefined;
  /** A container is about to be stopped, so the status will change soon. */
  readonly isStopping: boolean;
}

export class PodReporter {
  readonly #context: AgentContext;
  /** In monotonic time. */
  readonly #firstSeenMs: number;
  /** The value of `#clockOffsetMs` when this reporter chose the pod's `startTime`, if it did. */
  #startOffsetMs: number | undefined;
  #last: PodStatus | undefined;
  /** Whether the pod is deleted, and the end of its containers is reported. Their removal would make it Pending again. */
  #hasReportedEnd = false;

  constructor(context: AgentContext) {
    this.#context = context;
    this.#firstSeenMs = context.clock.monotonicMs();
  }

  /** Discards the last reported status, because it is no longer valid. */
  forget(): void {
    this.#last = undefined;
    this.#hasReportedEnd = false;
  }

  /** Reports the last status once more. */
  reportAgain(pod: Pod): void {
    const { namespace = "default", name, uid = "" } = pod.metadata;
    this.#context.report({ type: "podStatus", namespace, name, uid, status: this.#last ?? pod.status });
  }

  /** When the pod came to this board: the `startTime` in its status, moved along if the clock has been set since. */
  startMs(pod: Pod): number {
    const startMs = Date.parse(this.#last?.startTime ?? pod.status.startTime ?? "");
    return Number.isNaN(startMs) ? this.#firstSeenMs + this.#clockOffsetMs : startMs + this.#clockStepMs;
  }

  /** The date minus the monotonic time. It changes when the clock is set. */
  get #clockOffsetMs(): number {
    const { clock } = this.#context;
    return epochMs(clock.now()) - clock.monotonicMs();
  }

  /** Rounded to seconds, so that the plan and the status get the same value. */
  get #clockStepMs(): number {
    if (this.#startOffsetMs === undefined) return 0;
    return Math.round((this.#clockOffsetMs - this.#startOffsetMs) / 1000) * 1000;
  }

  /** Computes the status, and reports it if it changed. Returns the same object while the status is unchanged. */
  report(pod: Pod, { isStopping, ...found }: Found): PodStatus {
    const before = this.#last ?? pod.status;
    if (isFinishedWithoutContainers(before, found.observed)) return before;
    const { containers } = found.observed;
    const hasEnded = isTerminating(pod) && containers.every(({ state }) => state !== "running");
    const isCleanUp = hasEnded && this.#hasReportedEnd;
    this.#hasReportedEnd = isCleanUp || (hasEnded && containers.length > 0);
    const { board, clock, report, hooks } = this.#context;
    const added = hooks.flatMap(({ conditions }) => conditions ?? []);
    const { hostAddress, bootId } = board();
    const { sandboxes } = found.observed;
    const live = sandboxes.find(({ state }) => state === "running");
    const nowMs = epochMs(clock.now());
    const sandboxStartsMs = sandboxes.map(({ startedAgoMs = 0 }) => nowMs - startedAgoMs);
    if (before.startTime === undefined) this.#startOffsetMs = this.#clockOffsetMs;
    const facts = {
      ...found,
      hostAddress,
      bootId,
      addedConditions: added.flatMap((condition) => condition.of(pod) ?? []),
      passingTypes: added.filter(({ isLasting }) => !isLasting).map(({ type }) => type),
      podAddress: pod.spec.hostNetwork === true ? hostAddress : live?.address,
      firstSeenMs: Math.min(this.#firstSeenMs + this.#clockOffsetMs, ...sandboxStartsMs),
      clockStepMs: this.#clockStepMs,
      nowMs,
    };
    const previous = withForeignConditions(before, pod.status, added);
    const statusOf = (generation: number | undefined) => podStatus(pod, { ...facts, generation }, previous);
    // A deletion or a new image raises the generation. To save a write, it is reported with the next status change.
    if ((isTerminating(pod) || isStopping) && sameJson(statusOf(before.observedGeneration), before)) return before;
    const status = statusOf(pod.metadata.generation);
    if (sameJson(status, before)) return before;
    this.#last = status;
    this.#recordBackOffs(pod, status, before);
    for (const each of hooks) each.statusChanged?.(pod, status, before);
    const { reason, message = "" } = status;
    if (reason === "DeadlineExceeded" && before.reason !== reason)
      this.#context.events.record(pod, "Normal", reason, message);
    const { namespace = "default", name, uid = "" } = pod.metadata;
    if (!isCleanUp) report({ type: "podStatus", namespace, name, uid, status });
    return status;
  }

  /** Records an event each time that a container enters CrashLoopBackOff. */
  #recordBackOffs(pod: Pod, status: PodStatus, before: PodStatus): void {
    for (const { name, state, restartCount } of allContainerStatuses(status)) {
      if (state.waiting?.reason !== "CrashLoopBackOff") continue;
      const earlier = allContainerStatuses(before).find((one) => one.name === name);
      if (earlier?.state.waiting?.reason === "CrashLoopBackOff" && earlier.restartCount === restartCount) continue;
      this.#context.events.record(pod, "Warning", "BackOff", "Back-off restarting failed container", name);
    }
  }
}

/** Whether the pod is finished and has no containers on the board, so that there is nothing new to report. */
function isFinishedWithoutContainers(status: PodStatus, { containers }: ObservedPod): boolean {
  return isPodFinished({ status }) && containers.length === 0;
}

function allContainerStatuses({ initContainerStatuses = [], containerStatuses = [] }: PodStatus) {
  return [...initContainerStatuses, ...containerStatuses];
}

const ownTypes = new Set([
  ...resizeConditions,
  containersKeptCondition,
  "PodReadyToStartContainers",
  "Initialized",
  "ContainersReady",
  "Ready",
]);
const ownReasons: ReadonlySet<string | undefined> = new Set([boardRestarted, endedByBoard]);

/** Keeps conditions that others have set (PodScheduled, readiness gates). */
function withForeignConditions(own: PodStatus, recorded: PodStatus, added: readonly AddedCondition[]): PodStatus {
  const isOwn = ({ type, reason }: PodCondition) =>
    ownTypes.has(type) || ownReasons.has(reason) || added.some((condition) => condition.type === type);
  const kept = (own.conditions ?? []).filter(isOwn);
  const foreign = (recorded.conditions ?? []).filter((condition) => !isOwn(condition));
  const scheduled = foreign.some(({ type }) => type === "PodScheduled")
    ? []
    : (own.conditions ?? []).filter(({ type }) => type === "PodScheduled");
  return { ...own, conditions: [...scheduled, ...foreign, ...kept] };
}
