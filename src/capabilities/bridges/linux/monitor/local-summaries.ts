/** Shares the figures of the board's bridges with local commands, below /run (in memory). They outlast the process. */
import { join } from "node:path";
import { z } from "zod";
import { readRunRecord, writeRunRecord } from "#platform/host/run-record.ts";
import { bridgeSummarySchema } from "#protocol/telemetry/bridge-telemetry.ts";
import type { LocalBridge } from "../../cli/bridge-actions.ts";
import { parseBridgeId } from "../../contract/bridge-order.ts";
import { loadBridgeRecords } from "../bridge-directories.ts";

const recordPath = "/run/bramble/bridges.json";
const recordSchema = z.array(bridgeSummarySchema.extend({ id: z.string() }));

export function writeLocalSummaries(summaries: z.infer<typeof recordSchema>): Promise<void> {
  return writeRunRecord(recordPath, summaries, 0o600);
}

/** Lists the bridges that run, or may have a backlog. One that has not run since the board booted has no summary. */
export async function readLocalBridges(dataDir: string): Promise<LocalBridge[]> {
  const summaries = (await readRunRecord(recordPath, recordSchema)) ?? [];
  return Array.from(await loadBridgeRecords(join(dataDir, "bridges")))
    .filter(([, { isIdle }]) => !isIdle)
    .map(([id]) => ({ ...parseBridgeId(id), summary: summaries.find((each) => each.id === id) }));
}
