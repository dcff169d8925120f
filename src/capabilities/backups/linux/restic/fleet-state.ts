/** The fleet's state in a repository: the two files of `bramble snapshot save`. */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { SnapshotLabels } from "../../contract/backup-jobs.ts";
import type { Restic } from "./restic.ts";
import { parentFlags, takeSnapshot } from "./take-snapshot.ts";

const stateName = "fleet.snapshot";
const keysName = "fleet.snapshot.keys";

/** Saves the fleet's state and keys as a restic snapshot, and returns its ID. Throws `BackupError`. */
export async function saveState(
  restic: Restic,
  labels: SnapshotLabels,
  { state, keys }: { readonly state: AsyncIterable<Uint8Array>; readonly keys: string | undefined },
): Promise<string> {
  await writeFile(join(restic.scratch, stateName), state, { mode: 0o600 });
  if (keys !== undefined) await writeFile(join(restic.scratch, keysName), keys, { mode: 0o600 });
  const names = keys === undefined ? [stateName] : [stateName, keysName];
  return (await takeSnapshot(restic, labels, [...parentFlags(null), ...names], {})).snapshot;
}

/** Downloads the state file and keys. The files exist until `restic` is disposed of. Throws `BackupError`. */
export async function fetchState(
  restic: Restic,
  snapshot: string,
): Promise<{ path: string; keys: string | undefined }> {
  const target = join(restic.scratch, "state");
  await restic.run(["restore", "--quiet", "--no-lock", `--target=${target}`, snapshot]);
  return { path: join(target, stateName), keys: await readFile(join(target, keysName), "utf8").catch(() => undefined) };
}
