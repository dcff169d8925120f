/**
 * Reads a container's resource usage from the kernel's cgroup counters. The engine reports no usage for containers that
 * are not on one of its networks.
 */
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import type { UsageReading } from "#agent/ports/machine.ts";

interface Places {
  readonly processes: string;
  readonly groups: string;
}

const board: Places = { processes: "/proc", groups: "/sys/fs/cgroup" };
const bytesPerKibibyte = 1024;

/** The counters of a cgroup. The kernel may lack the memory and pids controllers. */
interface Counters {
  readonly cpuNs: number | undefined;
  readonly memoryBytes: number | undefined;
  readonly processes: number | undefined;
  /** The directory that lists the group's processes, and the file there that lists its threads. */
  readonly directory: string;
  readonly threadsFile: string;
}

/**
 * The usage of the cgroup of process `pid`; undefined once it is gone. If the process has moved to a child cgroup, as
 * systemd does, `containerId` selects the container's cgroup.
 */
export async function groupUsage(pid: number, places = board, containerId = ""): Promise<UsageReading | undefined> {
  const membership = await readTextOrEmpty(join(places.processes, String(pid), "cgroup"));
  const counters = await readCounters(places.groups, (controller) => {
    const path = findGroupPath(membership, controller);
    return path === undefined ? undefined : containerGroupPath(path, containerId);
  });
  if (counters?.cpuNs === undefined) return undefined;
  const { cpuNs, directory, threadsFile } = counters;
  const memoryBytes =
    counters.memoryBytes ?? (await sumProcessMemory(await listGroupMembers(directory, "cgroup.procs"), places));
  const processes = counters.processes ?? (await listGroupMembers(directory, threadsFile)).length;
  return { cpuNs, memoryBytes, ...(processes > 0 && { processes }) };
}

type GroupOf = (controller: string) => string | undefined;

/** Reads a cgroup's counters. In cgroup v1 each controller has its own tree; v2's single tree has an empty name. */
async function readCounters(groups: string, groupOf: GroupOf): Promise<Counters | undefined> {
  const read = async (controller: string, file: string) => {
    const group = groupOf(controller);
    return group === undefined ? "" : readTextOrEmpty(join(groups, controller, group, file));
  };
  const accounted = groupOf("cpuacct");
  const unified = groupOf("");
  if (accounted !== undefined)
    return {
      cpuNs: parseOptionalNumber(await read("cpuacct", "cpuacct.usage")),
      memoryBytes: workingSet(
        await read("memory", "memory.usage_in_bytes"),
        readNumericField(await read("memory", "memory.stat"), "total_inactive_file"),
      ),
      processes: parseOptionalNumber(await read("pids", "pids.current")),
      directory: join(groups, "cpuacct", accounted),
      threadsFile: "tasks",
    };
  if (unified === undefined) return undefined;
  const cpuUs = readNumericField(await read("", "cpu.stat"), "usage_usec");
  return {
    cpuNs: cpuUs === undefined ? undefined : cpuUs * 1_000,
    memoryBytes: workingSet(
      await read("", "memory.current"),
      readNumericField(await read("", "memory.stat"), "inactive_file"),
    ),
    processes: parseOptionalNumber(await read("", "pids.current")),
    directory: join(groups, unified),
    threadsFile: "cgroup.threads",
  };
}

/** Returns the used memory minus the file cache that the kernel can drop at any time. */
function workingSet(used: string, droppableBytes = 0): number | undefined {
  return used === "" ? undefined : Math.max(0, Number(used) - droppableBytes);
}

/** Lists the process or thread ids in `file`, for a cgroup and all cgroups below it. */
async function listGroupMembers(directory: string, file: string): Promise<string[]> {
  let ids = (await readTextOrEmpty(join(directory, file))).split("\n").filter((id) => id !== "");
  for (const entry of await readdir(directory, { withFileTypes: true }).catch(() => []))
    if (entry.isDirectory()) ids = ids.concat(await listGroupMembers(join(directory, entry.name), file));
  return ids;
}

/**
 * Adds up the processes' memory, for kernels without the memory controller (Raspberry Pi OS). Uses the proportional set
 * size (PSS), so that shared pages count once, or else the resident size.
 */
async function sumProcessMemory(pids: readonly string[], { processes }: Places): Promise<number> {
  let kibibytes = 0;
  for (const pid of pids) {
    const sizeIn = async (file: string, name: string) =>
      readNumericField(await readTextOrEmpty(join(processes, pid, file)), name);
    kibibytes += (await sizeIn("smaps_rollup", "Pss:")) ?? (await sizeIn("status", "VmRSS:")) ?? 0;
  }
  return kibibytes * bytesPerKibibyte;
}

/** Parses lines such as `4:cpu,cpuacct:/docker/3f…` and `0::/system.slice/docker-3f….scope`. */
export function findGroupPath(membership: string, controller: string): string | undefined {
  const lines = membership.split("\n").map((line) => line.split(":"));
  return lines
    .find(([, controllers]) => controllers?.split(",").includes(controller))
    ?.slice(2)
    .join(":");
}

/** Cuts off the groups that a container has made below its own. */
export function containerGroupPath(path: string, containerId: string): string {
  const at = containerId === "" ? -1 : path.indexOf(containerId);
  const end = at < 0 ? -1 : path.indexOf("/", at);
  return end < 0 ? path : path.slice(0, end);
}

function readNumericField(lines: string, name: string): number | undefined {
  return parseOptionalNumber(new RegExp(`^${name}\\s+(\\d+)`, "m").exec(lines)?.[1] ?? "");
}

function parseOptionalNumber(digits: string): number | undefined {
  return digits === "" ? undefined : Number(digits);
}

/** Reads a file, or returns an empty string if that fails. */
async function readTextOrEmpty(path: string): Promise<string> {
  return readFile(path, "utf8").catch(() => "");
}
