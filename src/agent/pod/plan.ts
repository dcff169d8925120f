/**
 * Decides the next step for a pod by comparing its specification with the state in the engine. The same view always
 * gives the same step, whatever happened before, and a repeated step does no harm.
 */

import type { Container, EphemeralContainer } from "#api/kinds/container.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isSidecar } from "#api/kinds/pod-state.ts";
import { isStoppedForValues } from "#api/rules/changed-values.ts";
import { engineIdOf } from "../ports/runtime.ts";
import { boardRestartsAfter } from "./board-restart.ts";
import type { Problem } from "./container-status.ts";
import type { Eviction } from "./eviction.ts";
import type { ContainerRole, ObservedPod, PodContainer } from "./observed-pod.ts";
import { findLatestContainer } from "./observed-pod.ts";
import { hasFinished, initProgress } from "./progress.ts";
import { nextBackoffLevel, restartAtMs, restartPolicyOf, shouldRestart } from "./restart.ts";

export interface PodView {
  /** Undefined if the pod is no longer in the slice. */
  readonly pod: Pod | undefined;
  readonly observed: ObservedPod;
  readonly memory: PodMemory;
  readonly nowMs: number;
  /** The board's current boot id. */
  readonly bootId: string;
  /** The wall time after which the pod must not run. */
  readonly deadlineMs: number | undefined;
  /** Undefined unless the board has decided to end the pod for good. */
  readonly eviction?: Eviction | undefined;
}

/** Facts that are not in the engine. After a restart of the agent they are all determined again. */
export interface PodMemory {
  /** The pod's directory and volumes exist. Their files can be updated at any time. */
  readonly filesReady: boolean;
  /** Containers whose liveness or startup probe has failed. */
  readonly unhealthy: ReadonlySet<string>;
  /** Containers whose startup probe has not succeeded yet. */
  readonly starting: ReadonlySet<string>;
  /** The sandbox that has the pod's address. */
  readonly attachedSandbox: string | undefined;
  /** Running containers whose CPU or memory must change, by id; see `ContainerResizes`. */
  readonly resizes: ReadonlyMap<string, "inPlace" | "restart">;
  /** When a failed step may be repeated, by container name; the empty name stands for the pod. */
  readonly retryAtMs: ReadonlyMap<string, number>;
  /** Whether the pod waits for another pod: a terminating one with the same name or data, or one that an extension names. */
  readonly nameTaken: boolean;
  /** Whether another board may already run a replacement. If so, a running pod continues, but none is started. */
  readonly mayBeReplaced: boolean;
  readonly filesGone: boolean;
  /** Whether the pod may still have a link and packet rules. Stays true if somebody else removes its sandbox. */
  readonly needsDetach: boolean;
  readonly verdicts?: ContainerVerdicts;
  /** Whether the pod's app containers start again after their end. They can only do that in the same sandbox. */
  readonly isLasting?: boolean;
}

/** The results of the readiness probes, as sets of container ids. */
export interface ProbeResults {
  /** The probe fails, or has no result yet. */
  readonly unready: ReadonlySet<string>;
  /** The probe has reached its failure threshold. */
  readonly failing: ReadonlySet<string>;
}

/** An extension's decision about a container. */
export type ContainerVerdict =
  | { readonly type: "wait"; readonly problem: Problem }
  /** Starts the container next time without the restart back-off. */
  | { readonly type: "startAtOnce" }
  /** Does not start the container again. If `isDone`, the pod can be Ready without it. */
  | { readonly type: "ended"; readonly isDone: boolean }
  /** Stops the container. `message` is the text of the event. Containers with the same message stop together. */
  | { readonly type: "stop"; readonly message: string; readonly graceSeconds: number; readonly cutsNetwork?: true };

/** The extensions' decisions, by container name. */
export type ContainerVerdicts = ReadonlyMap<string, ContainerVerdict>;

export type PodStep =
  | { readonly type: "prepareFiles" }
  /** With `ended`, it first tries to start that sandbox again. */
  | { readonly type: "createSandbox"; readonly ended?: PodContainer }
  | { readonly type: "attachNetwork"; readonly sandbox: PodContainer }
  | {
      readonly type: "startContainer";
      readonly container: Container;
      readonly role: ContainerRole;
      readonly sandbox: PodContainer;
      readonly attempt: number;
      readonly backoffLevel: number;
      readonly boardRestarts: number;
      /** The id of the container whose PID namespace this container joins. */
      readonly targetId?: string;
      /** Present for a lasting container: its runs so far, the latest one first. */
      readonly runs?: readonly PodContainer[];
    }
  /** Stops the containers in parallel, within one grace period. */
  | {
      readonly type: "stop";
      readonly containers: readonly PodContainer[];
      readonly graceSeconds: number;
      readonly why: StopReason | { readonly message: string };
      /** Disconnects the pod first. A later step connects it again. */
      readonly cutsNetwork?: true;
    }
  | { readonly type: "resize"; readonly target: PodContainer; readonly container: Container }
  | { readonly type: "remove"; readonly containers: readonly PodContainer[] }
  | { readonly type: "removeSandbox"; readonly sandboxes: readonly PodContainer[] }
  | { readonly type: "removeFiles" };

export type StopReason =
  | "deleted"
  | "notStarted"
  | "unhealthy"
  | "imageChanged"
  | "resized"
  | "sandboxLost"
  | "boardStops"
  | "engineStops"
  | "podFinished"
  | "deadlineExceeded"
  | "valuesChanged"
  | "evicted";

export type PodPlan =
  | PodStep
  /** Nothing to do before `untilMs` (wall time) unless something changes. */
  | { readonly type: "wait"; readonly untilMs: number | undefined }
  /** Nothing of the pod is left on the board. */
  | { readonly type: "gone" };

/** The maximum grace period of an eviction. It is short because the board urgently needs the resource. */
const evictionGraceSecondsMax = 5;

const settled: PodPlan = { type: "wait", untilMs: undefined };

export function planPod(view: PodView): PodPlan {
  const { pod, observed, nowMs, deadlineMs } = view;
  if (pod === undefined || pod.metadata.deletionTimestamp !== undefined) return planDeletion(view);
  if (view.eviction !== undefined) return planEviction(view, pod, view.eviction);
  if (hasFinished(pod, observed)) return planFinished(view, pod, "podFinished");
  if (deadlineMs !== undefined && nowMs >= deadlineMs)
    return planFinished(view, pod, isStoppedForValues(pod) ? "valuesChanged" : "deadlineExceeded");
  const plan =
    planLeftovers(view, pod) ?? planRequestedStop(view) ?? planSandbox(view, pod) ?? planContainers(view, pod);
  return plan.type === "wait" ? { ...plan, untilMs: earlierTime(plan.untilMs, deadlineMs) } : plan;
}

function earlierTime(one: number | undefined, other: number | undefined): number | undefined {
  return one === undefined || other === undefined ? (one ?? other) : Math.min(one, other);
}

function planDeletion({ pod, observed, memory }: PodView): PodPlan {
  const running = observed.containers.filter(({ state }) => state === "running");
  if (running.length > 0) {
    const graceSeconds =
      pod === undefined
        ? Math.max(...running.map((container) => container.graceSeconds))
        : (pod.metadata.deletionGracePeriodSeconds ?? pod.spec.terminationGracePeriodSeconds);
    return { type: "stop", containers: running, graceSeconds, why: "deleted" };
  }
  if (observed.sandboxes.length > 0 || memory.needsDetach)
    return { type: "removeSandbox", sandboxes: observed.sandboxes };
  if (observed.containers.length > 0) return { type: "remove", containers: observed.containers };
  return memory.filesGone ? { type: "gone" } : { type: "removeFiles" };
}

/** Keeps the ended containers for their logs and exit codes, and removes everything else. */
function planFinished({ observed, memory }: PodView, pod: Pod, why: StopReason): PodPlan {
  const running = observed.containers.filter(({ state }) => state === "running");
  if (running.length > 0) {
    const graceSeconds = pod.spec.terminationGracePeriodSeconds;
    return { type: "stop", containers: running, graceSeconds, why };
  }
  if (observed.sandboxes.length > 0 || memory.needsDetach)
    return { type: "removeSandbox", sandboxes: observed.sandboxes };
  return settled;
}

/** Plans an eviction. If it must free disk space, it also removes all of the pod's data except that in claims. */
function planEviction(view: PodView, pod: Pod, { freesDisk }: Eviction): PodPlan {
  const { observed, memory } = view;
  const plan = planFinished(view, pod, "evicted");
  if (plan.type === "stop") return { ...plan, graceSeconds: Math.min(plan.graceSeconds, evictionGraceSecondsMax) };
  if (plan.type !== "wait" || !freesDisk) return plan;
  if (observed.containers.length > 0) return { type: "remove", containers: observed.containers };
  return memory.filesGone ? settled : { type: "removeFiles" };
}

/** Removes containers and sandboxes that an interrupted start, a lost sandbox or a newer attempt has left. */
function planLeftovers({ observed, memory }: PodView, pod: Pod): PodPlan | undefined {
  const live = liveSandbox(observed);
  const orphans = observed.containers.filter(
    (container) =>
      container.state === "running" && (container.sandboxId !== live?.id || hasNewerAttempt(container, observed)),
  );
  if (orphans.length > 0) {
    const graceSeconds = pod.spec.terminationGracePeriodSeconds;
    return { type: "stop", containers: orphans, graceSeconds, why: "sandboxLost" };
  }
  const kept = live ?? findSandboxToRestart(observed, memory);
  const stale = observed.sandboxes.filter((sandbox) => sandbox !== kept);
  if (stale.length > 0) return { type: "removeSandbox", sandboxes: stale };
  const useless = observed.containers.filter(
    (container) => container.state === "created" || isObsoleteAttempt(container, observed),
  );
  return useless.length > 0 ? { type: "remove", containers: useless } : undefined;
}

/** Whether the container is older than the last two attempts, which the status needs for `state` and `lastState`. */
function isObsoleteAttempt(container: PodContainer, observed: ObservedPod): boolean {
  const newest = findLatestContainer(observed, container.role, container.name);
  return newest !== undefined && container.attempt < newest.attempt - 1;
}

/** Whether a newer attempt exists. A user may have restarted the old container by hand. */
function hasNewerAttempt(container: PodContainer, observed: ObservedPod): boolean {
  return container !== findLatestContainer(observed, container.role, container.name);
}

/** Finds the running sandbox. Skips one that was restarted by hand, since its containers may not share its namespaces. */
export function liveSandbox(observed: ObservedPod): PodContainer | undefined {
  return observed.sandboxes.find(({ state, finishedAtMs }) => state === "running" && finishedAtMs === undefined);
}

/** Finds the sandbox that the ended containers of a lasting pod have joined. */
function findSandboxToRestart({ sandboxes, containers }: ObservedPod, memory: PodMemory): PodContainer | undefined {
  if (memory.isLasting !== true) return undefined;
  const joined = containers.map(({ sandboxId }) => engineIdOf(sandboxId));
  return sandboxes.find(({ id }) => joined.includes(engineIdOf(id)));
}

/** Plans a stop that an extension has asked for. It comes before any start. */
function planRequestedStop({ observed, memory }: PodView): PodPlan | undefined {
  const requests = observed.containers.flatMap((container) => {
    const verdict = memory.verdicts?.get(container.name);
    return container.state === "running" && verdict?.type === "stop" ? [{ container, verdict }] : [];
  });
  if (requests[0] === undefined) return undefined;
  const { message, ...stop } = requests[0].verdict;
  const containers = requests.filter(({ verdict }) => verdict.message === message).map(({ container }) => container);
  return { ...stop, containers, why: { message } };
}

function planSandbox({ observed, memory, nowMs }: PodView, pod: Pod): PodPlan | undefined {
  const live = liveSandbox(observed);
  if (live !== undefined && memory.filesReady && isAttached(pod, live, memory)) return undefined;
  if (memory.nameTaken || (memory.mayBeReplaced && live === undefined)) return settled;
  const untilMs = memory.retryAtMs.get("");
  if (untilMs !== undefined && untilMs > nowMs) return { type: "wait", untilMs };
  if (!memory.filesReady) return { type: "prepareFiles" };
  if (live !== undefined) return { type: "attachNetwork", sandbox: live };
  const ended = findSandboxToRestart(observed, memory);
  return { type: "createSandbox", ...(ended !== undefined && { ended }) };
}

function isAttached(pod: Pod, sandbox: PodContainer, memory: PodMemory): boolean {
  return pod.spec.hostNetwork === true || memory.attachedSandbox === sandbox.id;
}

function planContainers(view: PodView, pod: Pod): PodPlan {
  const sandbox = liveSandbox(view.observed);
  if (sandbox === undefined) return settled;
  const due: PodPlan[] = [];
  for (const container of pod.spec.ephemeralContainers ?? []) due.push(planEphemeral(view, container, sandbox));
  const progress = initProgress(pod, view.observed, sandbox, view.memory.starting);
  for (const container of pod.spec.initContainers ?? []) {
    if (!isSidecar(container) || !progress.begun.has(container.name)) continue;
    due.push(planContainer(view, pod, container, "init", sandbox));
  }
  if (progress.next !== undefined) due.push(planContainer(view, pod, progress.next, "init", sandbox));
  if (progress.done)
    for (const container of pod.spec.containers) due.push(planContainer(view, pod, container, "app", sandbox));
  return chooseSoonestPlan(due);
}

/** Plans the start of an ephemeral debug container, which runs once, in any phase of the pod. */
function planEphemeral(
  { observed, memory, nowMs }: PodView,
  container: EphemeralContainer,
  sandbox: PodContainer,
): PodPlan {
  if (findLatestContainer(observed, "ephemeral", container.name) !== undefined) return settled;
  const untilMs = memory.retryAtMs.get(container.name);
  if (untilMs !== undefined && untilMs > nowMs) return { type: "wait", untilMs };
  const start = {
    type: "startContainer",
    container,
    role: "ephemeral",
    sandbox,
    attempt: 0,
    backoffLevel: 0,
    boardRestarts: 0,
  } as const;
  const { targetContainerName } = container;
  if (!targetContainerName) return start;
  const target = observed.containers.find(({ name, state }) => name === targetContainerName && state === "running");
  return target === undefined ? settled : { ...start, targetId: target.id };
}

function planContainer(
  view: PodView,
  pod: Pod,
  container: Container,
  role: ContainerRole,
  sandbox: PodContainer,
): PodPlan {
  const { observed, memory, nowMs, bootId } = view;
  const newest = findLatestContainer(observed, role, container.name);
  const verdict = memory.verdicts?.get(container.name);
  if (verdict?.type === "wait" || verdict?.type === "ended") return settled;
  if (newest?.state === "running") {
    const graceSeconds = pod.spec.terminationGracePeriodSeconds;
    if (memory.unhealthy.has(newest.id)) {
      const isStarting = memory.starting.has(newest.id);
      const probe = isStarting ? container.startupProbe : container.livenessProbe;
      const ownSeconds = probe?.terminationGracePeriodSeconds ?? graceSeconds;
      const why = isStarting ? "notStarted" : "unhealthy";
      return { type: "stop", containers: [newest], graceSeconds: ownSeconds, why };
    }
    if (newest.image !== (container.image ?? ""))
      return { type: "stop", containers: [newest], graceSeconds, why: "imageChanged" };
    const resize = memory.resizes.get(newest.id);
    if (resize === undefined) return settled;
    if (resize === "restart") return { type: "stop", containers: [newest], graceSeconds, why: "resized" };
    const untilMs = memory.retryAtMs.get(container.name);
    if (untilMs !== undefined && untilMs > nowMs) return { type: "wait", untilMs };
    return { type: "resize", target: newest, container };
  }
  let untilMs = memory.retryAtMs.get(container.name) ?? nowMs;
  let backoffLevel = 0;
  if (newest !== undefined && newest.sandboxId === sandbox.id) {
    // The back-off starts again with a new image.
    const isSame = newest.image === (container.image ?? "");
    if (isSame && !shouldRestart(restartPolicyOf(pod, container, role), newest)) return settled;
    const backsOff = isSame && verdict?.type !== "startAtOnce";
    if (backsOff) untilMs = Math.max(untilMs, restartAtMs(newest, nowMs));
    backoffLevel = backsOff ? nextBackoffLevel(newest) : 0;
  } else if (newest !== undefined && role === "app" && !shouldRestart(pod.spec.restartPolicy, newest)) {
    return settled;
  }
  if (untilMs > nowMs) return { type: "wait", untilMs };
  const attempt = newest === undefined ? 0 : newest.attempt + 1;
  const boardRestarts = boardRestartsAfter(pod, newest, bootId);
  const start = { type: "startContainer", container, role, sandbox, attempt, backoffLevel, boardRestarts } as const;
  if (memory.isLasting !== true || role !== "app") return start;
  return { ...start, runs: observed.containers.filter((run) => run.role === role && run.name === container.name) };
}

/** The first step that is possible now, or else the shortest wait. */
function chooseSoonestPlan(plans: readonly PodPlan[]): PodPlan {
  let wait: PodPlan = settled;
  for (const plan of plans) {
    if (plan.type !== "wait") return plan;
    if (wait.type !== "wait" || plan.untilMs === undefined) continue;
    if (wait.untilMs === undefined || plan.untilMs < wait.untilMs) wait = plan;
  }
  return wait;
}
