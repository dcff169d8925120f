/**
 * What the processes of one control group have used, by the kernel's own counters. A container is such a group. Its engine
 * would count the same, but for containers without a network of the engine's it counts nothing.
 */
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import type { UsageReading } from "../../../agent/ports/machine.ts";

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
  const membership = await text(join(places.processes, String(pid), "cgroup"));
  const counters = await readCounters(places.groups, (controller) => {
    const path = pathOf(membership, controller);
    return path === undefined ? undefined : containerGroupPath(path, containerId);
  });
  if (counters?.cpuNs === undefined) return undefined;
  const { cpuNs, directory, threadsFile } = counters;
  const memoryBytes = counters.memoryBytes ?? (await memoryOf(await members(directory, "cgroup.procs"), places));
  const processes = counters.processes ?? (await members(directory, threadsFile)).length;
  return { cpuNs, memoryBytes, ...(processes > 0 && { processes }) };
}

type GroupOf = (controller: string) => string | undefined;

/** In cgroup v1, each controller has its own tree. The single tree of v2 has an empty controller name. */
async function readCounters(groups: string, groupOf: GroupOf): Promise<Counters | undefined> {
  const read = async (controller: string, file: string) => {
    const group = groupOf(controller);
    return group === undefined ? "" : text(join(groups, controller, group, file));
  };
  const accounted = groupOf("cpuacct");
  const unified = groupOf("");
  if (accounted !== undefined)
    return {
      cpuNs: numberOf(await read("cpuacct", "cpuacct.usage")),
      memoryBytes: workingSet(
        await read("memory", "memory.usage_in_bytes"),
        field(await read("memory", "memory.stat"), "total_inactive_file"),
      ),
      processes: numberOf(await read("pids", "pids.current")),
      directory: join(groups, "cpuacct", accounted),
      threadsFile: "tasks",
    };
  if (unified === undefined) return undefined;
  const cpuUs = field(await read("", "cpu.stat"), "usage_usec");
  return {
    cpuNs: cpuUs === undefined ? undefined : cpuUs * 1_000,
    memoryBytes: workingSet(await read("", "memory.current"), field(await read("", "memory.stat"), "inactive_file")),
    processes: numberOf(await read("", "pids.current")),
    directory: join(groups, unified),
    threadsFile: "cgroup.threads",
  };
}

/** Files that the kernel may drop at any time count as free. */
function workingSet(used: string, droppableBytes = 0): number | undefined {
  return used === "" ? undefined : Math.max(0, Number(used) - droppableBytes);
}

/** The ids in `file` of a group and of all groups below it. */
async function members(directory: string, file: string): Promise<string[]> {
  let ids = (await text(join(directory, file))).split("\n").filter((id) => id !== "");
  for (const entry of await readdir(directory, { withFileTypes: true }).catch(() => []))
    if (entry.isDirectory()) ids = ids.concat(await members(join(directory, entry.name), file));
  return ids;
}

/**
 * For kernels without the memory controller, such as that of Raspberry Pi OS. The proportional set size divides shared pages
 * among their users, so a server that forks is counted once. Kernels that do not report it report the resident size.
 */
async function memoryOf(pids: readonly string[], { processes }: Places): Promise<number> {
  let kibibytes = 0;
  for (const pid of pids) {
    const sizeIn = async (file: string, name: string) => field(await text(join(processes, pid, file)), name);
    kibibytes += (await sizeIn("smaps_rollup", "Pss:")) ?? (await sizeIn("status", "VmRSS:")) ?? 0;
  }
  return kibibytes * bytesPerKibibyte;
}

/** Parses lines such as `4:cpu,cpuacct:/docker/3f…` and `0::/system.slice/docker-3f….scope`. */
function pathOf(membership: string, controller: string): string | undefined {
  const lines = membership.split("\n").map((line) => line.split(":"));
  return lines
    .find(([, controllers]) => controllers?.split(",").includes(controller))
    ?.slice(2)
    .join(":");
}

function containerGroupPath(path: string, containerId: string): string {
  const at = containerId === "" ? -1 : path.indexOf(containerId);
  const end = at < 0 ? -1 : path.indexOf("/", at);
  return end < 0 ? path : path.slice(0, end);
}

function field(lines: string, name: string): number | undefined {
  return numberOf(new RegExp(`^${name}\\s+(\\d+)`, "m").exec(lines)?.[1] ?? "");
}

function numberOf(digits: string): number | undefined {
  return digits === "" ? undefined : Number(digits);
}

/** Empty where there is no such file. */
async function text(path: string): Promise<string> {
  return readFile(path, "utf8").catch(() => "");
}
