/** Keeps a system upgrade from hiding or deleting data in the slots' overlays (docs/design/system-slots.md). */

import { lstat, mkdir, readdir, readFile, realpath, rename, rm } from "node:fs/promises";
import { join, matchesGlob, resolve } from "node:path";
import { ignoreMissingPath, messageOf } from "#lib/errors.ts";
import { isWithin } from "#lib/is-within.ts";
import { syncDirectory } from "#platform/host/write-durably.ts";
import type { DataPath } from "../board/data-paths.ts";
import { otherSlot, type SlotName } from "./system-state.ts";

/** System directories. A pod that mounts one of these, or a temporary directory below, stores no data there. */
const systemDirectories = ["/", "/etc", "/usr", "/var", "/var/lib"];
const passingDirectories = ["/tmp", "/var/tmp", "/var/log", "/var/cache"];
/** Directories that only apt writes to. They make up nearly all of an overlay's size. */
const packageDirectories = [
  ...["bin", "sbin", "lib", "libexec", "include", "share/doc", "share/man", "share/locale"].map(
    (name) => `/usr/${name}`,
  ),
  "/var/cache",
  "/var/lib/apt",
  "/var/lib/dpkg",
];
const copiedLists = ["/usr/lib/bramble-image/copied-paths", "/etc/bramble/copied-paths"];

export class SlotOverlays {
  readonly #booted: SlotName;
  /** A path prefix; empty except in tests. */
  readonly #root: string;

  constructor(booted: SlotName, root = "") {
    this.#booted = booted;
    this.#root = root;
  }

  /** Returns a message if the next system would lose data at one of the paths, or if an overlay is unreadable. */
  async findObstacle(paths: readonly DataPath[]): Promise<string | undefined> {
    for (const data of paths) {
      try {
        const obstacle = await this.#findObstacleForPath(data);
        if (obstacle !== undefined) return obstacle;
      } catch (thrown) {
        return `it cannot tell whether the next system would have ${resolve(data.path)} (${messageOf(thrown)}): check its card with bramble doctor`;
      }
    }
    return undefined;
  }

  /**
   * Empties the other slot's overlay, whose changes would hide files of the next system. Apart from installed packages, its
   * files move to `/data/slots/left-behind/<number>`: they may belong to a workload that has no pod at present.
   */
  async clearOtherOverlay(): Promise<void> {
    const other = otherSlot(this.#booted);
    const slots = `${this.#root}/data/slots`;
    const changes = `${this.#root}${overlayDirectory(other)}`;
    if ((await lstat(changes).catch(ignoreMissingPath)) !== undefined) {
      for (const directory of packageDirectories) {
        const path = `${changes}${directory}`;
        // Remove the directory only if its path has no symbolic link, which could point anywhere.
        if ((await realpath(path).catch(ignoreMissingPath)) === path) await rm(path, { recursive: true });
      }
      const kept = join(slots, "left-behind");
      await mkdir(kept, { recursive: true, mode: 0o700 });
      const last = Math.max(0, ...(await readdir(kept)).map(Number).filter(Number.isInteger));
      await rename(changes, join(kept, String(last + 1)));
      for (const directory of [kept, slots]) await syncDirectory(directory);
    }
    await rm(join(slots, other), { recursive: true, force: true });
  }

  async #findObstacleForPath({ path: given, user, isReadOnly }: DataPath): Promise<string | undefined> {
    const named = resolve(given);
    const real = (await realpath(`${this.#root}${named}`).catch(ignoreMissingPath))?.slice(this.#root.length) || named;
    const copied = await this.#copiedPatterns();
    const shared = (await this.#readText("/data/shared/paths")).split("\n").filter(Boolean);
    for (const path of new Set([real, named])) {
      if (systemDirectories.includes(path) || [...passingDirectories, ...shared].some((each) => isWithin(path, each)))
        continue;
      if (isReadOnly && (await this.#isInSystemImage(path))) continue;
      if (await this.#hasUncopiedFile(this.#booted, path, copied))
        return `${path}, which ${user} uses, would stay behind in the present system: move it to a shared directory such as /srv and change the path, or list settings in /etc/bramble/copied-paths`;
      const other = otherSlot(this.#booted);
      if (await this.#hasUncopiedFile(other, path, copied))
        return `${path}, which ${user} uses, has stayed behind in the previous system: move ${overlayDirectory(other)}${path} to a shared directory such as /srv, and change the path`;
    }
    return undefined;
  }

  /** Whether the overlay has a file at or below `path` that the other slot will lack. Device nodes mark deletions. */
  async #hasUncopiedFile(slot: SlotName, path: string, copied: readonly string[]): Promise<boolean> {
    if (copied.some((pattern) => pathPrefixes(path).some((each) => matchesGlob(each, pattern)))) return false;
    const place = `${this.#root}${overlayDirectory(slot)}${path}`;
    const found = await lstat(place).catch(ignoreMissingPath);
    if (found === undefined) return false;
    // A new directory directly under /, /var or /var/lib is shared between the slots from the next boot on.
    const [, top] = /^(\/var\/lib\/[^/]+|\/var\/[^/]+|\/[^/]+)/.exec(path) ?? [];
    if (top !== undefined && (top !== path || found.isDirectory()) && !(await this.#isInSystemImage(top))) return false;
    if (!found.isDirectory()) return found.isFile() || found.isSymbolicLink();
    for (const name of await readdir(place))
      if (await this.#hasUncopiedFile(slot, join(path, name), copied)) return true;
    return false;
  }

  async #isInSystemImage(path: string): Promise<boolean> {
    return (await lstat(`${this.#root}/system${path}`).catch(ignoreMissingPath)) !== undefined;
  }

  /** The path patterns that the script `copy-settings` copies. */
  async #copiedPatterns(): Promise<readonly string[]> {
    const texts = await Promise.all(copiedLists.map((list) => this.#readText(list)));
    const lines = texts.flatMap((text) => text.replace(/[\r\0]/g, "").split("\n"));
    return lines.flatMap((line) => /^[^#a-zA-Z]*([a-zA-Z].*?)[ /]*$/.exec(line)?.[1] ?? []).map((each) => `/${each}`);
  }

  async #readText(path: string): Promise<string> {
    return (await readFile(`${this.#root}${path}`, "utf8").catch(ignoreMissingPath)) ?? "";
  }
}

function overlayDirectory(slot: SlotName): string {
  return `/data/slots/${slot}/changes`;
}

/** Returns all prefixes of a path: `/a` and `/a/b` for `/a/b`. */
function pathPrefixes(path: string): readonly string[] {
  const names = path.split("/");
  return names.slice(1).map((_, index) => names.slice(0, index + 2).join("/"));
}
