/** Shares the health table of the running bramble with local commands. */
import { existsSync } from "node:fs";
import { z } from "zod";
import { healthRowSchema } from "#api/rules/health-row.ts";
import type { HostRoot } from "#doctor/ports.ts";
import type { HealthRow } from "#lib/parts/fault.ts";
import { writeRunRecord } from "./run-record.ts";

const recordPath = "/run/bramble/health.json";
const recordSchema = z.object({ node: z.string(), pid: z.int(), rows: z.array(healthRowSchema) });

export function writeHealthRecord(node: string, rows: readonly HealthRow[]): Promise<void> {
  return writeRunRecord(recordPath, { node, pid: process.pid, rows });
}

/** Whether a board has run on this machine since it booted. Its record outlasts its process. */
export function hasRunSinceBoot(): boolean {
  return existsSync(recordPath);
}

/** Reads the running bramble's health table; undefined if none runs here as `node`. */
export async function readHealthRecord(
  root: Pick<HostRoot, "text" | "exists">,
  node: string,
): Promise<readonly HealthRow[] | undefined> {
  try {
    const record = recordSchema.parse(JSON.parse((await root.text(recordPath)) ?? ""));
    return record.node === node && (await root.exists(`/proc/${record.pid}`)) ? record.rows : undefined;
  } catch {
    return undefined;
  }
}
