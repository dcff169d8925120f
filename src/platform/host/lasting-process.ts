/** Starts, recognises and ends processes that may outlive this one, such as the name server. */
import type { ChildProcess } from "node:child_process";
import { type Command, startProcess } from "./child-process.ts";
import { signalProcess } from "./frozen-process.ts";
import { readKernelFile } from "./measurements/kernel-text.ts";
import { searchPath } from "./run-command.ts";

/** Identifies a process by its pid and start time, because pids are reused. */
export interface LastingProcess {
  readonly pid: number;
  /** The start time, in clock ticks since boot. */
  readonly startedAt: string;
}

/** Returns the pid with its start time; undefined if the process has ended or is a zombie. */
export function identifyProcess(pid: number): LastingProcess | undefined {
  const stat = readKernelFile(`/proc/${pid}/stat`);
  // The process name in parentheses may contain spaces. The start time is the 20th field after it.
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
export function spawnDetachedServer(command: Command, errors: "pipe" | number): ChildProcess {
  const env = { PATH: searchPath(), LC_ALL: "C", MALLOC_ARENA_MAX: "1" };
  const { child } = startProcess(command, { detached: true, cwd: "/", stdio: ["ignore", "ignore", errors], env });
  child.unref();
  return child;
}
