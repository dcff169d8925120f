/**
 * Restarts a pod: stops its containers, and waits until the agent has started new ones. The sandbox stays, and with it
 * the pod's address and network.
 */
import { runProbeAction } from "#agent/probes/probe-action.ts";
import { shortDuration } from "#api/printing.ts";
import type { RestartOptions } from "#cli/local/local-pods.ts";
import { delay, kernelNow } from "#lib/clock.ts";
import { kernelMs } from "#lib/dates.ts";
import { UsageError } from "#lib/errors.ts";
import type { BoardPod } from "./board-pod.ts";
import {
  awaitWithTimeout,
  engineTimeoutMs,
  type LocalContext,
  readPodState,
  withEngineTimeout,
} from "./local-context.ts";
import { type ContainerRestart, planRestart } from "./plan-restart.ts";

type Progress = (line: string) => void;

const brambleTimeoutMs = 5_000;
/** How long to wait for the start after the back-off. The agent may first wait for an unreachable registry. */
const startTimeoutMs = 90_000;
const checkEveryMs = 250;
/** A container that ends sooner than this has not really started. */
const runMsMin = 1_000;
/** The time between SIGTERM and SIGKILL, if the hook has used up the grace period. */
const stopSecondsMin = 2;

/** Ends the pod's containers and waits for new ones. Throws `UsageError` on failure. */
export async function restartPod(
  context: LocalContext,
  uid: string,
  options: RestartOptions,
  progress: Progress,
): Promise<void> {
  const { clock } = context;
  const frozen =
    "bramble does not answer on this board, so nothing would start the pod again: `systemctl restart bramble`";
  if (!(await awaitWithTimeout(clock, brambleTimeoutMs, context.isBrambleRunning(), frozen)))
    throw new UsageError(
      "bramble does not run on this board, so nothing would start the pod again: `systemctl start bramble`",
    );
  const board = await readPodState(context, uid);
  const plan = planRestart(board, options, kernelMs(kernelNow(clock)));
  await Promise.all(plan.map((step) => endContainer(context, board, step, progress)));
  for (const { spec, backoffMs } of plan.filter((step) => step.backoffMs >= 1_000))
    progress(`Container ${spec.name} starts again after its back-off of ${shortDuration(backoffMs)}.`);
  await waitForNewContainers(context, board, plan);
}

async function endContainer(context: LocalContext, board: BoardPod, step: ContainerRestart, progress: Progress) {
  const { runtime, clock } = context;
  const { spec, container, action } = step;
  if (action === "wait") return progress(`Container ${spec.name} has ended with exit code ${container.exitCode}.`);
  if (action === "kill") {
    progress(`Killing container ${spec.name}.`);
    // Kills directly, because the engine sends SIGTERM first even without a grace period.
    context.kill(container.pid);
    return withEngineTimeout(clock, runtime.stop(container.id, 0));
  }
  const graceSeconds = board.pod.spec.terminationGracePeriodSeconds;
  progress(`Stopping container ${spec.name}, which may take ${graceSeconds} s.`);
  const stop = async () => {
    if (graceSeconds === 0) return runtime.stop(container.id, 0);
    const startMs = clock.monotonicMs();
    await runPreStop(context, board, step, progress);
    const leftSeconds = graceSeconds - Math.floor((clock.monotonicMs() - startMs) / 1_000);
    return runtime.stop(container.id, Math.max(stopSecondsMin, leftSeconds));
  };
  return withEngineTimeout(clock, stop(), graceSeconds * 1_000 + engineTimeoutMs);
}

async function runPreStop(
  { runtime, clock }: LocalContext,
  { pod, observed }: BoardPod,
  { spec, container }: ContainerRestart,
  progress: Progress,
): Promise<void> {
  const hook = spec.lifecycle?.preStop;
  if (hook === undefined) return;
  const graceMs = pod.spec.terminationGracePeriodSeconds * 1_000;
  if (hook.sleep !== undefined) return delay(clock, Math.min(hook.sleep.seconds * 1_000, graceMs));
  const address = pod.spec.hostNetwork === true ? "127.0.0.1" : observed.sandboxes[0]?.address;
  const target = { container: spec, containerId: container.id, address };
  const { ok, message } = await runProbeAction(hook, target, runtime, graceMs);
  if (!ok) progress(`warning: the preStop hook of container ${spec.name} failed: ${message}`);
}

async function waitForNewContainers(
  context: LocalContext,
  { pod, observed }: BoardPod,
  plan: readonly ContainerRestart[],
) {
  const { clock } = context;
  const { name } = pod.metadata;
  const timeoutMs = Math.max(...plan.map(({ backoffMs }) => backoffMs)) + startTimeoutMs;
  const deadlineMs = clock.monotonicMs() + timeoutMs;
  const allRun = async () => {
    const { containers } = (await readPodState(context, observed.uid)).observed;
    const successors = plan.map(({ container }) =>
      containers.findLast((one) => one.name === container.name && one.attempt > container.attempt),
    );
    const ended = successors.find((one) => one?.state === "exited");
    if (ended === undefined) return successors.every((one) => one?.state === "running");
    throw new UsageError(
      `container ${ended.name} was started again, but ended with exit code ${ended.exitCode}: see \`bramble local logs ${name} -c ${ended.name} --previous\``,
    );
  };
  for (;;) {
    if (await allRun()) {
      await delay(clock, runMsMin);
      if (await allRun()) return;
    }
    if (clock.monotonicMs() >= deadlineMs)
      throw new UsageError(
        `pod ${name} has not started again within ${shortDuration(timeoutMs)}: see \`bramble doctor\` and journalctl -u bramble`,
      );
    await delay(clock, checkEveryMs);
  }
}
