/** A record of the running name servers for the next process of bramble. */
import { rm } from "node:fs/promises";
import { z } from "zod";
import { readRunRecord, writeRunRecord } from "#platform/host/run-record.ts";

const serverSchema = z.object({
  pid: z.int().positive(),
  startedAt: z.string(),
  address: z.ipv4(),
  port: z.int(),
  /** The digest of the server's configuration, without the port. */
  config: z.string(),
});
export type RecordedServer = z.infer<typeof serverSchema>;

/** Marks a server for replacement, by giving it a digest that no configuration has. */
export function markServerOutdated(server: RecordedServer): RecordedServer {
  return { ...server, config: "outdated" };
}

const recordSchema = z.object({
  /** The port at which this process serves its zones. */
  primaryPort: z.int(),
  /** The active server comes first; the others are stopping. */
  servers: z.array(serverSchema),
});
export type ServerRecord = z.infer<typeof recordSchema>;

export function readServerRecord(path: string): Promise<ServerRecord | undefined> {
  return readRunRecord(path, recordSchema);
}

export function writeServerRecord(path: string, record: ServerRecord): Promise<void> {
  return writeRunRecord(path, record);
}

export async function removeServerRecord(path: string): Promise<void> {
  await rm(path, { force: true });
}
