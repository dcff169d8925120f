/** Installs and removes Podman's service for a board's pods. */
import { existsSync } from "node:fs";
import { chmod, mkdir, readFile, rm, rmdir } from "node:fs/promises";
import { dirname, join } from "node:path";
import { engines, podmanSettingsPath } from "#lib/engines.ts";
import type { RunCommand } from "../host/run-command.ts";
import { syncDirectory, writeDurably } from "../host/write-durably.ts";
import { podmanFiles, podmanScratch, podmanSettings } from "./podman-files.ts";

/** Access to the board's files and commands. `root` is `/` except in tests. */
export interface ServiceContext {
  readonly root: string;
  readonly run: RunCommand;
}

const { service } = engines.podman;

export function runsSystemd(root: string): boolean {
  return existsSync(join(root, "run/systemd/system"));
}

/** Switches the board to Podman. A repeated call updates the files, and restarts no pod. */
export async function installPodmanService({ root, run }: ServiceContext): Promise<void> {
  let hasChanged = false;
  for (const { path, text, mode } of podmanFiles)
    hasChanged = (await writeIfChanged(join(root, path), text, mode)) || hasChanged;
  // Written last, because this file selects the engine.
  if (!existsSync(join(root, podmanSettingsPath))) await writeIfChanged(join(root, podmanSettingsPath), podmanSettings);
  if (!runsSystemd(root)) return;
  await run(["systemctl", "daemon-reload"]);
  await run(["systemctl", hasChanged ? "restart" : "start", `${service}.service`]);
}

/** Switches the board to Docker. Podman's images stay. Does nothing if the service is not installed. */
export async function removePodmanService({ root, run }: ServiceContext): Promise<void> {
  const paths = [podmanSettingsPath, ...podmanFiles.map(({ path }) => path)].map((path) => join(root, path));
  const present = paths.filter((path) => existsSync(path));
  if (present.length === 0) return;
  // Stop the units by pattern, because a power cut may have left only one of them.
  if (runsSystemd(root)) await run(["systemctl", "stop", `${service}.*`]);
  for (const path of present) {
    await rm(path);
    await syncDirectory(dirname(path));
    // The directory stays if it contains other files.
    if (dirname(path).endsWith(".d")) await rmdir(dirname(path)).catch(() => {});
  }
  await rm(join(root, podmanScratch), { recursive: true, force: true });
  if (runsSystemd(root)) await run(["systemctl", "daemon-reload"]);
}

/** Writes a file unless it already has this content. Returns whether it changed. */
async function writeIfChanged(path: string, text: string, mode = 0o644): Promise<boolean> {
  if ((await readFile(path, "utf8").catch(() => undefined)) === text) return false;
  // Podman fails for other users if they cannot read its settings, whatever the umask is.
  if ((await mkdir(dirname(path), { recursive: true })) !== undefined) await chmod(dirname(path), 0o755);
  await writeDurably(path, text, mode);
  await chmod(path, mode);
  return true;
}
