/** The form in which voters send events to each other, and the rule for which of two versions is newer. */
import { z } from "zod";
import { type Event, eventResource } from "#api/kinds/event.ts";
import { parseTime } from "#api/meta/time.ts";
import type { StoreKey } from "#store/types.ts";
import { splitStoredLines } from "../storage/object-codec.ts";
import { collectionPrefix, objectKey } from "../storage/object-key.ts";

export const eventsPrefix = collectionPrefix(eventResource, undefined);

export interface EventCopy {
  readonly key: StoreKey;
  /** The event's stored text. */
  readonly value: string;
  /** The time since the last change. An age is sent instead of a time, because voters' clocks may differ. */
  readonly ageMs: number;
}

const copySchema = z.object({ key: z.string(), value: z.string(), ageMs: z.number().nonnegative() });

/** Parses an event from another voter; undefined if it is invalid or does not match its key. */
export function parseEventCopy(value: unknown): EventCopy | undefined {
  const copy = copySchema.safeParse(value).data;
  const event = copy && parseEvent(copy.value);
  if (copy === undefined || event === undefined) return undefined;
  return copy.key === objectKey(eventResource, event.metadata) ? copy : undefined;
}

/** Whether `candidate` is newer than `present`. The order is total, so all voters choose the same one. */
export function isNewerEvent(candidate: string, present: string): boolean {
  const a = eventRank(candidate);
  const b = eventRank(present);
  if (a.count !== b.count) return a.count > b.count;
  if (a.seenMs !== b.seenMs) return a.seenMs > b.seenMs;
  return candidate > present;
}

function eventRank(value: string): { readonly count: number; readonly seenMs: number } {
  const event = parseEvent(value);
  const count = event?.series?.count ?? event?.count ?? 0;
  const seen = event?.series?.lastObservedTime ?? event?.lastTimestamp ?? event?.eventTime;
  return { count, seenMs: parseTime(seen ?? "") ?? 0 };
}

function parseEvent(text: string): Event | undefined {
  try {
    return eventResource.schema.safeParse(JSON.parse(splitStoredLines(text).text)).data;
  } catch {
    return undefined;
  }
}
