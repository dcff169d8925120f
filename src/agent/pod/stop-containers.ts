/**
 * Stops containers as Kubernetes does: first the `preStop` hook, then SIGTERM, then SIGKILL, all within one grace
 * period. SIGTERM waits until clients no longer use the pod, so that a program may exit at once.
 */
import type { Container } from "#api/kinds/container.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { containersOf, sidecarsOf } from "#api/kinds/pod-state.ts";
import type { AgentContext } from "../agent-context.ts";
import { drainClients, waitAtMost } from "./leave-services.ts";
import type { PodContainer } from "./observed-pod.ts";
import type { PodStep, StopReason } from "./plan.ts";
import { runHook } from "./run-hook.ts";

type StopStep = Extract<PodStep, { readonly type: "stop" }>;

/** The shortest time between SIGTERM and SIGKILL, if the hook or the wait for others has used up the grace period. */
const secondsMin = 2;

/**
 * Stops containers in parallel, and then the sidecars, the last one first, because other containers need them. After
 * the grace period nothing waits any longer.
 */
export async function stopContainers(pod: Pod | undefined, step: StopStep, context: AgentContext): Promise<void> {
  for (const { id } of step.containers) await context.paused.whenResumed(id);
  const deadlineMs = context.clock.monotonicMs() + step.graceSeconds * 1000;
  const sidecars = pod === undefined ? [] : listSidecarNames(pod, context);
  const orderOf = ({ name }: PodContainer) => sidecars.indexOf(name);
  const stop = (container: PodContainer, turn: Promise<unknown>) =>
    stopContainer(pod, container, step, { deadlineMs, turn }, context);

  const uid = step.why === "deleted" ? pod?.metadata.uid : undefined;
  const clientsLeft = uid === undefined ? Promise.resolve() : drainClients(uid, step.graceSeconds * 1_000, context);
  const others = step.containers.filter((container) => orderOf(container) < 0);
  const ends: Promise<unknown>[] = [Promise.all(others.map((container) => stop(container, clientsLeft)))];
  const last = step.containers.filter((container) => orderOf(container) >= 0).sort((a, b) => orderOf(b) - orderOf(a));
  for (const sidecar of last) ends.push(stop(sidecar, Promise.allSettled([clientsLeft, ...ends])));
  await Promise.all(ends);
}

/** Lists the pod's sidecars, and the containers that an extension wants to stop like them. */
function listSidecarNames(pod: Pod, { hooks }: AgentContext): readonly string[] {
  return [...sidecarsOf(pod).map(({ name }) => name), ...hooks.flatMap((each) => each.listLastToStop?.(pod) ?? [])];
}

interface Turn {
  readonly deadlineMs: number;
  /** Settles when all containers that must stop earlier have stopped. */
  readonly turn: Promise<unknown>;
}

async function stopContainer(
  pod: Pod | undefined,
  container: PodContainer,
  step: StopStep,
  { deadlineMs, turn }: Turn,
  context: AgentContext,
): Promise<void> {
  const { runtime, clock, events } = context;
  const message = typeof step.why === "string" ? stopMessages[step.why](container.name) : step.why.message;
  if (pod !== undefined) events.record(pod, "Normal", "Killing", message, container.name);
  if (pod !== undefined) for (const hooks of context.hooks) await hooks.beforeStop?.(pod, container);
  const spec = pod && containersOf(pod).find(({ name }) => name === container.name);
  if (pod !== undefined && spec !== undefined && step.graceSeconds > 0) {
    await runPreStop(pod, spec, container.id, step.graceSeconds * 1_000, context);
  }
  await waitAtMost(deadlineMs - clock.monotonicMs(), turn, clock);
  const leftSeconds = (deadlineMs - clock.monotonicMs()) / 1000;
  // A grace period of 0 means an immediate SIGKILL.
  await runtime.stop(container.id, step.graceSeconds === 0 ? 0 : Math.max(secondsMin, leftSeconds));
}

async function runPreStop(
  pod: Pod,
  container: Container,
  containerId: string,
  graceMs: number,
  context: AgentContext,
): Promise<void> {
  const limits = { timeoutMs: graceMs, signal: undefined };
  const { ok, message } = await runHook("preStop", pod, { container, containerId }, limits, context);
  if (!ok) context.events.record(pod, "Warning", "FailedPreStopHook", `PreStopHook failed: ${message}`, container.name);
}

const stopMessages: Readonly<Record<StopReason, (name: string) => string>> = {
  deleted: (name) => `Stopping container ${name}`,
  notStarted: (name) => `Container ${name} failed startup probe, will be restarted`,
  unhealthy: (name) => `Container ${name} failed liveness probe, will be restarted`,
  imageChanged: (name) => `Container ${name} definition changed, will be restarted`,
  resized: (name) => `Container ${name} resources changed, will be restarted`,
  boardStops: (name) => `The board is shutting down; stopping container ${name}`,
  engineStops: (name) => `The container engine is about to stop; stopping container ${name}`,
  sandboxLost: (name) => `The pod's sandbox has ended; stopping container ${name}`,
  deadlineExceeded: (name) => `The pod has run for longer than its activeDeadlineSeconds; stopping container ${name}`,
  valuesChanged: (name) => `The pod's values have changed; stopping container ${name}`,
  evicted: (name) => `Stopping container ${name}`,
  podFinished: (name) => `The pod has finished; stopping container ${name}`,
};
