/** Starts, recognises and ends processes that may outlive this one, such as the name server. */
import type { ChildProcess } from "node:child_process";
import { type Command, startProcess } from "./child-process.ts";
import { signalProcess } from "./frozen-process.ts";
import { kernelText } from "./measurements/kernel-text.ts";
import { searchPath } from "./run-command.ts";

/** A process is its number together with its start: numbers are used again. */
export interface LastingProcess {
  readonly pid: number;
  /** Clock ticks since the board booted. */
  readonly startedAt: string;
}

/** The process with this number; undefined if it has ended, even if its status was not collected yet. */
export function identifyProcess(pid: number): LastingProcess | undefined {
  const stat = kernelText(`/proc/${pid}/stat`);
  // The name in brackets may hold anything; the start is the 20th field after it.
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  const startedAt = fields[0] === "Z" || fields[0] === "" ? undefined : fields[19];
  return startedAt === undefined ? undefined : { pid, startedAt };
}

export function isRunning({ pid, startedAt }: LastingProcess): boolean {
  return identifyProcess(pid)?.startedAt === startedAt;
}

export function endProcess(known: LastingProcess, signal: NodeJS.Signals = "SIGTERM"): void {
  if (isRunning(known)) signalProcess(known.pid, signal);
}

/** Starts a server in its own session, so that it outlives this process. `errors` receives its standard error. */
export function spawnLasting(command: Command, errors: "pipe" | number): ChildProcess {
  const env = { PATH: searchPath(), LC_ALL: "C", MALLOC_ARENA_MAX: "1" };
  const { child } = startProcess(command, { detached: true, cwd: "/", stdio: ["ignore", "ignore", errors], env });
  child.unref();
  return child;
}
