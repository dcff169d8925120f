import { existsSync, readdirSync, rmdirSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { waitUntil } from "./wait-until.ts";

export const cgroupsRoot = "/sys/fs/cgroup";
const emptyMs = 20_000;

/**
 * Removes the empty directories that engines leave below a cgroup, in the one hierarchy or in each of version 1's. A killed
 * process stays in its cgroup until its memory is free.
 */
export async function removeCgroups(cgroup: string): Promise<void> {
  const hierarchies = readdirSync(cgroupsRoot, { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map((entry) => join(cgroupsRoot, entry.name));
  await waitUntil(`no process is left in the cgroup ${cgroup}`, emptyMs, () =>
    [cgroupsRoot, ...hierarchies].map((hierarchy) => removeTree(join(hierarchy, cgroup))).every((isGone) => isGone),
  );
}

/** Whether it is gone. */
function removeTree(directory: string): boolean {
  if (statSync(directory, { throwIfNoEntry: false }) === undefined) return true;
  // With cgroup v1, the processes of a paused container cannot end.
  const freezer = join(directory, "freezer.state");
  if (existsSync(freezer)) writeFileSync(freezer, "THAWED");
  const entries = readdirSync(directory, { withFileTypes: true }).filter((entry) => entry.isDirectory());
  if (!entries.map(({ name }) => removeTree(join(directory, name))).every((isGone) => isGone)) return false;
  try {
    rmdirSync(directory);
    return true;
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "EBUSY") return false;
    throw error;
  }
}
