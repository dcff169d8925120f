/**
 * Manages a pod's cgroup, which limits its containers together. The cgroup is a sibling of the sandbox's, so that the
 * engine's own limits, if any, also apply to it.
 */
import { existsSync } from "node:fs";
import { chmod, mkdir, readdir, readFile, rm, rmdir, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import type { RuntimeContainerSpec } from "#agent/ports/runtime.ts";
import { type RunCommand, runCommand } from "../host/run-command.ts";
import { toLimits } from "./docker-container.ts";
import type { WeightScale } from "./engine-traits.ts";

type Resources = RuntimeContainerSpec["resources"];

/** Access to the board's files and commands. `root` is `/` except in tests. */
export interface GroupContext {
  readonly root: string;
  readonly run: RunCommand;
}

const thisBoard: GroupContext = { root: "/", run: runCommand };
const cgroups = "sys/fs/cgroup";

/**
 * Makes the pod's group, or changes its limits. Returns its name, as engines expect it in `CgroupParent`: a path, or a slice
 * where systemd manages the groups.
 */
export async function limitPodGroup(
  podUid: string,
  sandboxPid: number,
  resources: Resources,
  scale: WeightScale,
  { root, run } = thisBoard,
): Promise<string> {
  const sandbox = parseSandboxGroup(await readFile(join(root, "proc", `${sandboxPid}`, "cgroup"), "utf8"));
  const name = groupName(podUid, sandbox.path);
  if (name.endsWith(".slice")) {
    await run(["systemctl", "set-property", "--runtime", name, ...sliceProperties(resources, sandbox.version, scale)]);
    return name;
  }
  for (const [controller, files] of Object.entries(groupFiles(resources, sandbox.version, scale))) {
    const hierarchy = join(root, cgroups, controller);
    // Raspberry Pi OS boots without the memory controller. Engines then ignore memory limits, too.
    if (sandbox.version === 1 && !existsSync(hierarchy)) continue;
    const directory = join(hierarchy, name);
    await mkdir(directory, { recursive: true });
    // Monitoring tools read the directory as other users, which the service's umask would prevent.
    await chmod(directory, 0o755);
    const controllers = await readFile(join(directory, "cgroup.controllers"), "utf8").catch(() => "cpu memory");
    for (const [file, value] of Object.entries(files))
      if (controllers.split(/\s/).includes(file.split(".")[0] ?? "")) await writeFile(join(directory, file), value);
  }
  return name;
}

/** Removes a pod's cgroup, unless processes still run in it. */
export async function removePodGroup(name: string, { root, run } = thisBoard): Promise<void> {
  if (name.endsWith(".slice")) {
    // Checks for processes first, because stopping a systemd slice kills them.
    const state = await run(["systemctl", "show", "--property=ControlGroup", "--value", name]);
    if (state.trim() !== "" && (await isInUse(state.trim(), root))) return;
    await run(["systemctl", "stop", name]);
    await rm(join(root, "run/systemd/system.control", `${name}.d`), { recursive: true, force: true });
    return;
  }
  // Errors are ignored, because the kernel refuses to remove a cgroup that is in use.
  for (const controller of ["", ...controllersOfVersion1])
    await rmdir(join(root, cgroups, controller, name)).catch(() => {});
}

async function isInUse(group: string, root: string): Promise<boolean> {
  const events = await readFile(join(root, cgroups, group, "cgroup.events"), "utf8").catch(() => undefined);
  if (events !== undefined) return !/^populated 0$/m.test(events);
  // With cgroup v1, each running container has a subdirectory in the pod's cgroup.
  const entries = await readdir(join(root, cgroups, "systemd", group), { withFileTypes: true }).catch(() => []);
  return entries.some((entry) => entry.isDirectory());
}

/** The cgroup v1 controllers under which engines create container cgroups. */
const controllersOfVersion1 = [
  ...["blkio", "cpu", "cpuacct", "cpuset", "devices", "freezer", "hugetlb", "memory", "misc", "net_cls", "net_prio"],
  ...["perf_event", "pids", "rdma", "systemd"],
];

interface SandboxGroup {
  readonly path: string;
  readonly version: 1 | 2;
}

/** Parses `/proc/<pid>/cgroup`: `0::/docker/<id>` with cgroup v2, or one line for each controller with v1. */
export function parseSandboxGroup(text: string): SandboxGroup {
  const lines = text.split("\n").map((line) => /^\d+:([^:]*):(.*)$/.exec(line) ?? []);
  const ofCpu = lines.find(([, controllers = ""]) => controllers.split(",").includes("cpu"));
  if (ofCpu !== undefined) return { path: ofCpu[2] ?? "/", version: 1 };
  const unified = lines.find(([, controllers]) => controllers === "");
  if (unified === undefined) throw new Error("the kernel has no control groups for CPU");
  return { path: unified[2] ?? "/", version: 2 };
}

/** Names a pod's cgroup: `/docker/bramble-pod-<uid>`, or `system-bramble_pod_<uid>.slice`, where dashes mean nesting. */
export function groupName(podUid: string, sandboxPath: string): string {
  const parent = dirname(sandboxPath);
  if (!sandboxPath.endsWith(".scope")) return join(parent, `bramble-pod-${podUid}`);
  const slice = parent === "/" ? "" : basename(parent, ".slice");
  return `${slice === "" ? "" : `${slice}-`}bramble_pod_${podUid.replaceAll("-", "_")}.slice`;
}

/** Returns the cgroup files and their values, by controller. cgroup v2 has one directory for all controllers. */
function groupFiles(
  resources: Resources,
  version: 1 | 2,
  scale: WeightScale,
): Readonly<Record<string, Readonly<Record<string, string>>>> {
  const { CpuPeriod: period, CpuQuota: quota, CpuShares: shares, Memory: memory } = toLimits(resources);
  if (version === 2)
    return {
      "": {
        "cpu.max": quota === undefined ? "max" : `${quota} ${period}`,
        ...(shares !== undefined && { "cpu.weight": `${sharesToWeight(shares, scale)}` }),
        "memory.max": memory === undefined ? "max" : `${memory}`,
      },
    };
  return {
    cpu: {
      ...(period !== undefined && { "cpu.cfs_period_us": `${period}` }),
      "cpu.cfs_quota_us": `${quota ?? -1}`,
      ...(shares !== undefined && { "cpu.shares": `${shares}` }),
    },
    memory: { "memory.limit_in_bytes": `${memory ?? -1}` },
  };
}

function sliceProperties(resources: Resources, version: 1 | 2, scale: WeightScale): string[] {
  const { CpuPeriod: period, CpuQuota: quota, CpuShares: shares, Memory: memory } = toLimits(resources);
  // With cgroup v1, systemd converts the weight back to shares: 100 becomes 1,024.
  const weight = (of: number) => (version === 1 ? clampWeight(Math.round(of / 10.24)) : sharesToWeight(of, scale));
  return [
    `CPUQuota=${quota === undefined || period === undefined ? "" : `${(quota * 100) / period}%`}`,
    ...(shares === undefined ? [] : [`CPUWeight=${weight(shares)}`]),
    `MemoryMax=${memory ?? "infinity"}`,
  ];
}

/**
 * Converts shares as the OCI runtime does for the group's sibling containers: 2 to 262,144 become 1 to 10,000. One CPU
 * is 39 on the linear scale, and 100 on the logarithmic one.
 */
function sharesToWeight(shares: number, scale: WeightScale): number {
  if (scale === "linear") return 1 + Math.floor(((shares - 2) * 9_999) / 262_142);
  const power = Math.log2(shares);
  return clampWeight(Math.ceil(10 ** (((power - 1) * (power + 126)) / 612)));
}

function clampWeight(weight: number): number {
  return Math.min(10_000, Math.max(1, weight));
}
