/** Implements `LocalPods` with the board's container engine. */
import { readLogPart } from "#agent/logs/read-log-part.ts";
import { label } from "#agent/pod/observed-pod.ts";
import { findContainerForLog } from "#agent/streams/find-pod.ts";
import type { LocalCommand, LocalLogOptions, LocalPods } from "#cli/local/local-pods.ts";
import { kernelNow } from "#lib/clock.ts";
import { kernelMs } from "#lib/dates.ts";
import { UsageError } from "#lib/errors.ts";
import { requireTerminal } from "#platform/host/clients/exec-client.ts";
import { type BoardPod, listPods, localPodStatus } from "./board-pod.ts";
import { connectTerminal } from "./connect-terminal.ts";
import { type LocalContext, readPodState, withEngineTimeout } from "./local-context.ts";
import { restartPod } from "./restart-pod.ts";

export function enginePods(context: LocalContext): LocalPods {
  const { node, runtime, stored, clock } = context;
  return {
    node,
    list: async () =>
      listPods(await withEngineTimeout(clock, runtime.list(label.uid)), stored, kernelMs(kernelNow(clock))),
    async *log({ uid }, container, options, signal) {
      yield* readLog(context, await readPodState(context, uid), container, options, signal);
    },
    exec: async ({ uid }, container, command, signal) =>
      execute(context, await readPodState(context, uid), container, command, signal),
    restart: ({ uid }, options, progress) => restartPod(context, uid, options, progress),
  };
}

async function* readLog(
  { runtime, clock }: LocalContext,
  { pod, observed }: BoardPod,
  name: string,
  { follow, previous, timestamps, tail, sinceMs, limitBytes = Number.POSITIVE_INFINITY }: LocalLogOptions,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const { id } = findContainerForLog(pod, observed, name, previous);
  const part = { follow, timestamps, tailLines: tail, sinceMs: undefined, sinceAgeMs: sinceMs };
  let leftBytes = limitBytes;
  for await (const bytes of readLogPart((options) => runtime.logs(id, options, signal), part, clock)) {
    yield bytes.subarray(0, leftBytes);
    leftBytes -= bytes.length;
    if (leftBytes <= 0) return;
  }
  if (follow && (await withEngineTimeout(clock, runtime.inspect(id)))?.state === "running")
    throw new UsageError(`the container engine ended the log while container ${name} still runs: try again`);
}

async function execute(
  { runtime, clock, terminal }: LocalContext,
  board: BoardPod,
  name: string,
  request: LocalCommand,
  signal: AbortSignal,
): Promise<number> {
  const { command, stdin, tty } = request;
  requireTerminal(tty, terminal);
  const container = board.observed.containers.find((one) => one.name === name);
  if (container?.state !== "running") {
    const pod = board.pod.metadata.name;
    throw new UsageError(
      `container ${name} of pod ${pod} does not run (the pod's status is ${localPodStatus(board, kernelMs(kernelNow(clock)))}): see \`bramble local logs ${pod}\``,
    );
  }
  const opening = runtime.openExec(container.id, command, { stdin, stdout: true, stderr: true, tty });
  return connectTerminal(await withEngineTimeout(clock, opening), terminal, request, signal);
}
