/**
 * A file which records that this voter has had a Raft log, and who the other voters were. If the file exists without a
 * log, the log was lost, and the voter's votes and acknowledgements with it.
 */

import { readFile } from "node:fs/promises";
import { join } from "node:path";
import pLimit from "p-limit";
import { z } from "zod";
import { jsonAs } from "#lib/parse-json.ts";
import { writeDurably } from "#platform/host/write-durably.ts";
import { lastIndex } from "#raft/log.ts";
import type { ReplicatedVoter } from "#replication/replicated-voter.ts";

/** The file's name in the data directory. */
export const voterRecordFile = "voter.json";

const recordSchema = z.object({
  voterId: z.string(),
  /** The control broker addresses of the other members, such as `10.99.0.2:8883`. */
  others: z.array(z.string()),
});
type VoterRecord = z.infer<typeof recordSchema>;

/** Returns undefined if no voter has run here, or if the file is invalid. */
export async function readVoterRecord(dataDir: string): Promise<VoterRecord | undefined> {
  return parseVoterRecord(await readFile(voterRecordPath(dataDir), "utf8").catch(() => ""));
}

export function parseVoterRecord(text: string): VoterRecord | undefined {
  return jsonAs(recordSchema, text);
}

/** Keeps the record up to date: writes it once the log has an entry, and whenever the members change. */
export function maintainVoterRecord(store: ReplicatedVoter, dataDir: string): void {
  let written = "";
  const inTurn = pLimit(1);
  const keep = () => {
    // Write no record while the log is empty: a new voter has no data to lose yet.
    if (lastIndex(store.raft.log) === 0) return;
    const others = store.members.filter(({ id }) => id !== store.self).map(({ address }) => address);
    const text = formatRecord({ voterId: store.self, others });
    if (text === written) return;
    written = text;
    void inTurn(() => writeUnlessSame(voterRecordPath(dataDir), text));
  };
  keep();
  store.onMembers(keep);
}

/** Replaces the record of a voter that has stopped. */
export function writeVoterRecord(dataDir: string, record: VoterRecord): Promise<void> {
  return writeUnlessSame(voterRecordPath(dataDir), formatRecord(record));
}

function formatRecord(record: VoterRecord): string {
  return `${JSON.stringify(record)}\n`;
}

async function writeUnlessSame(path: string, text: string): Promise<void> {
  const present = await readFile(path, "utf8").catch(() => "");
  if (present !== text) await writeDurably(path, text);
}

function voterRecordPath(dataDir: string): string {
  return join(dataDir, voterRecordFile);
}
