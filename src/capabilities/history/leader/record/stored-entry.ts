/** The history in the store: one key for each entry, outside `/registry/`, so that no role, watch or slice reaches it. */
import { z } from "zod";
import { fnv1a } from "#lib/fnv.ts";
import { parseJsonOrUndefined } from "#lib/parse-json.ts";
import { historyEntrySchema } from "#protocol/telemetry/history-entry.ts";

export const historyPrefix = "/bramble/history/";
export const clockKey = `${historyPrefix}clock`;
export const entriesPrefix = `${historyPrefix}e/`;

/** The fields in `Ms` are on the history's own clock (`history-clock.ts`). */
const storedEntrySchema = historyEntrySchema.omit({ endsAt: true, durationSeconds: true }).extend({
  startMs: z.number(),
  /** Absent for an open entry, and for one that took no time. */
  lastedMs: z.number().nonnegative().optional(),
  writtenMs: z.number(),
  /** Tells the namespace from a later one of the same name. Absent if it was already deleted. */
  namespaceUid: z.string().optional(),
  fullDetail: z.string().optional(),
  shared: z.string().optional(),
  offMsMax: z.number().optional(),
  affected: z.array(z.string()).optional(),
  needs: z.object({ group: z.string(), resource: z.string() }).optional(),
});
export type StoredEntry = z.infer<typeof storedEntrySchema>;

/** Returns undefined for a damaged value. */
export function parseStoredEntry(value: string): StoredEntry | undefined {
  return storedEntrySchema.safeParse(parseJsonOrUndefined(value)).data;
}

/** A key shows the entry's namespace and whether it is open, so that neither needs a read from disk. */
export function entryKey({ id, namespace = "", isOpen }: Pick<StoredEntry, "id" | "namespace" | "isOpen">): string {
  const hash = [id, `${id.length}:${id}`].map((text) => fnv1a(text).toString(36).padStart(7, "0")).join("");
  return `${entriesPrefix}${namespace}/${hash}${isOpen ? "/open" : ""}`;
}

export function isOpenKey(key: string): boolean {
  return key.endsWith("/open");
}

/** Empty for an entry about the whole fleet or a board. */
export function namespaceOfKey(key: string): string {
  return key.slice(entriesPrefix.length, key.indexOf("/", entriesPrefix.length));
}
