/** Decides which containers a restart stops, and refuses a restart after which the agent would not start them. Pure. */
import type { PodContainer } from "#agent/pod/observed-pod.ts";
import { hasFinished } from "#agent/pod/progress.ts";
import { restartAtMs, restartDelayMs, restartPolicyOf, shouldRestart } from "#agent/pod/restart.ts";
import type { Container } from "#api/kinds/container.ts";
import { containersOf, isTerminating } from "#api/kinds/pod-state.ts";
import { shortDuration } from "#api/printing.ts";
import type { RestartOptions } from "#cli/local/local-pods.ts";
import { kernelDate } from "#lib/dates.ts";
import { UsageError } from "#lib/errors.ts";
import { type BoardPod, localPodStatus } from "./board-pod.ts";

export interface ContainerRestart {
  readonly spec: Container;
  readonly container: PodContainer;
  /** `kill` makes sure that the exit code is not 0. `wait` is for a container that has ended already. */
  readonly action: "stop" | "kill" | "wait";
  /** How long the agent then waits before it restarts the container. */
  readonly backoffMs: number;
}

/** A restart whose back-off is longer than this needs --force. */
const backoffMsMax = 60_000;

/** Plans how to end each container of the pod. Throws `UsageError` if the pod might not start again. */
export function planRestart(board: BoardPod, options: RestartOptions, nowMs: number): readonly ContainerRestart[] {
  const { pod, isStored, observed } = board;
  const { name } = pod.metadata;
  if (isTerminating(pod)) throw new UsageError(`pod ${name} is being deleted, so it would not start again`);
  if (!isStored && !options.force)
    throw new UsageError(
      `this board has no specification of pod ${name}, so it may not start again: use --force to stop it anyway`,
    );
  const hasSandbox = observed.sandboxes.some(({ state }) => state === "running");
  const specs =
    options.container === undefined
      ? pod.spec.containers
      : containersOf(pod).filter((spec) => spec.name === options.container);
  const plan =
    hasSandbox && !hasFinished(pod, observed)
      ? specs.flatMap((spec) => planContainer(board, spec, options, nowMs))
      : [];
  if (plan.length > 0) return plan;
  const subject = options.container === undefined ? `pod ${name}` : `container ${options.container} of pod ${name}`;
  throw new UsageError(
    `${subject} does not run, so it cannot be restarted (the pod's status is ${localPodStatus(board, nowMs)}): see \`bramble local logs ${name}\` and journalctl -u bramble`,
  );
}

/** Plans the restart of one container. Empty if it has not started yet, or has finished for good. */
function planContainer(
  { pod, observed }: BoardPod,
  spec: Container,
  { force }: RestartOptions,
  nowMs: number,
): ContainerRestart[] {
  const { name } = pod.metadata;
  const container = observed.containers.find((one) => one.name === spec.name && one.state !== "created");
  if (container === undefined) return [];
  const policy = restartPolicyOf(pod, spec, container.role);
  if (container.state === "exited") {
    const backoffMs = Math.max(0, restartAtMs(container, nowMs) - nowMs);
    return shouldRestart(policy, container) ? [{ spec, container, action: "wait", backoffMs }] : [];
  }
  if (policy === "Never")
    throw new UsageError(
      `pod ${name} has restartPolicy Never, so it would not start again after a stop: replace the pod when the fleet is reachable`,
    );
  if (policy === "OnFailure" && !force)
    throw new UsageError(
      `container ${spec.name} of pod ${name} starts again only after a failure, which a Job counts towards its backoffLimit: use --force to kill it without a grace period`,
    );
  const backoffMs = restartDelayMs({ ...container, finishedAtMs: kernelDate(nowMs) });
  if (backoffMs > backoffMsMax && !force)
    throw new UsageError(
      `container ${spec.name} of pod ${name} has restarted often, so its back-off would keep it stopped for ${shortDuration(backoffMs)}: wait until it has run for 10 minutes, or use --force`,
    );
  return [{ spec, container, action: policy === "OnFailure" ? "kill" : "stop", backoffMs }];
}
