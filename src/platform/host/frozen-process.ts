/** Tells a program that is frozen from one that waits for a busy board. Only the first is helped by a restart. */
import { readlinkSync, realpathSync } from "node:fs";
import { basename } from "node:path";
import { kernelNames, kernelText } from "./measurements/kernel-text.ts";

/** `stopped`: by a signal. `starved`: a thread waits for a processor or for the disk. `asleep`: none wants to run. */
export type ProcessActivity = "gone" | "stopped" | "starved" | "asleep";

export function activityOf(pid: number): ProcessActivity {
  const states = kernelNames(`/proc/${pid}/task`).map((task) => {
    const stat = kernelText(`/proc/${pid}/task/${task}/stat`);
    return stat.charAt(stat.lastIndexOf(")") + 2);
  });
  if (states.length === 0) return "gone";
  if (states.includes("T")) return "stopped";
  return states.includes("R") || states.includes("D") ? "starved" : "asleep";
}

const silentMsMin = 8_000;
/** A program in an endless loop looks starved, too. */
const starvedMsMax = 120_000;

/** Whether a small server, made of these processes, should be restarted after it has not answered for `silentMs`. */
export function isFrozen(pids: readonly number[], silentMs: number): boolean {
  const activities = pids.map(activityOf);
  return activities.includes("stopped") || silentMs >= (activities.includes("starved") ? starvedMsMax : silentMsMin);
}

/** A single time limit may be missed because this process stood still. */
const missesMin = 3;

/** Counts the questions that a server has left unanswered in a row. */
export class Silence {
  #sinceMs = 0;
  #misses = 0;

  get isSuspect(): boolean {
    return this.#misses > 0;
  }

  end(): void {
    this.#misses = 0;
  }

  /** A question that was asked at `askedMs` got no answer. Returns whether the server is frozen. */
  miss(pids: readonly number[], askedMs: number, nowMs: number): boolean {
    if (this.#misses === 0) this.#sinceMs = askedMs;
    this.#misses += 1;
    return isFrozen(pids, this.#misses < missesMin ? 0 : nowMs - this.#sinceMs);
  }
}

/** The processes for whose `/proc/<pid>` this holds. Slow: for the rare case that something is broken. */
function findProcesses(matches: (directory: string) => boolean): readonly number[] {
  return kernelNames("/proc")
    .filter((name) => /^\d+$/.test(name) && matches(`/proc/${name}`))
    .map(Number);
}

/** Likewise, without those of containers and of other networks. */
export function findOwnProcesses(matches: (directory: string) => boolean): readonly number[] {
  const isOwn = (directory: string) =>
    ["pid", "net"].every((kind) => linkOf(`${directory}/ns/${kind}`) === linkOf(`/proc/self/ns/${kind}`));
  return findProcesses((directory) => matches(directory) && isOwn(directory));
}

/** The processes of `program` that have the Unix socket at `path` open. */
export function findListeners(program: string, path: string): readonly number[] {
  // The last two fields are the inode and the path as it was bound, perhaps through a link such as /var/run.
  const sockets = kernelText("/proc/self/net/unix")
    .split("\n")
    .map((line) => /(\d+) (\/.*)$/.exec(line) ?? [])
    .flatMap(([, inode, bound]) => (bound !== undefined && isSameFile(bound, path) ? [`socket:[${inode}]`] : []));
  return findProcesses(
    (directory) =>
      kernelText(`${directory}/comm`).trim() === program &&
      kernelNames(`${directory}/fd`).some((file) => sockets.includes(linkOf(`${directory}/fd/${file}`) ?? "")),
  );
}

function isSameFile(one: string, other: string): boolean {
  try {
    return basename(one) === basename(other) && realpathSync(one) === realpathSync(other);
  } catch {
    return false;
  }
}

function linkOf(path: string): string | undefined {
  try {
    return readlinkSync(path);
  } catch {
    return undefined;
  }
}

export function childrenOf(pid: number): readonly number[] {
  return findProcesses((directory) => kernelText(`${directory}/status`).includes(`\nPPid:\t${pid}\n`));
}

/** Does nothing if the process has ended. */
export function signalProcess(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch {
    // It ended in between.
  }
}
