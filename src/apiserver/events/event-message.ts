/** The JSON messages about events between voters, on the `events` channel. Any of them may be lost. */
import { z } from "zod";
import { jsonAs } from "#lib/parse-json.ts";
import type { StoreKey } from "#store/types.ts";
import { type EventCopy, eventsPrefix, parseEventCopy } from "./event-copy.ts";

export type EventMessage =
  /** Asks for all events, unless the receiver's have the same digest. */
  | { readonly type: "compare"; readonly digest: string }
  | { readonly type: "same" }
  /** Reply to `compare` if the digests differ: all events, in parts. The last part is marked. */
  | { readonly type: "all"; readonly events: readonly EventCopy[]; readonly isLast: boolean }
  | { readonly type: "changed"; readonly events: readonly EventCopy[]; readonly gone: readonly StoreKey[] };

const events = z.array(z.unknown()).transform((copies) => copies.flatMap((copy) => parseEventCopy(copy) ?? []));
const key = z.string().startsWith(eventsPrefix);

const messageSchema: z.ZodType<EventMessage> = z.discriminatedUnion("type", [
  z.object({ type: z.literal("compare"), digest: z.string() }),
  z.object({ type: z.literal("same") }),
  z.object({ type: z.literal("all"), events, isLast: z.boolean() }),
  z.object({ type: z.literal("changed"), events, gone: z.array(key) }),
]);

export function encodeEventMessage(message: EventMessage): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(message));
}

/** Decodes a message; undefined if it is invalid. Invalid events in it are dropped. */
export function decodeEventMessage(bytes: Uint8Array): EventMessage | undefined {
  return jsonAs(messageSchema, bytes);
}

/** The size limit of a message in UTF-16 units; a single event may exceed it. */
const partSizeMax = 64_000;

/** Splits events into parts that each fit a message. Returns at least one part, possibly empty. */
export function splitIntoMessages(copies: readonly EventCopy[]): EventCopy[][] {
  let part: EventCopy[] = [];
  const parts = [part];
  let size = 0;
  for (const copy of copies) {
    size += copy.value.length;
    if (part.length > 0 && size > partSizeMax) {
      part = [];
      parts.push(part);
      size = copy.value.length;
    }
    part.push(copy);
  }
  return parts;
}
