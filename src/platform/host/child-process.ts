/** Starts programs, with a time limit, an abort signal and collected output. Only this file calls `spawn`. */
import { type ChildProcess, type ChildProcessWithoutNullStreams, type SpawnOptions, spawn } from "node:child_process";

export type Command = readonly [string, ...string[]];

/** Options for starting a program. `detached` gives it a process group, so that its children are killed with it. */
export interface ProcessOptions extends Pick<SpawnOptions, "cwd" | "env" | "uid" | "gid" | "detached"> {
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  /** The signal to send instead of SIGKILL. A process group is still killed five seconds later. */
  readonly stopSignal?: "SIGINT" | "SIGTERM";
  /** The number of characters of standard error that are kept: the first ones, or with `keepsStderrEnd` the last ones. */
  readonly stderrMax?: number;
  readonly keepsStderrEnd?: boolean;
}

export interface ProcessEnd {
  /** Undefined if a signal ended the program, or if it did not start. */
  readonly status: number | undefined;
  readonly killedBy: NodeJS.Signals | undefined;
  /** Why the program did not start. */
  readonly error: Error | undefined;
  readonly stderr: string;
  /** Whether the time limit, the abort signal or `stop` has stopped the program. */
  readonly isStopped: boolean;
  readonly isLate: boolean;
}

export interface StartedProcess<Child extends ChildProcess = ChildProcessWithoutNullStreams> {
  readonly child: Child;
  /** Resolves when the program has ended and its pipes are closed. Never rejects. */
  readonly ended: Promise<ProcessEnd>;
  /** The standard error so far. */
  readonly stderr: () => string;
  readonly stop: () => void;
}

const graceMs = 5_000;

/** Starts a program; its streams are pipes by default. Errors of stdin are ignored: the exit status has the reason. */
export function startProcess(command: Command, options: ProcessOptions): StartedProcess;
export function startProcess(command: Command, options: ProcessOptions & SpawnOptions): StartedProcess<ChildProcess>;
export function startProcess([program, ...args]: Command, options: ProcessOptions): StartedProcess<ChildProcess> {
  const { timeoutMs, signal, stopSignal, stderrMax = 8_192, keepsStderrEnd, ...spawnOptions } = options;
  const child: ChildProcess = spawn(program, args, spawnOptions);
  let error: Error | undefined;
  let stderr = "";
  let isStopped = false;
  let isLate = false;
  let killTimer: NodeJS.Timeout | undefined;
  const stop = () => {
    // Without a process id, `kill` could signal the process group of this process.
    if (isStopped || child.pid === undefined) return;
    isStopped = true;
    if (options.detached && stopSignal === undefined) return killProcessGroup(child);
    child.kill(stopSignal ?? "SIGKILL");
    if (options.detached) killTimer = setTimeout(killProcessGroup, graceMs, child);
  };
  const giveUp = () => {
    isLate = true;
    stop();
  };
  const limitTimer = timeoutMs === undefined ? undefined : setTimeout(giveUp, timeoutMs);
  signal?.addEventListener("abort", stop);
  if (signal?.aborted) stop();
  child.on("error", (cause) => {
    error ??= cause;
  });
  child.stdin?.on("error", () => {});
  child.stderr?.setEncoding("utf8").on("data", (text: string) => {
    stderr = keepsStderrEnd ? (stderr + text).slice(-stderrMax) : (stderr + text).slice(0, stderrMax);
  });
  const ended = new Promise<ProcessEnd>((resolve) => {
    child.on("close", (code, killedBy) => {
      clearTimeout(limitTimer);
      clearTimeout(killTimer);
      signal?.removeEventListener("abort", stop);
      const status = code === null || error !== undefined ? undefined : code;
      resolve({ status, killedBy: killedBy ?? undefined, error, stderr, isStopped, isLate });
    });
  });
  return { child, ended, stop, stderr: () => stderr };
}

/** Writes `input`, and collects standard output until the program ends. Output after `bytesMax` is dropped. */
export async function finishProcess(
  { child, ended }: StartedProcess<ChildProcess>,
  input?: string,
  bytesMax = Number.POSITIVE_INFINITY,
  onOverflow?: () => void,
): Promise<ProcessEnd & { readonly output: Buffer }> {
  const parts: Buffer[] = [];
  let bytes = 0;
  child.stdout?.on("data", (part: Buffer) => {
    if (bytes < bytesMax) parts.push(part);
    bytes += part.length;
    if (bytes > bytesMax) onOverflow?.();
  });
  child.stdin?.end(input);
  const end = await ended;
  return { ...end, output: Buffer.concat(parts, Math.min(bytes, bytesMax)) };
}

/** Kills a program that was started with `detached`, and every process that it has started. */
export function killProcessGroup({ pid }: Pick<ChildProcess, "pid">): void {
  try {
    if (pid !== undefined) process.kill(-pid, "SIGKILL");
  } catch {
    // The whole process group has already exited.
  }
}
