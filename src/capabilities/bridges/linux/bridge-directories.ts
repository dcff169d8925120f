/** The directories of a board's bridges, with the board's own record in each. */
import { readFile, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { z } from "zod";
import { makeDirectories } from "#agent/volumes/make-path.ts";
import { listDirectory } from "#agent/volumes/path-exists.ts";
import type { DirectoryAccess } from "#capabilities/volumes/contract/volume-access.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { sameJson } from "#lib/same-json.ts";
import { syncDirectory, writeDurably } from "#platform/host/write-durably.ts";
import { type BacklogOrder, isBridgeId } from "../contract/bridge-order.ts";
import { restoredName } from "./restored-name.ts";

const recordName = "board.json";

type TrashAccess = Pick<DirectoryAccess, "listTrash" | "moveToTrash" | "takeFromTrash">;

const recordSchema = z.object({
  /** The broker's port. It is used again after a restart, because the kernel's rules still lead there. */
  port: z.int().min(1).max(65_535).optional(),
  /** Set while the bridge does not run, and has no backlog. */
  isIdle: z.boolean().optional(),
  /** Without this, `isIdle` says nothing about parked or restored messages. */
  hasNoParked: z.boolean().optional(),
});
export type BridgeRecord = z.infer<typeof recordSchema>;

/** Reads the records by id. A directory without a readable one may have a backlog, so it does not count as idle. */
export async function loadBridgeRecords(root: string): Promise<ReadonlyMap<string, BridgeRecord>> {
  const records = new Map<string, BridgeRecord>();
  for (const id of (await listDirectory(root)).filter(isBridgeId)) {
    const text = await readFile(join(root, id, recordName), "utf8").catch(() => "");
    const record = jsonAs(recordSchema, text) ?? {};
    const hasFiles = async (name: string) => (await listDirectory(join(root, id, name))).length > 0;
    const mayHaveMessages =
      record.isIdle && !record.hasNoParked && ((await hasFiles("parked")) || (await hasFiles(restoredName)));
    records.set(id, mayHaveMessages ? {} : record);
  }
  return records;
}

export class BridgeDirectories {
  readonly #root: string;
  readonly #trash: TrashAccess;
  readonly #records = new Map<string, BridgeRecord>();

  constructor(root: string, trash: TrashAccess) {
    this.#root = root;
    this.#trash = trash;
  }

  /** The record of each directory, by the bridge's id. */
  get records(): ReadonlyMap<string, BridgeRecord> {
    return this.#records;
  }

  async load(): Promise<void> {
    for (const [id, record] of await loadBridgeRecords(this.#root)) this.#records.set(id, record);
  }

  /** Returns the directory of a bridge that is about to run. It is taken back from the trash, or created, if necessary. */
  async prepare(id: string): Promise<string> {
    const path = join(this.#root, id);
    const record = this.#records.get(id);
    if (record === undefined && !(await this.#trash.takeFromTrash(path))) {
      await makeDirectories(path, 0o700);
      await syncDirectory(this.#root);
      await syncDirectory(dirname(this.#root));
    }
    if (record?.isIdle) {
      // Removing the record works on a full disk too.
      await rm(join(path, recordName), { force: true });
      await syncDirectory(path);
    }
    if (record === undefined || record.isIdle) this.#records.set(id, {});
    return path;
  }

  /** Moves a backlog from the trash into a bridge's directory. Returns false if the trash does not have it. */
  async restore({ trashId, bridgeId }: BacklogOrder): Promise<boolean> {
    if (!(await this.#trash.listTrash(this.#root)).some(({ id }) => id === trashId)) return false;
    const path = await this.prepare(bridgeId);
    await makeDirectories(join(path, restoredName), 0o700);
    await syncDirectory(path);
    // `prepare` may have taken this very entry.
    await this.#trash.takeFromTrash(join(path, restoredName, trashId), trashId);
    return true;
  }

  /** Returns the ID that a deleted bridge's directory has in the trash. */
  async findInTrash(id: string): Promise<string | undefined> {
    return (await this.#trash.listTrash(this.#root)).find(({ name }) => name === id)?.id;
  }

  async writeRecord(id: string, record: BridgeRecord): Promise<void> {
    if (sameJson(record, this.#records.get(id))) return;
    await writeDurably(join(this.#root, id, recordName), JSON.stringify(record));
    this.#records.set(id, record);
  }

  /** Removes the directory of a deleted bridge. It goes to the trash, unless it is known to have no backlog. */
  async remove(id: string, { isEmpty }: { readonly isEmpty: boolean }): Promise<void> {
    const path = join(this.#root, id);
    if (isEmpty) await rm(path, { recursive: true, force: true });
    else await this.#trash.moveToTrash(path, "bridgeDeleted");
    this.#records.delete(id);
  }
}
