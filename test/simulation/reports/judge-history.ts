/** Compares the history and the alerts with the truth, within the bounds that docs/guides/monitoring.md states. */
import type { Alert } from "#capabilities/monitoring/contract/alert-receiver.ts";
import type { HistoryEntry } from "#protocol/telemetry/history-entry.ts";
import { boardNames } from "./story.ts";
import { describeSpan, intersect, overlapMs, type Span, type Term, type Truth } from "./truth.ts";

export const bounds = {
  /** The error of an outage's start or end. */
  errorMs: 10_000,
  /** An outage or a return of this length under one leader is noticed. */
  noticedMs: 30_000,
  siteReturnMs: 60_000,
  /** By how much a site's entry may differ from the outage of one of its boards. */
  siteErrorMs: 30_000,
  /** A leader records nothing before it has run this long. */
  startMs: 45_000,
  /** A longer time without a leader is told. */
  electionMs: 10_000,
};

/** An entry or an alert about an outage, in the simulation's time. */
interface Claim extends Span, Pick<HistoryEntry, "mayHaveBegunEarlier" | "mayHaveEndedEarlier"> {
  readonly boards: readonly string[];
  readonly isSite: boolean;
}

const isNear = (oneMs: number, otherMs: number, errorMs = bounds.errorMs) => Math.abs(oneMs - otherMs) <= errorMs;

/** Returns what is wrong. */
export function* judgeHistory(entries: readonly HistoryEntry[], truth: Truth): Generator<string> {
  const ofType = (wanted: string) => entries.filter(({ type }) => type === wanted);
  const claims: Claim[] = [];
  for (const entry of ofType("absence")) {
    const { boards = [], kind, durationSeconds = 0, count, isOpen } = entry;
    const readings = listTimes(entry.startsAt, truth).map((fromMs) => ({
      ...entry,
      boards,
      isSite: kind === "Site",
      fromMs,
      toMs: fromMs + durationSeconds * 1000,
    }));
    // The entry of a flapping link spans the returns too, and ends only when the link has held.
    const claim = readings.find((each) =>
      count > 1 ? hasTrueStart(each, truth) : !isOpen && hasHappened(each, truth),
    );
    if (claim === undefined) yield `invented outage: ${entry.title}, ${readings.map(describeSpan).join(" or ")}`;
    else claims.push(claim);
  }
  for (const board of boardNames) yield* findMissingOutages(board, claims, truth);
  yield* judgeElections(ofType("leader"), truth);
  yield* judgeBoots(ofType("boot"), truth);
}

/** `alerts` are those that have ended, each with the boards that it is about. */
export function* judgeAlerts(
  alerts: readonly (Alert & { readonly nodes: readonly string[] })[],
  truth: Truth,
): Generator<string> {
  for (const { nodes, problem, title, startsAt, endsAt = "", ...doubts } of alerts) {
    const lastedMs = Date.parse(endsAt) - Date.parse(startsAt);
    const readings = listTimes(startsAt, truth).map((fromMs) => ({
      boards: nodes,
      isSite: problem.startsWith("site."),
      fromMs,
      toMs: fromMs + lastedMs,
      mayHaveBegunEarlier: doubts.mayHaveBegunEarlier || undefined,
      mayHaveEndedEarlier: doubts.mayHaveEndedEarlier || undefined,
    }));
    // Only dates pass from one leader's alerts to the next one's.
    const isExcused = ({ fromMs }: Span) =>
      truth.clocks.some((step) => step.fromMs > fromMs) &&
      (doubts.mayHaveBegunEarlier === true || truth.terms.some((term) => term.fromMs > fromMs));
    if (!readings.some((each) => hasHappened(each, truth) || isExcused(each)))
      yield `false alert: ${title}, ${readings.map(describeSpan).join(" or ")}`;
  }
}

/** Returns the times that a date may stand for: it is by the clock of that time, or of a later one at which it was noted. */
export function listTimes(date: string, { clocks }: Truth): number[] {
  const lastMs = (clocks.at(-1)?.fromMs ?? 0) + 3_600_000;
  return clocks.flatMap(({ offsetMs, toMs }) => {
    const timeMs = Date.parse(date) - offsetMs;
    return timeMs >= 0 && timeMs <= Math.min(toMs + bounds.errorMs, lastMs) ? [timeMs] : [];
  });
}

/** Whether a leader of that time or a later one could not watch then, or had only just begun to. */
export function wasUnwatched(timeMs: number, { terms, leaderless }: Truth): boolean {
  const isBlind = ({ fromMs, toMs }: Span, term: Term) =>
    toMs - fromMs >= bounds.electionMs - 2_000 && toMs + 2 * bounds.errorMs >= timeMs && toMs <= term.fromMs;
  return terms.some(
    (term) =>
      term.toMs > timeMs &&
      (term.leaderStartedMs + bounds.noticedMs > timeMs ||
        leaderless.of(term.leader).some((span) => isBlind(span, term))),
  );
}

function listWatched({ terms }: Truth): Span[] {
  return terms.map(({ fromMs, toMs, leaderStartedMs }) => ({
    fromMs: Math.max(fromMs, leaderStartedMs + bounds.startMs),
    toMs,
  }));
}

/** Lists the times in which all boards of the claim were offline. */
function listOutages({ boards }: Claim, { outages }: Truth): readonly Span[] {
  return boards.map((board) => outages.of(board)).reduce(intersect);
}

function startsWith({ boards, fromMs, mayHaveBegunEarlier }: Claim, outage: Span, truth: Truth): boolean {
  if (!mayHaveBegunEarlier) return isNear(fromMs, outage.fromMs);
  // A return of a few seconds may have left no sign of life.
  const hasFlapped = boards.some((board) => truth.outages.of(board).some(({ toMs }) => isNear(toMs, outage.fromMs)));
  if (hasFlapped && isNear(fromMs, outage.fromMs)) return true;
  return (
    outage.fromMs <= fromMs + bounds.errorMs &&
    fromMs <= outage.toMs + bounds.errorMs &&
    (wasUnwatched(outage.fromMs, truth) || truth.terms.some((term) => isNear(term.fromMs, outage.fromMs)))
  );
}

function hasTrueStart(claim: Claim, truth: Truth): boolean {
  return listOutages(claim, truth).some((outage) => startsWith(claim, outage, truth));
}

/** Whether the claim begins with an outage, ends with that or a later one, and has only short returns between. */
function hasHappened(claim: Claim, truth: Truth): boolean {
  const outages = listOutages(claim, truth);
  const endsWith = ({ toMs }: Span) =>
    claim.mayHaveEndedEarlier
      ? toMs <= claim.toMs + bounds.errorMs && wasUnwatched(toMs, truth)
      : isNear(claim.toMs, toMs);
  const mayBeMissed = (gap: Span) =>
    listWatched(truth).every((span) => overlapMs(span, gap) < (claim.isSite ? bounds.siteReturnMs : bounds.noticedMs));
  let hasBegun = false;
  return outages.some((outage, index) => {
    hasBegun &&= mayBeMissed({ fromMs: outages[index - 1]?.toMs ?? 0, toMs: outage.fromMs });
    hasBegun ||= startsWith(claim, outage, truth);
    return hasBegun && endsWith(outage);
  });
}

function* findMissingOutages(board: string, claims: readonly Claim[], truth: Truth): Generator<string> {
  const told = claims
    .filter(({ boards }) => boards.includes(board))
    .map(({ fromMs, toMs, isSite, mayHaveBegunEarlier }) => {
      const errorMs = isSite ? bounds.siteErrorMs : bounds.errorMs;
      return { fromMs: fromMs - (mayHaveBegunEarlier ? bounds.noticedMs : errorMs), toMs: toMs + errorMs };
    })
    .sort((one, other) => one.fromMs - other.fromMs);
  for (const outage of intersect(truth.outages.of(board), listWatched(truth))) {
    const toldMs = told.reduce(
      (untilMs, span) => (span.fromMs <= untilMs ? Math.max(untilMs, span.toMs) : untilMs),
      outage.fromMs,
    );
    if (outage.toMs - outage.fromMs >= bounds.noticedMs && toldMs < outage.toMs)
      yield `missing outage: ${board}, ${describeSpan(outage)}`;
  }
}

function* judgeElections(entries: readonly HistoryEntry[], truth: Truth): Generator<string> {
  const isOf = ({ boards, startsAt }: HistoryEntry, { leader, fromMs }: Term) =>
    boards?.[0] === leader && listTimes(startsAt, truth).some((timeMs) => isNear(timeMs, fromMs, 1_000));
  for (const entry of entries)
    if (!truth.terms.some((term) => isOf(entry, term))) yield `invented election: ${entry.title} at ${entry.startsAt}`;
  for (const [index, term] of truth.terms.entries()) {
    const before = truth.terms[index - 1];
    if (before === undefined || term.toMs - term.fromMs < bounds.electionMs) continue;
    const entry = entries.findLast((each) => isOf(each, term));
    const gapMs = term.fromMs - before.toMs;
    if (entry === undefined) yield `missing election: ${term.leader}, ${describeSpan(term)}`;
    else if (gapMs > (entry.severity === "info" ? bounds.electionMs + 2_000 : readBoundMs(entry)))
      yield `false time without a leader: ${gapMs} ms before ${describeSpan(term)}`;
  }
}

function* judgeBoots(entries: readonly HistoryEntry[], truth: Truth): Generator<string> {
  const untold = new Set(boardNames.flatMap((board) => truth.powerCuts.of(board)));
  // Entries with an exact time get their power cuts first.
  const rank = ({ mayHaveBegunEarlier }: HistoryEntry) => (mayHaveBegunEarlier ? 1 : 0);
  for (const entry of entries.toSorted((one, other) => rank(one) - rank(other))) {
    const { boards = [], title, mayHaveBegunEarlier } = entry;
    const times = listTimes(entry.startsAt, truth);
    // A group has the time of its first board.
    const laterMsMax = 1_000 + (boards.length > 1 ? bounds.noticedMs : 0);
    const fits = ({ toMs }: Span) =>
      times.some((ms) => toMs <= ms + laterMsMax && (mayHaveBegunEarlier || toMs >= ms - 1_000));
    const cuts = boards.flatMap((board) => truth.powerCuts.of(board).find((cut) => untold.has(cut) && fits(cut)) ?? []);
    for (const cut of cuts) untold.delete(cut);
    const hasStep = cuts.some((cut) =>
      truth.clocks.slice(1).some(({ fromMs }) => fromMs < cut.toMs + bounds.noticedMs),
    );
    const starts = cuts.map(({ fromMs }) => fromMs);
    const areApart = Math.max(...starts) - Math.min(...starts) > 2 * bounds.noticedMs;
    const spans = cuts.map(describeSpan).join(", ");
    if (cuts.length < boards.length) yield `invented boot: ${title} at ${times.join(" or ")}`;
    else if (!hasStep && cuts.some(({ fromMs, toMs }) => toMs - fromMs > readBoundMs(entry)))
      yield `false time without power: ${spans}`;
    else if (areApart && !mayHaveBegunEarlier && !starts.some((ms) => wasUnwatched(ms, truth)))
      yield `separate power cuts in one entry: ${spans}`;
  }
  for (const cut of untold) yield `missing boot: ${describeSpan(cut)}`;
}

/** Reads `at most 3 minutes` as a person does. */
function readBoundMs({ detail = "" }: HistoryEntry): number {
  const [, count, unit] = /at most (\d+) (second|minute)/.exec(detail) ?? [];
  return count === undefined ? Number.POSITIVE_INFINITY : Number(count) * (unit === "minute" ? 60_000 : 1000);
}
