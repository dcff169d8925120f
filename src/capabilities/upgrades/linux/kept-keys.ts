/** The file with the keys whose releases this board installs. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { ignoreMissing, UsageError } from "#lib/errors.ts";
import { keptKeysFile } from "#platform/host/fleet-directory.ts";
import { writeDurably } from "#platform/host/write-durably.ts";
import { type KeyList, readKeyList } from "../contract/key-list.ts";

/** Reads the trusted keys, if any. Throws for a damaged file, because a board without keys accepts any keys. */
export async function readKeptKeys(dataDir: string): Promise<KeyList | undefined> {
  const path = join(dataDir, keptKeysFile);
  const text = await readFile(path, "utf8").catch(ignoreMissing);
  const list = text === undefined ? undefined : readKeyList(text);
  if (text !== undefined && list === undefined) throw new UsageError(`${path} is damaged`);
  return list;
}

export function writeKeptKeys(dataDir: string, list: KeyList): Promise<void> {
  return writeDurably(join(dataDir, keptKeysFile), `${JSON.stringify(list, undefined, 2)}\n`);
}
