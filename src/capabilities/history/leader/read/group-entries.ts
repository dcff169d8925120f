/** Joins the entries of boards to which the same happened at about the same time: one cause is one entry. Pure. */
import { formatBoardNames } from "#lib/board-names.ts";
import { compareNames } from "#lib/by-name.ts";
import { memoize } from "#lib/memoize.ts";
import { describeOutage } from "../boards/plan.ts";
import type { StoredEntry } from "../record/stored-entry.ts";

/** The turns of an upgrade or a reboot follow each other within this time. */
const gapMsMax = 5 * 60_000;
/** Boards on one power line go offline within this time of each other, and start within it. */
const spreadMsMax = 30_000;
/** A board starts before it connects, but the end of its absence may be dated this much too early. */
const endErrorMsMax = 10_000;
const namesMax = 10;

/** `entries` are oldest first. A group stands at the place of its first entry, and has that one's id. */
export function groupEntries(entries: readonly StoredEntry[]): StoredEntry[] {
  const absences = entries.filter(({ type, count }) => type === "absence" && count === 1);
  const findLossMs = memoize((boot: StoredEntry) => {
    // A board's own absence may have begun before that of its site, whose entry may also span a short return.
    const absence =
      absences.find((each) => covers(each, boot, 0)) ?? absences.findLast((each) => covers(each, boot, endErrorMsMax));
    return absence && Math.max(absence.startMs, boot.startMs - (boot.offMsMax ?? Number.POSITIVE_INFINITY));
  });
  /** When the same last happened to each board. Its next start has another cause than all that began before that. */
  const lastMs = new Map<string, number>();
  const groups: { readonly first: StoredEntry; readonly all: StoredEntry[] }[] = [];
  let recent: StoredEntry[][] = [];
  for (const entry of entries) {
    recent = recent.filter((group) => entry.startMs - (group.at(-1)?.startMs ?? 0) <= gapMsMax);
    const isShared = entry.count === 1 && entry.shared !== undefined;
    const key = `${entry.boards?.[0]} ${entry.shared}`;
    const earlierMs = lastMs.get(key) ?? Number.NEGATIVE_INFINITY;
    lastMs.set(key, entry.startMs);
    const fits = (other: StoredEntry) => other.startMs > earlierMs && haveOneCause(other, entry, findLossMs);
    const group = recent.findLast((all) => isShared && all.every(fits));
    if (group !== undefined) {
      group.push(entry);
      continue;
    }
    const all = [entry];
    groups.push({ first: entry, all });
    if (isShared) recent.push(all);
  }
  return groups.map(({ first, all }) => (all.length === 1 ? first : joinEntries(first, all)));
}

/** Whether the board has started during this absence, or within `laterMs` after it. */
function covers(
  { boards, startMs, lastedMs = Number.POSITIVE_INFINITY }: StoredEntry,
  boot: StoredEntry,
  laterMs: number,
): boolean {
  const isDuring = startMs <= boot.startMs && boot.startMs <= startMs + lastedMs + laterMs;
  return isDuring && boards?.includes(boot.boards?.[0] ?? "") === true;
}

function haveOneCause(
  earlier: StoredEntry,
  later: StoredEntry,
  findLossMs: (boot: StoredEntry) => number | undefined,
): boolean {
  if (earlier.shared !== later.shared) return false;
  if (later.severity === "info") return true;
  // Accidents have one cause only if the boards were down together, from the same time to the same time.
  if (earlier.mayHaveBegunEarlier !== later.mayHaveBegunEarlier) return false;
  const apartMs = later.startMs - earlier.startMs;
  if (apartMs > Math.min(spreadMsMax, later.offMsMax ?? spreadMsMax)) return false;
  return Math.abs((findLossMs(earlier) ?? earlier.startMs) - (findLossMs(later) ?? later.startMs)) <= spreadMsMax;
}

function joinEntries(first: StoredEntry, all: readonly StoredEntry[]): StoredEntry {
  const boards = all.flatMap((entry) => entry.boards ?? []).sort(compareNames);
  const bounds = all.flatMap(({ offMsMax }) => offMsMax ?? []);
  const offMsMax = bounds.length === all.length ? Math.max(...bounds) : undefined;
  const outage = bounds.length === 0 ? "" : ` ${describeOutage(offMsMax)}`;
  return {
    ...first,
    title: `${boards.length} boards ${first.shared}`,
    detail: `${formatBoardNames(boards, namesMax)}.${outage}`,
    boards,
    page: undefined,
  };
}
