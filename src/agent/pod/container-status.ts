/** Computes the status of one container. */
import type { Container } from "#api/kinds/container.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { boardRestarted, stoppedByOrder } from "#api/kinds/pod-disruption.ts";
import { isSidecar } from "#api/kinds/pod-state.ts";
import type { ContainerState, ContainerStatus } from "#api/kinds/pod-status.ts";
import { formatTime } from "#api/meta/time.ts";
import { withDigest } from "#api/rules/images/image-name.ts";
import { kernelMs } from "#lib/dates.ts";
import { engineIdOf } from "../ports/runtime.ts";
import { endedWithBoard } from "./board-restart.ts";
import { type ContainerRole, label, type ObservedPod, type PodContainer } from "./observed-pod.ts";
import { restartAtMs, restartDelayMs, restartPolicyOf, shouldRestart } from "./restart.ts";

/** The state of a pod's resize, for its status; see `ContainerResizes`. */
export interface ResizeFacts {
  /** Names of containers that still have their former resources. */
  readonly waiting: ReadonlySet<string>;
  /** Why the board cannot resize the pod now. */
  readonly refusal: Problem | undefined;
}

/** Why a step failed, with a reason of Kubernetes: `ErrImageNeverPull`, `CreateContainerConfigError`. */
export interface Problem {
  readonly reason: string;
  readonly message: string;
  readonly missingPath?: string;
  readonly unboundClaim?: string;
  readonly volumePaths?: string[];
}

export interface ContainerFacts {
  readonly observed: ObservedPod;
  /** The reasons of failed steps, by container name; the empty name stands for the pod. */
  readonly problems: ReadonlyMap<string, Problem>;
  readonly starting: ReadonlySet<string>;
  /** Containers whose readiness probe has not succeeded. */
  readonly unready: ReadonlySet<string>;
  /** The termination messages of ended containers, by container id. */
  readonly terminationMessages: ReadonlyMap<string, string>;
  /** The containers that an extension does not let start again, by name. If `isDone`, the pod can be Ready without one. */
  readonly ended?: ReadonlyMap<string, { readonly isDone: boolean }>;
  /** True if no container of the pod will be started again. */
  readonly isOver?: boolean;
  readonly resize: ResizeFacts;
  /** The board's current boot id. */
  readonly bootId: string;
  readonly nowMs: number;
}

export function containerStatus(
  pod: Pod,
  container: Container,
  role: Exclude<ContainerRole, "sandbox">,
  facts: ContainerFacts,
): ContainerStatus {
  const [newest, before] = facts.observed.containers.filter((one) => one.role === role && one.name === container.name);
  const state = computeContainerState(pod, container, role, newest, facts);
  const last = state.terminated === undefined && newest?.state === "exited" ? newest : before;
  const started = newest?.state === "running" && !facts.starting.has(newest.id);
  return {
    name: container.name,
    state,
    lastState: last?.state === "exited" ? describePastRun(last, facts) : {},
    ready:
      role === "init" && !isSidecar(container)
        ? state.terminated?.exitCode === 0
        : role !== "ephemeral" && started && !facts.unready.has(newest.id),
    restartCount: newest?.attempt ?? 0,
    image: newest?.state === "running" ? newest.image : (container.image ?? ""),
    imageID: newest === undefined ? "" : imageIdOf(newest),
    ...(newest !== undefined && { containerID: `docker://${engineIdOf(newest.id)}` }),
    started,
  };
}

/** Returns the status's `imageID`. Prefers the digest, because the engine's id differs between boards. */
function imageIdOf({ image, imageId, labels }: PodContainer): string {
  const digest = labels[label.imageDigest];
  return digest === undefined ? `docker://${imageId}` : `docker-pullable://${withDigest(image, digest)}`;
}

function computeContainerState(
  pod: Pod,
  container: Container,
  role: Exclude<ContainerRole, "sandbox">,
  newest: PodContainer | undefined,
  facts: ContainerFacts,
): ContainerState {
  const problem = facts.problems.get(container.name);
  if (newest?.state === "running") {
    return { running: { startedAt: formatTime(kernelMs(newest.startedAtMs ?? newest.createdAtMs)) } };
  }
  if (newest?.state === "exited") {
    const hasEnded =
      facts.isOver === true ||
      facts.ended?.has(container.name) === true ||
      pod.metadata.deletionTimestamp !== undefined;
    if (hasEnded || !shouldRestart(restartPolicyOf(pod, container, role), newest))
      return terminatedState(newest, facts);
    if (problem !== undefined) return { waiting: problem };
    // A reboot may take a volume away, such as a path in /run.
    if (facts.problems.get("")?.reason === "FailedMount") return describeWaitForPod(pod, facts);
    if (restartAtMs(newest, facts.nowMs) > facts.nowMs) return { waiting: crashLoopProblem(pod, container, newest) };
    return describePastRun(newest, facts);
  }
  if (problem !== undefined) return { waiting: problem };
  return describeWaitForPod(pod, facts);
}

function describeWaitForPod(pod: Pod, facts: ContainerFacts): ContainerState {
  const ofPod = facts.problems.get("");
  const reason = (pod.spec.initContainers ?? []).length > 0 ? "PodInitializing" : "ContainerCreating";
  return { waiting: { ...ofPod, reason } };
}

function crashLoopProblem(pod: Pod, container: Container, ended: PodContainer): Problem {
  const seconds = restartDelayMs(ended) / 1000;
  const { namespace, name, uid } = pod.metadata;
  return {
    reason: "CrashLoopBackOff",
    message: `back-off ${seconds}s restarting failed container=${container.name} pod=${name}_${namespace}(${uid})`,
  };
}

/** Returns the state of a run that another one follows. Its reason tells a power cut from a crash. */
function describePastRun(container: PodContainer, facts: ContainerFacts): ContainerState {
  const state = terminatedState(container, facts);
  if (state.terminated === undefined || !endedWithBoard(container, facts.bootId)) return state;
  return { terminated: { ...state.terminated, reason: boardRestarted } };
}

/** The exit code that Kubernetes gives a container whose program could not be started. */
const neverStarted = 128;

function terminatedState(container: PodContainer, { terminationMessages }: ContainerFacts): ContainerState {
  const { exitCode, outOfMemory, startedAtMs, finishedAtMs, error, id } = container;
  const message = terminationMessages.get(id) || error;
  const hasStarted = startedAtMs !== undefined || error === "";
  const ownEnd = outOfMemory ? "OOMKilled" : exitCode === 0 ? "Completed" : "Error";
  const end = container.wasStopped === true ? stoppedByOrder : ownEnd;
  return {
    terminated: {
      exitCode: hasStarted ? exitCode : neverStarted,
      reason: hasStarted ? end : "StartError",
      ...(message !== "" && { message }),
      ...(startedAtMs !== undefined && { startedAt: formatTime(kernelMs(startedAtMs)) }),
      ...(finishedAtMs !== undefined && { finishedAt: formatTime(kernelMs(finishedAtMs)) }),
      containerID: `docker://${engineIdOf(id)}`,
    },
  };
}
