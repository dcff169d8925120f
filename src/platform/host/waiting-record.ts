/** The files of a board that waits for approval: its key, which its ID comes from, and what it last heard. */
import { mkdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { ignoreMissing } from "#lib/errors.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { type WaitingRecord, waitingRecordFile, waitingRecordSchema } from "#protocol/join-exchange.ts";
import { writeDurably } from "./write-durably.ts";

const keyFile = "waiting.key";

export async function readWaitingRecord(dataDir: string): Promise<WaitingRecord | undefined> {
  const text = await readFile(join(dataDir, waitingRecordFile), "utf8").catch(ignoreMissing);
  return text === undefined ? undefined : jsonAs(waitingRecordSchema, text);
}

export function writeWaitingRecord(dataDir: string, record: WaitingRecord): Promise<void> {
  return writeDurably(join(dataDir, waitingRecordFile), `${JSON.stringify(record)}\n`);
}

export function readWaitingKey(dataDir: string): Promise<string | undefined> {
  return readFile(join(dataDir, keyFile), "utf8").catch(ignoreMissing);
}

export async function writeWaitingKey(dataDir: string, keyPem: string): Promise<void> {
  await mkdir(dataDir, { recursive: true, mode: 0o700 });
  await writeDurably(join(dataDir, keyFile), keyPem);
}

export async function removeWaitingFiles(dataDir: string): Promise<void> {
  for (const name of [keyFile, waitingRecordFile]) await rm(join(dataDir, name), { force: true });
}
