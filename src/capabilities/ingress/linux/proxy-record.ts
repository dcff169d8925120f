/** A record of the running proxy for the next process of bramble. */
import { join } from "node:path";
import { z } from "zod";
import { readRunRecord, writeRunRecord } from "#platform/host/run-record.ts";

const serverSchema = z.object({ address: z.string(), port: z.int() });

const recordSchema = z.object({
  pid: z.int().positive(),
  startedAt: z.string(),
  /** The ports on which the proxy listens. */
  ports: z.array(z.int()),
  hasIpv6: z.boolean().optional(),
  /** The digest of the proxy's configuration, without the backend servers. */
  digest: z.string(),
  /** The name of the directory with the proxy's current files. */
  files: z.string(),
  /** The servers by pool; null marks a free slot. */
  slots: z.record(z.string(), z.array(serverSchema.nullable())),
});
export type ProxyRecord = z.infer<typeof recordSchema>;

const fileName = "process.json";

export function readProxyRecord(directory: string): Promise<ProxyRecord | undefined> {
  return readRunRecord(join(directory, fileName), recordSchema);
}

export function writeProxyRecord(directory: string, record: ProxyRecord): Promise<void> {
  return writeRunRecord(join(directory, fileName), record, 0o600);
}
