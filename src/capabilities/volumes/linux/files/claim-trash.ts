/** One claim's part of the board's trash: the files and folders that were removed or replaced in it. */
import type { BigIntStats } from "node:fs";
import { link, lstat, rename, unlink } from "node:fs/promises";
import { basename, dirname } from "node:path";
import { ignoreCodes, UsageError } from "#lib/errors.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import { toOneLine } from "#lib/one-line.ts";
import type { TrashEntry } from "../../board/trash/plan.ts";
import type { Trash } from "../../board/trash/trash.ts";
import { trashedFilePrefix } from "../../contract/directory-names.ts";
import { fileKindSchema, type TrashedFile } from "../../contract/files/file-messages.ts";
import type { VolumeOrigin } from "../../contract/volume-origin.ts";
import { kindOf, type LocatedName, syncFolder } from "./claim-tree.ts";

export interface TrashedClaim {
  /** The directory of the claim's volume. */
  readonly directory: string;
  /** A volume may serve another claim later, which must not get these files. */
  readonly claimUid: string;
  readonly origin: Pick<VolumeOrigin, "namespace" | "claim"> | undefined;
  readonly keepMs: number;
}

/** Something in the claim that is about to go. */
export interface FormerEntry {
  readonly located: LocatedName;
  readonly path: string;
  readonly stats: BigIntStats;
}

export class ClaimTrash {
  readonly #trash: Trash;
  readonly #claim: TrashedClaim;

  constructor(trash: Trash, claim: TrashedClaim) {
    this.#trash = trash;
    this.#claim = claim;
  }

  /** The newest first. */
  async list(): Promise<readonly TrashedFile[]> {
    const { directory, claimUid } = this.#claim;
    await this.#trash.read(dirname(directory));
    return this.#trash.entriesAndFiles.flatMap(({ id, note: { name, file, bytes, reason, timeMs, keepMs } }) => {
      if (name !== this.#entryName || file?.claimUid !== claimUid || keepMs === 0) return [];
      const kind = fileKindSchema.catch("other").parse(file.kind);
      return { id, path: file.path, kind, bytes, isReplaced: reason === "replaced", timeMs, keepMs };
    });
  }

  /** Throws `UsageError` unless the entry is this claim's. */
  async find(id: string): Promise<TrashedFile> {
    const found = (await this.list()).find((each) => each.id === id);
    if (found === undefined) throw noEntryError(id);
    return found;
  }

  /** Runs `action` with the entry's path, and keeps the collector from the entry meanwhile. */
  withEntry<T>(id: string, action: (path: string) => Promise<T>): Promise<T> {
    return this.#trash.withPinned(id, (entry: TrashEntry | undefined) => {
      if (entry === undefined) throw noEntryError(id);
      return action(entry.path);
    });
  }

  /** Moves an entry of the claim to the trash. Returns its ID, unless the claim's class keeps nothing. */
  remove(former: FormerEntry): Promise<string | undefined> {
    return this.#put(former, "removed", (inTrash) => rename(former.located.at, inTrash));
  }

  /** Like `remove`, and renames `source` into the entry's place. `check` runs last before that, and may throw. */
  replace(former: FormerEntry, source: string, check?: () => Promise<void>): Promise<string | undefined> {
    const { at } = former.located;
    return this.#put(former, "replaced", async (inTrash) => {
      const canReplace = !(await lstat(source)).isDirectory();
      await check?.();
      // With a second link, the path never lacks its file. Folders and FAT have no such links.
      const isLinked =
        canReplace && (await link(at, inTrash).then(() => true, ignoreCodes("EPERM", "ENOTSUP", "EMLINK")));
      if (!isLinked) await rename(at, inTrash);
      try {
        await rename(source, at);
      } catch (thrown) {
        await (isLinked ? unlink(inTrash) : rename(inTrash, at));
        throw thrown;
      }
    });
  }

  /** Removes the entries for good, and returns them. */
  async empty(): Promise<readonly TrashedFile[]> {
    const entries = await this.list();
    for (const { id } of entries) await this.#trash.remove(id, "emptied");
    return entries;
  }

  /** Removes what exceeds the limit: the oldest versions of replaced files first, of which the claim has later ones. */
  async trim(): Promise<void> {
    const [, ...earlier] = await this.list();
    const byWorth = earlier.toSorted((one, other) => Number(one.isReplaced) - Number(other.isReplaced));
    for (const { id } of byWorth.slice(lifetimes.trashedFiles.countMax - 1)) await this.#trash.remove(id, "expired");
  }

  async #put(
    { located, path, stats }: FormerEntry,
    reason: "removed" | "replaced",
    move: (inTrash: string) => Promise<void>,
  ): Promise<string | undefined> {
    const { directory, claimUid, origin, keepMs } = this.#claim;
    const note = {
      name: this.#entryName,
      origin,
      file: { path, kind: kindOf(stats), claimUid },
      bytes: stats.isDirectory() ? undefined : Number(stats.size),
      reason,
      keepMs,
    };
    const id = await this.#trash.putWith(dirname(directory), note, move);
    await syncFolder(located.folder);
    return keepMs === 0 ? undefined : id;
  }

  get #entryName(): string {
    return trashedFilePrefix + basename(this.#claim.directory);
  }
}

function noEntryError(id: string): UsageError {
  return new UsageError(`the trash has no file ${toOneLine(id, 40)} of this claim: list it again, to see what is left`);
}
