/** Finds out who writes to a board's disks, from the kernel's counters for each process. Recent writes count most. */
import { join } from "node:path";
import type { Writer, WriterBytes } from "#agent/disk/disk-writes.ts";
import { engines } from "#lib/engines.ts";
import { listKernelDirectory, readKernelFile } from "./kernel-text.ts";

export interface Tally {
  readonly writers: readonly WriterBytes[];
  /** What the watched disk got meanwhile. */
  readonly diskBytes: number;
}

interface ProcessWrites {
  readonly name: string;
  readonly parent: number;
  /** Tells the process from an earlier one with its id. */
  readonly startTicks: string;
  /** Includes the children whose ends it has collected. */
  readonly bytes: number;
}

/** The counters of all processes at one moment, by their ids. */
export type ProcessTable = ReadonlyMap<number, ProcessWrites>;

export const emptyTally: Tally = { writers: [], diskBytes: 0 };

/** The weight of the earlier tally at each addition. */
const fading = 0.97;
const writersMax = 10;
/** The parent of the kernel's threads, which write on behalf of programs. */
const kernelThreads = 2;

/** Reads two small files of each process. `root` is `/` except in tests. */
export function readProcessTable(root: string): ProcessTable {
  const table = new Map<number, ProcessWrites>();
  for (const pid of listKernelDirectory(join(root, "proc")).filter((name) => /^\d+$/.test(name))) {
    const read = (file: string) => readKernelFile(join(root, "proc", pid, file));
    // See proc_pid_stat(5): the fields after the name begin with the third.
    const [, name, rest = ""] = /\((.*)\) (.*)/s.exec(read("stat")) ?? [];
    const fields = rest.split(" ");
    const parent = Number(fields[1]);
    if (name === undefined || parent === kernelThreads) continue;
    const bytes = Number(/^write_bytes: (\d+)$/m.exec(read("io"))?.[1] ?? 0);
    table.set(Number(pid), { name, parent, startTicks: fields[19] ?? "", bytes });
  }
  return table;
}

export interface TallyStep {
  readonly before: ProcessTable;
  readonly after: ProcessTable;
  readonly diskBytes: number;
  readonly root: string;
  /** Names the pod of a container, by its id. */
  readonly podOf: (containerId: string) => string | undefined;
}

export function addToTally(earlier: Tally, step: TallyStep): Tally {
  const totals = new Map<string, WriterBytes>();
  const add = ({ kind, name }: Writer, bytes: number) => {
    const key = `${kind} ${name}`;
    totals.set(key, { kind, name, bytes: bytes + (totals.get(key)?.bytes ?? 0) });
  };
  for (const writer of earlier.writers) add(writer, writer.bytes * fading);
  for (const [pid, bytes] of writtenBetween(step.before, step.after))
    if (bytes > 0) add(identifyWriter(pid, step), bytes);
  const writers = [...totals.values()].sort((one, other) => other.bytes - one.bytes);
  return { writers: writers.slice(0, writersMax), diskBytes: earlier.diskBytes * fading + step.diskBytes };
}

function writtenBetween(before: ProcessTable, after: ProcessTable): ReadonlyMap<number, number> {
  const written = new Map(Array.from(after, ([pid, { bytes }]) => [pid, bytes]));
  const isAlive = (pid: number) => after.has(pid) && after.get(pid)?.startTicks === before.get(pid)?.startTicks;
  for (const [pid, { bytes }] of before) {
    // The kernel adds the bytes of a process that has ended to its parent, where they must not count again.
    let heir: number | undefined = pid;
    for (let steps = 0; heir !== undefined && !isAlive(heir); steps += 1)
      heir = steps < before.size ? before.get(heir)?.parent : undefined;
    if (heir !== undefined) written.set(heir, (written.get(heir) ?? 0) - bytes);
  }
  return written;
}

const containerId = /[0-9a-f]{64}/;

function identifyWriter(pid: number, { after, root, podOf }: TallyStep): Writer {
  const read = (file: string) => readKernelFile(join(root, "proc", String(pid), file));
  const name = after.get(pid)?.name ?? "";
  const group = read("cgroup");
  // Podman's conmon writes the log of one container.
  const container = containerId.exec(name === "conmon" ? read("cmdline") : group)?.[0];
  if (container !== undefined)
    return {
      kind: name === "conmon" ? "log" : "pod",
      name: podOf(container) ?? `the container ${container.slice(0, 12)}`,
    };
  if (/^(dockerd|containerd|podman)/.test(name) || group.includes(`/${engines.podman.service}.service`))
    return { kind: "engine", name: "" };
  if (["systemd-journal", "rsyslogd"].includes(name)) return { kind: "journal", name: "" };
  if (pid === process.pid || group.includes("/bramble.service")) return { kind: "bramble", name: "" };
  return pid === 1 ? { kind: "ended", name: "" } : { kind: "program", name };
}
