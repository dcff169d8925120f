/**
 * Stores the events that Bramble's own parts and boards record. They come in large numbers and are already parsed, so
 * they take no part in routing and admission. Clients read them like any other event.
 */
import { ApiError } from "#api/api-error.ts";
import type { EventOutcome } from "#api/exchange.ts";
import { type Event, eventResource } from "#api/kinds/event.ts";
import { formatTime } from "#api/meta/time.ts";
import { decodeObject, encodeObject } from "../storage/object-codec.ts";
import { objectKey } from "../storage/object-key.ts";
import { findNamespace } from "../storage/object-store.ts";
import type { ServerContext } from "../verbs/verb-context.ts";
import type { EventStore } from "./event-store.ts";

/** See `ApiTransport.recordEvent`. */
export async function recordEvent(
  { fleet, clock, newUid }: Pick<ServerContext, "fleet" | "clock" | "newUid">,
  events: EventStore,
  event: Event,
  signal: AbortSignal | undefined,
): Promise<EventOutcome> {
  const { name, namespace = "default" } = event.metadata;
  const causes = eventResource.validate(event);
  if (causes.length > 0) throw ApiError.invalid(eventResource, name, causes);
  const home = await findNamespace(fleet, namespace, signal);
  if (home === undefined || home.object.metadata.deletionTimestamp !== undefined) return "no namespace";

  // Nothing is awaited between this read and the write, so the write needs no condition.
  const key = objectKey(eventResource, { namespace, name });
  const stored = events.copyOf(key)?.value;
  // The cast is safe: the store holds only events.
  const earlier = stored === undefined ? undefined : (decodeObject(stored, events.reader.revision) as Event);
  if (earlier !== undefined && earlier.source.host !== event.source.host) return "other source";
  const { count, lastTimestamp, message } = event;
  const value = encodeObject(
    earlier === undefined
      ? { ...event, metadata: { name, namespace, uid: newUid(), creationTimestamp: formatTime(clock.now()) } }
      : ({ ...earlier, count, lastTimestamp, message } as Event),
  );
  if (value !== stored) await events.transact({ compares: [], mutations: [{ type: "put", key, value }] });
  return "recorded";
}
