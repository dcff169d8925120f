/** Reads the history, for the command and the dashboard. */
import { z } from "zod";
import type { SendRequest } from "#api/send-request.ts";
import { historyEntrySchema } from "#protocol/telemetry/history-entry.ts";

export const historyPath = "/bramble/v1/history";

export interface HistoryFilter {
  /** One day by default. Entries that began earlier are included if they lasted into that time. */
  readonly since?: { readonly seconds: number } | { readonly time: string } | undefined;
  readonly namespace?: string | undefined;
  /** The name of an application, or of one of its workloads. */
  readonly application?: string | undefined;
  readonly board?: string | undefined;
  /** A site's label, or its LAN. */
  readonly site?: string | undefined;
  /** Only the newest entries; 1000 by default. */
  readonly limit?: number | undefined;
}

const historyPageSchema = z.object({
  /** Oldest first. */
  entries: z.array(historyEntrySchema),
  /** The voter's date. */
  now: z.iso.datetime(),
  /** The number of older entries beyond the limit. */
  omitted: z.int(),
  /** The number of stored entries that cannot be read. */
  damaged: z.int(),
});
export type HistoryPage = z.infer<typeof historyPageSchema>;

/** Returns the entries that the user's roles allow. Throws `ApiError`: 403 for a namespace, board or site that they do not. */
export async function readHistory(send: SendRequest, { since, ...filter }: HistoryFilter = {}): Promise<HistoryPage> {
  const start = since && ("seconds" in since ? { sinceSeconds: since.seconds } : { sinceTime: since.time });
  const given = Object.entries({ ...filter, ...start }).filter(([, value]) => value !== undefined);
  const query = Object.fromEntries(given.map(([name, value]) => [name, String(value)]));
  return historyPageSchema.parse(await send({ method: "GET", path: historyPath, query }));
}
