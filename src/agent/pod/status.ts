/**
 * Computes a pod's status from the board's view. Pure: equal views give equal statuses, so that only changes are
 * reported.
 */

import type { Container } from "#api/kinds/container.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { withObservedGeneration } from "#api/kinds/pod-conditions.ts";
import { disruptionCondition, endedByBoard } from "#api/kinds/pod-disruption.ts";
import { sidecarsOf } from "#api/kinds/pod-state.ts";
import type { PodCondition, PodPhase, PodStatus } from "#api/kinds/pod-status.ts";
import { findCondition, withCondition } from "#api/meta/condition.ts";
import { formatTime } from "#api/meta/time.ts";
import { isStoppedForValues } from "#api/rules/changed-values.ts";
import { boardRestartConditions } from "./board-restart.ts";
import { withResizeConditions, withResources } from "./container-resizes.ts";
import { type ContainerFacts, containerStatus } from "./container-status.ts";
import type { Eviction } from "./eviction.ts";
import { lostFilesConditions } from "./lost-files.ts";
import { findLatestContainer, type ObservedPod } from "./observed-pod.ts";
import { activeDeadlineMs, hasFailed, hasFinished, initFailed, initProgress } from "./progress.ts";
import { endTimeMs } from "./restart.ts";

export interface PodFacts extends ContainerFacts {
  readonly observed: ObservedPod;
  /** The pod's `metadata.generation` that the status describes; undefined for static pods. */
  readonly generation: number | undefined;
  readonly hostAddress: string | undefined;
  /** The pod's address; on the host network, the board's. */
  readonly podAddress: string | undefined;
  /** When the board first received the pod. */
  readonly firstSeenMs: number;
  /** How far the clock has been set forward since it gave the pod its `startTime`. */
  readonly clockStepMs?: number;
  readonly eviction?: Eviction | undefined;
  /** The conditions that extensions add. */
  readonly addedConditions: readonly PodCondition[];
  /** Conditions of these types are removed from the status unless they are in `addedConditions`. */
  readonly passingTypes: readonly string[];
}

/** The status to report. `previous` provides the transition times of unchanged conditions. */
export function podStatus(pod: Pod, facts: PodFacts, previous: PodStatus): PodStatus {
  const { observed, hostAddress, podAddress } = facts;
  const startTime = previous.startTime ?? formatTime(facts.firstSeenMs);
  const over = hasFinished(pod, observed);
  const cut =
    evictedStatus(pod, facts) ?? (wasEndedByDeadline(pod, facts, startTime, over) ? explainDeadline(pod) : undefined);
  const sandbox = observed.sandboxes.find(({ state }) => state === "running");
  const initDone =
    (over && !initFailed(pod, observed)) ||
    (sandbox !== undefined && initProgress(pod, observed, sandbox, facts.starting).done);
  const seen = { ...facts, isOver: over || cut !== undefined };
  const statusesOf = (role: "init" | "app", containers: readonly Container[], before: Statuses | undefined) => {
    const statuses = containers.map((container) => containerStatus(pod, container, role, seen));
    return withResources(statuses, containers, before, facts.resize);
  };
  const { initContainers } = pod.spec;
  const initContainerStatuses = initContainers && statusesOf("init", initContainers, previous.initContainerStatuses);
  const containerStatuses = statusesOf("app", pod.spec.containers, previous.containerStatuses);
  const ephemeralContainerStatuses = pod.spec.ephemeralContainers?.map((container) =>
    containerStatus(pod, container, "ephemeral", facts),
  );
  const phase = cut !== undefined ? "Failed" : phaseOf(pod, observed, over, initDone);
  const address = podAddress ?? previous.podIP;
  return {
    ...(facts.generation !== undefined && { observedGeneration: facts.generation }),
    ...(previous.qosClass !== undefined && { qosClass: previous.qosClass }),
    phase,
    ...(cut ?? (over && reasonAndMessage(previous))),
    conditions: conditionsOf(pod, facts, { phase, initDone, containerStatuses, initContainerStatuses }, previous),
    ...(hostAddress !== undefined && { hostIP: hostAddress, hostIPs: [{ ip: hostAddress }] }),
    ...(address !== undefined && { podIP: address, podIPs: [{ ip: address }] }),
    startTime,
    ...(initContainerStatuses !== undefined && { initContainerStatuses }),
    containerStatuses,
    ...(ephemeralContainerStatuses !== undefined && { ephemeralContainerStatuses }),
  };
}

function explainDeadline(pod: Pod): Pick<PodStatus, "reason" | "message"> {
  return isStoppedForValues(pod)
    ? { reason: "ValuesChanged", message: "The pod was stopped, because its values have changed" }
    : { reason: "DeadlineExceeded", message: "Pod was active on the node longer than the specified deadline" };
}

/** Returns the reason and message of an evicted pod; undefined while one of its containers still runs. */
function evictedStatus(pod: Pod, { eviction, observed }: PodFacts): Pick<PodStatus, "reason" | "message"> | undefined {
  if (eviction === undefined || isFinished(pod.status.phase)) return undefined;
  if (observed.containers.some(({ state }) => state === "running")) return undefined;
  return { reason: "Evicted", message: eviction.message };
}

/** Whether the pod's deadline has passed and all its containers have ended because of that, with any exit code. */
function wasEndedByDeadline(pod: Pod, facts: PodFacts, startTime: string, over: boolean): boolean {
  const { observed, nowMs, clockStepMs = 0 } = facts;
  const untilMs = activeDeadlineMs(pod, Date.parse(startTime) + clockStepMs);
  if (untilMs === undefined || nowMs < untilMs || isFinished(pod.status.phase)) return false;
  const { containers } = observed;
  if (containers.some(({ state }) => state === "running")) return false;
  return !over || containers.some((container) => endTimeMs(container, nowMs) >= untilMs);
}

function isFinished(phase: PodPhase | undefined): phase is "Succeeded" | "Failed" {
  return phase === "Succeeded" || phase === "Failed";
}

/** Copies the reason and message from a status: those of a failed pod are set once and never change. */
function reasonAndMessage({ reason, message }: PodStatus): Pick<PodStatus, "reason" | "message"> {
  return { ...(reason !== undefined && { reason }), ...(message !== undefined && { message }) };
}

type Statuses = NonNullable<PodStatus["containerStatuses"]>;

function phaseOf(pod: Pod, observed: ObservedPod, over: boolean, initDone: boolean): PodPhase {
  const recorded = pod.status.phase;
  if (isFinished(recorded)) return recorded;
  if (over) return hasFailed(pod, observed) ? "Failed" : "Succeeded";
  const allBegun = pod.spec.containers.every(({ name }) => findLatestContainer(observed, "app", name) !== undefined);
  return initDone && allBegun ? "Running" : "Pending";
}

interface Findings {
  readonly phase: PodPhase;
  readonly initDone: boolean;
  readonly containerStatuses: Statuses;
  readonly initContainerStatuses: Statuses | undefined;
}

function conditionsOf(pod: Pod, facts: PodFacts, findings: Findings, previous: PodStatus): PodCondition[] {
  const now = formatTime(facts.nowMs);
  const { generation } = facts;
  const scheduled = withObservedGeneration(generation, { type: "PodScheduled", status: "True" });
  let conditions = previous.conditions ?? [];
  if (findCondition(conditions, "PodScheduled") === undefined) conditions = withCondition(conditions, scheduled, now);

  const sidecars = sidecarsOf(pod).map(({ name }) => name);
  const incomplete = (findings.initContainerStatuses ?? []).filter(({ name, started, ready }) =>
    sidecars.includes(name) ? started !== true : !ready,
  );
  const isInitialized = findings.initDone || incomplete.length === 0;
  const initialized = buildCondition("Initialized", isInitialized, "ContainersNotInitialized", () =>
    describeContainersWithStatus("incomplete", incomplete),
  );
  const waitedFor = [
    ...(findings.initContainerStatuses ?? []).filter(({ name }) => sidecars.includes(name)),
    ...findings.containerStatuses.filter(({ name }) => facts.ended?.get(name)?.isDone !== true),
  ];
  const allReady = findings.phase === "Running" && waitedFor.every(({ ready }) => ready);
  const why =
    findings.phase === "Succeeded" ? "PodCompleted" : findings.phase === "Failed" ? "PodFailed" : "ContainersNotReady";
  const message = () =>
    describeContainersWithStatus(
      "unready",
      waitedFor.filter(({ ready }) => !ready),
    );
  const hasSandbox = facts.observed.sandboxes.some(({ state }) => state === "running");
  const gatesOpen = (pod.spec.readinessGates ?? []).every(
    ({ conditionType }) => findCondition(pod.status.conditions, conditionType)?.status === "True",
  );
  const { eviction, addedConditions, passingTypes } = facts;
  const isAdded = (type: string) => addedConditions.some((added) => added.type === type);
  conditions = conditions.filter(({ type }) => !passingTypes.includes(type) || isAdded(type));
  for (const next of [
    ...addedConditions,
    ...(eviction === undefined ? [] : [disruptionCondition(endedByBoard, eviction.message)]),
    ...lostFilesConditions(facts.observed),
    ...boardRestartConditions(pod, facts.observed, findings.phase, facts.bootId),
    { type: "PodReadyToStartContainers", status: hasSandbox ? "True" : "False" } as const,
    initialized,
    buildCondition("ContainersReady", allReady, why, message),
    buildCondition("Ready", allReady && gatesOpen, allReady ? "ReadinessGatesNotReady" : why, message),
  ]) {
    conditions = withCondition(conditions, withObservedGeneration(generation, next), now);
  }
  return withResizeConditions(conditions, facts, now);
}

function buildCondition(type: string, holds: boolean, reason: string, message: () => string): PodCondition {
  return holds ? { type, status: "True" } : { type, status: "False", reason, message: message() };
}

function describeContainersWithStatus(word: string, statuses: Statuses): string {
  return `containers with ${word} status: [${statuses.map(({ name }) => name).join(" ")}]`;
}
