/** What the kernel says of a process. */
import { readFileSync } from "node:fs";

/** In MB of 10⁶ bytes. */
export function residentMb(pid: number): number {
  return statusMb(pid, "VmRSS");
}

/** The most that the process has had since it started. */
export function residentPeakMb(pid: number): number {
  return statusMb(pid, "VmHWM");
}

/** In MB; together, they are `residentMb`. */
export interface ResidentParts {
  /** Node's executable and libraries. */
  readonly filesMb: number;
  /** What `malloc` hands out in small pieces, such as to TLS connections and LevelDB. */
  readonly cHeapMb: number;
  /** Mostly V8's heap; also stacks and large buffers. */
  readonly otherMb: number;
}

export function residentParts(pid: number): ResidentParts {
  const heaps = readFileSync(`/proc/${pid}/smaps`, "utf8").matchAll(/ \[heap\]$.*?^Rss: +(\d+)/gms);
  const cHeapMb = inMb([...heaps].reduce((sum, [, kibibytes]) => sum + Number(kibibytes), 0));
  const filesMb = statusMb(pid, "RssFile");
  return { filesMb, cHeapMb, otherMb: residentMb(pid) - filesMb - cHeapMb };
}

/** The machine code that V8 has compiled: anonymous memory that may be executed. */
export function compiledCodeMb(pid: number): number {
  const mappings = readFileSync(`/proc/${pid}/smaps`, "utf8").matchAll(/^\w+-\w+ ..x. .*?^Anonymous: +(\d+)/gms);
  return inMb([...mappings].reduce((sum, [, kibibytes]) => sum + Number(kibibytes), 0));
}

function inMb(kibibytes: number): number {
  return (kibibytes * 1_024) / 1e6;
}

export function statusMb(pid: number, field: string): number {
  const line = readFileSync(`/proc/${pid}/status`, "utf8")
    .split("\n")
    .find((each) => each.startsWith(`${field}:`));
  return inMb(Number(/\d+/.exec(line ?? "")?.[0]));
}

/** User and system time since the start, in ticks of 10 ms as Linux counts them. */
export function cpuSeconds(pid: number): number {
  const fields = statFields(pid);
  return (Number(fields[11]) + Number(fields[12])) / 100;
}

/** The same with the time of its children that have ended. */
export function familyCpuSeconds(pid: number): number {
  return (
    statFields(pid)
      .slice(11, 15)
      .reduce((sum, ticks) => sum + Number(ticks), 0) / 100
  );
}

function statFields(pid: number): string[] {
  // The command, in brackets, may hold blanks.
  const [, after = ""] = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ");
  return after.split(" ");
}

/** For which the machine's processors have been busy since it started, all together. */
export function machineCpuSeconds(): number {
  const [, ...ticks] = readFileSync("/proc/stat", "utf8").split(/\s+/, 8).map(Number);
  const [idle = 0, waiting = 0] = ticks.slice(3);
  return (ticks.reduce((sum, each) => sum + each) - idle - waiting) / 100;
}
