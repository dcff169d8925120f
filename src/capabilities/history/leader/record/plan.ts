/** Decides how a draft changes a stored entry, and how many entries stay for how long. Pure. */
import { formatTime } from "#api/meta/time.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import { toOneLine } from "#lib/one-line.ts";
import type { HistoryDraft, HistoryEnd } from "../../contract/draft.ts";
import type { StoredEntry } from "./stored-entry.ts";

/** A time on the history's clock, and by the fleet's date. */
export interface Moment {
  readonly ms: number;
  readonly dateMs: number;
}

const namesMax = 50;

/** Returns the entry after a draft that was given at `at`, or undefined if it brings no news. */
export function applyDraft(known: StoredEntry | undefined, draft: HistoryDraft, at: Moment): StoredEntry | undefined {
  const { severity = "info", count = 1, isOpen = false } = draft;
  const lastedMs = draft.lastedMs === undefined ? undefined : limitDurationMs(draft.lastedMs);
  if (known === undefined) {
    if ((draft.agoMs ?? 0) > lifetimes.history.ageMs) return undefined;
    const agoMs = limitDurationMs(draft.agoMs ?? 0);
    const start = {
      startsAt: formatTime(at.dateMs - agoMs),
      startMs: at.ms - agoMs,
      mayHaveBegunEarlier: draft.mayHaveBegunEarlier || undefined,
    };
    return { ...describeDraft(draft), ...start, ...(isOpen ? { isOpen } : { lastedMs }), count, writtenMs: at.ms };
  }
  const isNews = count > known.count || (known.isOpen === true && (!isOpen || severity !== known.severity));
  if (!isNews) return undefined;
  const { startsAt, startMs, mayHaveBegunEarlier, namespaceUid } = known;
  return {
    ...describeDraft(draft),
    startsAt,
    startMs,
    mayHaveBegunEarlier,
    namespaceUid,
    ...(isOpen ? { isOpen } : { lastedMs: lastedMs ?? measureMs(known, draft, at) }),
    count: Math.max(count, known.count),
    writtenMs: at.ms,
  };
}

/** Returns the ended entry, or undefined if it is not open. */
export function applyEnd(known: StoredEntry | undefined, end: HistoryEnd, at: Moment): StoredEntry | undefined {
  if (known?.isOpen !== true) return undefined;
  const count = Math.max(end.count ?? 1, known.count);
  const mayHaveEndedEarlier = end.mayHaveEndedEarlier || undefined;
  return { ...known, isOpen: undefined, lastedMs: measureMs(known, end, at), mayHaveEndedEarlier, count };
}

function measureMs({ startMs }: StoredEntry, { endedAgoMs = 0, lastedMs }: HistoryEnd, at: Moment): number {
  return Math.max(0, Math.round(lastedMs ?? at.ms - endedAgoMs - startMs));
}

function limitDurationMs(ms: number): number {
  return Number.isFinite(ms) ? Math.min(Math.max(0, Math.round(ms)), lifetimes.history.ageMs) : 0;
}

/** Drafts hold users' names and boards' messages, so every text is bounded, and is one line. */
function describeDraft(draft: HistoryDraft) {
  const limit = (text: string | undefined, lengthMax = 253) => (text ? toOneLine(text, lengthMax) : undefined);
  return {
    id: draft.id,
    type: draft.type,
    severity: draft.severity ?? "info",
    title: toOneLine(hideLogins(draft.title), 300),
    detail: limit(draft.detail && hideLogins(draft.detail), 600),
    fullDetail: limit(draft.fullDetail && hideLogins(draft.fullDetail), 600),
    namespace: draft.namespace,
    application: limit(draft.application),
    workload: draft.workload && { resource: draft.workload.resource, name: draft.workload.name },
    kind: limit(draft.kind),
    name: limit(draft.name),
    // All boards are kept, because each board's history must find the entry.
    boards: draft.boards?.length ? [...draft.boards] : undefined,
    affected: draft.affected?.length ? draft.affected.slice(0, namesMax) : undefined,
    user: limit(draft.user),
    page: limit(draft.page, 600),
    needs: draft.needs,
    shared: limit(draft.shared),
    offMsMax: draft.offMsMax,
  };
}

/** People put logins into addresses and into the names of images, and messages repeat those. */
function hideLogins(text: string): string {
  return text.replace(/(?<=:\/\/)[^\s/]+@|(?<=image |-> )[^\s/:]+:[^\s/]+@(?!sha\d+:)/g, "…@");
}

export function countEntriesAllowed(boardCount: number): number {
  const { countMax, perBoardMax } = lifetimes.history;
  return Math.max(countMax, perBoardMax * boardCount);
}

/** An entry expires only if the history's clock and the date agree that it is too old. */
export function hasExpired({ writtenMs, startsAt }: StoredEntry, now: Moment): boolean {
  return Math.min(now.ms - writtenMs, now.dateMs - Date.parse(startsAt)) > lifetimes.history.ageMs;
}
