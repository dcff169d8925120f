/** The context of the local commands, and their requests to the engine, each with a timeout. */
import { label, observePod } from "#agent/pod/observed-pod.ts";
import type { Runtime } from "#agent/ports/runtime.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { DeadlineError, withDeadline } from "#apiserver/storage/with-deadline.ts";
import type { Clock } from "#lib/clock.ts";
import { UsageError } from "#lib/errors.ts";
import type { Terminal } from "#platform/host/clients/exec-client.ts";
import { type BoardPod, boardPod } from "./board-pod.ts";

export interface LocalContext {
  readonly node: string;
  readonly runtime: Runtime;
  /** The pod specifications stored on the board's disk. */
  readonly stored: readonly Pod[];
  readonly clock: Clock;
  readonly terminal: Terminal;
  /** Whether the bramble process runs. Never resolves if it is frozen. */
  isBrambleRunning(): Promise<boolean>;
  /** Sends SIGKILL to a container's first process. */
  kill(pid: number): void;
}

/** The timeout for engine requests, long enough for a slow board to inspect all of its containers. */
export const engineTimeoutMs = 15_000;

/** Throws `UsageError` with `problem` if `answer` takes longer than `timeoutMs`. */
export async function awaitWithTimeout<T>(
  clock: Clock,
  timeoutMs: number,
  answer: Promise<T>,
  problem: string,
): Promise<T> {
  try {
    return await withDeadline(clock, timeoutMs, undefined, () => answer);
  } catch (cause) {
    throw cause instanceof DeadlineError ? new UsageError(problem, { cause }) : cause;
  }
}

/** Waits for the engine with a timeout, because a frozen engine accepts connections but never answers. */
export function withEngineTimeout<T>(clock: Clock, answer: Promise<T>, timeoutMs = engineTimeoutMs): Promise<T> {
  const problem = `the container engine has not answered within ${timeoutMs / 1_000} s: it is frozen or overloaded; try again, or see \`bramble doctor\``;
  return awaitWithTimeout(clock, timeoutMs, answer, problem);
}

/** Reads the pod's current state from the engine. */
export async function readPodState({ runtime, stored, clock }: LocalContext, uid: string): Promise<BoardPod> {
  return boardPod(observePod(uid, await withEngineTimeout(clock, runtime.list(`${label.uid}=${uid}`))), stored);
}
