/**
 * The cgroups that hold a board to its model's processor, memory and card, in both versions of cgroups. The board's group has
 * the limits of the whole board. Its containers and its `parts` are groups below it.
 */
import { chmodSync, existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { UsageError } from "#lib/errors.ts";
import { type BoardModel, card, periodUs } from "./board-models.ts";
import { cgroupsRoot } from "./cgroups.ts";

/** `commands` get one core, and so does the main thread in `bramble`. All else may use all cores. */
export type BoardPart = "bramble" | "commands" | "services";

const isUnified = existsSync(join(cgroupsRoot, "cgroup.controllers"));
const controllers = ["cpu", "memory", isUnified ? "io" : "blkio"] as const;
type Controller = (typeof controllers)[number];

const directoryOf = (controller: Controller, group: string): string =>
  join(cgroupsRoot, isUnified ? "" : controller, group);

/** Throws `UsageError` where the kernel lacks a controller. */
export function checkControllers(): void {
  const missing = controllers.filter((controller) => !hasController(controller));
  if (missing.length === 0) return;
  throw new UsageError(
    `--like needs cgroup controllers that ${cgroupsRoot} lacks: ${missing.join(", ")}. Enable them in the kernel, or run the lab outside of a container`,
  );
}

function hasController(controller: Controller): boolean {
  if (!isUnified) return existsSync(join(cgroupsRoot, controller, "cgroup.procs"));
  return readFileSync(join(cgroupsRoot, "cgroup.controllers"), "utf8").split(/\s/).includes(controller);
}

/** Makes the groups of a board. `device` is its card, as `7:0`. Throws `UsageError` where the kernel lacks a setting. */
export function limitBoard(group: string, model: BoardModel, device: string): void {
  if (isUnified) delegateControllers(group);
  limitProcessor(group, model.cores * model.coreUs);
  limitMainThread(group, model.coreUs);
  limitProcessor(join(group, "commands"), model.coreUs);
  limitProcessor(join(group, "services"), model.cores * model.coreUs);
  set("memory", group, isUnified ? "memory.max" : "memory.limit_in_bytes", model.memoryBytes);
  const { readBytesPerSecond, writeBytesPerSecond, readsPerSecond, writesPerSecond } = card;
  if (isUnified) {
    const bytes = `rbps=${readBytesPerSecond} wbps=${writeBytesPerSecond}`;
    set("io", group, "io.max", `${device} ${bytes} riops=${readsPerSecond} wiops=${writesPerSecond}`);
  } else {
    set("blkio", group, "blkio.throttle.read_bps_device", `${device} ${readBytesPerSecond}`);
    set("blkio", group, "blkio.throttle.write_bps_device", `${device} ${writeBytesPerSecond}`);
    set("blkio", group, "blkio.throttle.read_iops_device", `${device} ${readsPerSecond}`);
    set("blkio", group, "blkio.throttle.write_iops_device", `${device} ${writesPerSecond}`);
  }
}

/** In version 2, a group has only the controllers that all groups above it pass on. */
function delegateControllers(group: string): void {
  const names = group.split("/");
  const enabled = controllers.map((controller) => `+${controller}`).join(" ");
  for (const depth of names.keys()) set("cpu", names.slice(0, depth + 1).join("/"), "cgroup.subtree_control", enabled);
}

function limitMainThread(group: string, quotaUs: number): void {
  const main = join(group, "bramble/main");
  if (isUnified) {
    set("cpu", main, "cgroup.type", "threaded");
    set("cpu", join(group, "bramble"), "cgroup.subtree_control", "+cpu");
  }
  limitProcessor(main, quotaUs);
  // A machine that only votes does not run as root. In version 2, a move also needs the right to the common parent's list.
  for (const list of [...Object.values(threadListsOf(group)), processListOf(group, "bramble")]) chmodSync(list, 0o666);
}

function limitProcessor(group: string, quotaUs: number): void {
  if (isUnified) {
    set("cpu", group, "cpu.max", `${quotaUs} ${periodUs}`);
  } else {
    set("cpu", group, "cpu.cfs_period_us", periodUs);
    set("cpu", group, "cpu.cfs_quota_us", quotaUs);
  }
}

function set(controller: Controller, group: string, setting: string, value: string | number): void {
  const directory = directoryOf(controller, group);
  mkdirSync(directory, { recursive: true });
  if (!existsSync(join(directory, setting))) {
    throw new UsageError(
      `--like needs the cgroup setting ${setting}: use a kernel with CONFIG_CFS_BANDWIDTH and CONFIG_BLK_DEV_THROTTLING`,
    );
  }
  writeFileSync(join(directory, setting), String(value));
}

/** The list of a part's processes. */
const processListOf = (group: string, part: BoardPart): string => join(directoryOf("cpu", group), part, "cgroup.procs");

/** The lists of bramble's threads: that of its main thread, and that of all others. */
export function threadListsOf(group: string): { readonly oneCore: string; readonly allCores: string } {
  const listOf = (part: string) => join(directoryOf("cpu", group), part, isUnified ? "cgroup.threads" : "tasks");
  return { oneCore: listOf("bramble/main"), allCores: listOf("bramble") };
}

/** The start of a command line whose rest runs in a part of the board. */
export function inPart(group: string, part: BoardPart): readonly string[] {
  const lists = [processListOf(group, part)];
  // In version 1, a limit of a disk does not hold for the groups below.
  if (!isUnified)
    lists.push(...(["memory", "blkio"] as const).map((each) => join(directoryOf(each, group), "cgroup.procs")));
  return ["sh", "-ec", `${lists.map((list) => `echo $$ >${list}`).join("; ")}; exec "$@"`, "sh"];
}

/** The file with the board's memory statistics, and the name of the line that counts memory without a file. */
export function memoryStatisticsOf(group: string): { readonly path: string; readonly used: string } {
  return { path: join(directoryOf("memory", group), "memory.stat"), used: isUnified ? "anon" : "total_rss" };
}

/** The file that limits the bytes written to the board's card. */
export const writeLimitPath = (group: string): string =>
  isUnified
    ? join(directoryOf("io", group), "io.max")
    : join(directoryOf("blkio", group), "blkio.throttle.write_bps_device");

/** A line for `writeLimitPath`. */
export const writeLimit = (device: string, bytesPerSecond: number): string =>
  `${device} ${isUnified ? "wbps=" : ""}${bytesPerSecond}`;
