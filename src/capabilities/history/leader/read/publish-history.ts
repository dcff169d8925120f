/** Follows the stored history on every voter, and publishes new and changed entries. */
import { type Clock, delay } from "#lib/clock.ts";
import { messageOf } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import { telemetryTopic } from "#protocol/telemetry/topics.ts";
import type { Outlets } from "#telemetry/outlets.ts";
import type { FleetHistory } from "../record/fleet-history.ts";
import { settleMs } from "../record/history-clock.ts";
import { historyPrefix, parseStoredEntry } from "../record/stored-entry.ts";
import { findNamespaceUid } from "../record/stored-history.ts";
import { toPublicEntry } from "./plan.ts";

interface Publishing {
  readonly fleet: string;
  readonly outlets: Pick<Outlets, "hasReaders" | "publish">;
  readonly clock: Clock;
  readonly log: Logger;
}

const retryMs = 10_000;

/** Runs until the signal aborts, and never rejects. It also keeps the history's clock in step, for when this voter leads. */
export async function publishHistory(
  history: FleetHistory,
  publishing: Publishing,
  signal: AbortSignal,
): Promise<void> {
  const { clock, log, outlets } = publishing;
  const { reader } = history.store;
  // Read the clock shortly before it stops believing the date, which a time server may have corrected by then.
  delay(clock, settleMs * 0.9, signal)
    .then(() => history.now())
    .catch(() => {});
  while (!signal.aborted) {
    try {
      const after = reader.revision;
      await history.now();
      for await (const { events } of reader.watch({ prefix: historyPrefix, after, signal })) {
        if (events.length > 0) await history.now();
        if (!outlets.hasReaders) continue;
        for (const { type, value } of events) if (type === "put") await publishEntry(history, value, publishing);
      }
    } catch (error) {
      if (signal.aborted) return;
      log.warn("cannot follow the history, retrying", { reason: messageOf(error) });
      await delay(clock, retryMs, signal).catch(() => {});
    }
  }
}

/** A topic has one right for all its messages, so entries that need more are left out. */
async function publishEntry(history: FleetHistory, value: string, { fleet, outlets }: Publishing): Promise<void> {
  const entry = parseStoredEntry(value);
  if (entry === undefined || entry.needs !== undefined) return;
  const { namespace, namespaceUid } = entry;
  if (namespace !== undefined && namespaceUid !== (await findNamespaceUid(history.store, namespace))) return;
  const topic = telemetryTopic(fleet, { about: "history", namespace });
  outlets.publish(topic, JSON.stringify(toPublicEntry(entry, await history.now())));
}
