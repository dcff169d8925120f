/** Reads a claim's snapshot out of a repository. */
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { classifyVersion } from "#doctor/programs.ts";
import { runLongCommand } from "#platform/host/run-command.ts";
import { BackupError } from "../../contract/backup-jobs.ts";
import type { Restic } from "./restic.ts";

/** Returns the directory with the volume's files, below `place`, once they are on the disk. Throws `BackupError`. */
export async function fetchVolume(
  restic: Restic,
  snapshot: string,
  place: string,
  { mayBeFile = false } = {},
): Promise<string> {
  const [, version = ""] = (await restic.run(["version"])).output.toString().split(" ");
  const keepsHoles = classifyVersion(version, { oldest: "0.15", newestTried: "0.15" }) !== "older";
  await restic.run([
    "restore",
    "--quiet",
    "--no-lock",
    ...(keepsHoles ? ["--sparse"] : []),
    `--target=${place}`,
    snapshot,
  ]);
  // The top directory has the name that the volume had at the time of the backup.
  const [top, ...others] = await readdir(place, { withFileTypes: true });
  if (top === undefined || !(top.isDirectory() || (mayBeFile && top.isFile())) || others.length > 0)
    throw new BackupError("BackupMissing", `the snapshot ${snapshot} has no claim's data: choose another backup`);
  await runLongCommand(["sync", "--file-system", place]);
  return join(place, top.name);
}
