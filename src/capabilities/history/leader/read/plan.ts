/** Selects stored entries, and gives them their public form. Pure. */
import { formatTime } from "#api/meta/time.ts";
import { isFromFuture } from "#lib/dates.ts";
import type { HistoryEntry } from "#protocol/telemetry/history-entry.ts";
import type { HistoryFilter } from "../../contract/read-history.ts";
import type { Moment } from "../record/plan.ts";
import type { StoredEntry } from "../record/stored-entry.ts";

/** No entry can be older than the history itself. */
const dateMsMin = Date.UTC(2026, 0, 1);

export function toPublicEntry(stored: StoredEntry, now: Moment): HistoryEntry {
  const { startMs, lastedMs, writtenMs: _, namespaceUid: __, affected: ___, needs: ____, ...rest } = stored;
  const { fullDetail: _fullDetail, shared: _shared, offMsMax: _offMsMax, ...entry } = rest;
  const startDateMs = findStartDateMs(stored, now);
  const durationMs = entry.isOpen ? Math.max(0, now.ms - startMs) : lastedMs;
  return {
    ...entry,
    startsAt: formatTime(startDateMs),
    ...(lastedMs !== undefined && { endsAt: formatTime(startDateMs + lastedMs) }),
    ...(durationMs !== undefined && { durationSeconds: Math.round(durationMs / 1000) }),
  };
}

/** A date that cannot be right is replaced by one from the entry's age. */
function findStartDateMs({ startsAt, startMs }: StoredEntry, now: Moment): number {
  const storedMs = Date.parse(startsAt);
  const isWrong = storedMs < dateMsMin || isFromFuture(storedMs, now.dateMs);
  return isWrong && now.dateMs >= dateMsMin ? now.dateMs - (now.ms - startMs) : storedMs;
}

/** Whether the entry went on at some time in the last `ms`. */
export function lastedInto({ isOpen, startMs, lastedMs = 0 }: StoredEntry, ms: number, now: Moment): boolean {
  return isOpen === true || startMs + lastedMs >= now.ms - ms;
}

export function matchesFilter(entry: StoredEntry, { namespace, application, board }: HistoryFilter): boolean {
  if (board !== undefined && !entry.boards?.includes(board)) return false;
  const isWanted = (itsNamespace: string | undefined, names: readonly (string | undefined)[]) =>
    (namespace === undefined || itsNamespace === namespace) &&
    (application === undefined || names.includes(application));
  const isAffected = (text: string) => isWanted(text.split("/")[0], text.split("/").slice(1));
  return (
    isWanted(entry.namespace, [entry.application, entry.workload?.name]) || entry.affected?.some(isAffected) === true
  );
}
