/** Decides when a problem's entry begins, counts a repetition, and ends. Pure. */

import { findEndMs, isAbsence, isSiteAway, lastsMs, type Problem } from "#telemetry/attention/lasting-problems.ts";
import { findProblemEnd, type ProblemView } from "#telemetry/attention/problem-absence.ts";
import type { Sighting } from "#telemetry/topics/fleet-view.ts";
import type { HistoryDraft, HistoryEnd } from "../../contract/draft.ts";
import { describeEntry, formatEntryId } from "./describe-entry.ts";

/** A problem that has an entry. */
export interface Incident {
  readonly id: string;
  readonly namespace: string | undefined;
  readonly boards: readonly string[];
  readonly count: number;
  /** The number of its entry among those of a problem that keeps returning. */
  readonly turn: number;
  readonly isCritical: boolean;
  /** Whether its entry is open. That of a flapping problem stays so while the problem is absent. */
  readonly isOpen: boolean;
  /** When the entry began, by the monotonic clock, which no correction of the date moves. Unset if it is inherited. */
  readonly beganMs?: number | undefined;
  readonly ended?: Sighting | undefined;
  /** An earlier leader has recorded it, and this one has not seen it yet. */
  readonly isInherited?: boolean;
}

/** By the keys of their problems. */
export type Incidents = ReadonlyMap<string, Incident>;

export interface IncidentView extends ProblemView {
  /** When this voter started, by the monotonic clock. */
  readonly startedMs: number;
  readonly nowMs: number;
}

export interface IncidentPlan {
  readonly incidents: Incidents;
  readonly drafts: readonly HistoryDraft[];
  readonly ends: readonly HistoryEnd[];
  /** The delay after which to plan again even if nothing changes; `Infinity` for never. */
  readonly againMs: number;
}

/** After a power cut, boards and pods get this long to start. */
const startMs = 45_000;
/** After a power cut, a crash loop takes this long to show again. */
const inheritedMs = 2 * 60_000;
/** A problem that returns within this time continues its entry. */
const repeatMs = 10 * 60_000;
/** From this count on, ends are not written, and the count only when it has doubled. */
const flappingCount = 3;
/** Each outage has an entry of its own. But if it keeps returning, the last of so many counts the rest. */
const outagesApartMax = 5;

interface Step {
  readonly incident: Incident | undefined;
  readonly draft?: HistoryDraft;
  readonly end?: HistoryEnd;
  readonly againMs?: number;
}

export function planIncidents(before: Incidents, view: IncidentView): IncidentPlan {
  const steps = Array.from(new Set([...before.keys(), ...view.problems.keys()]), (key): [string, Step] => {
    const problem = view.problems.get(key);
    const isPresent = problem !== undefined && problem.goneMs === undefined;
    return [key, isPresent ? planPresent(key, problem, before, view) : planAbsent(key, before.get(key), view)];
  });
  return {
    incidents: new Map(steps.flatMap(([key, { incident }]) => (incident === undefined ? [] : [[key, incident]]))),
    drafts: steps.flatMap(([, { draft }]) => draft ?? []),
    ends: steps.flatMap(([, { end }]) => end ?? []),
    againMs: steps.reduce((min, [, { againMs = min }]) => Math.min(min, againMs), Number.POSITIVE_INFINITY),
  };
}

function planPresent(key: string, problem: Problem, before: Incidents, view: IncidentView): Step {
  const known = before.get(key);
  const { details, nodes: boards, began } = problem;
  const isApart = known?.ended !== undefined && isAbsence(key) && known.count === 1 && known.turn < outagesApartMax;
  const continued = isApart ? undefined : known;
  const isCritical = details.severity === "critical" || continued?.isCritical === true;
  const toDraft = ({ id, count }: Incident): HistoryDraft => ({
    ...describeEntry(key, problem),
    id,
    count,
    severity: isCritical ? "critical" : "warning",
    isOpen: true,
    agoMs: view.monotonicMs - began.ms,
    mayHaveBegunEarlier: began.mayBeEarlier,
  });
  if (known !== undefined && known.ended === undefined) {
    const incident = { ...known, boards, isCritical, isInherited: false };
    return isCritical === known.isCritical ? { incident } : { incident, draft: toDraft(incident) };
  }
  const againMs =
    Math.max(findUntoldMs(key, problem, before, view) + lastsMs, view.startedMs + startMs) - view.monotonicMs;
  if (againMs > 0) return { incident: known, againMs };
  const count = (continued?.count ?? 0) + 1;
  const incident = {
    id: continued?.id ?? formatEntryId(key, view.nowMs),
    namespace: details.namespace,
    boards,
    count,
    turn: continued?.turn ?? (known?.turn ?? 0) + 1,
    isCritical,
    isOpen: true,
    beganMs: continued === undefined ? began.ms : continued.beganMs,
  };
  const isDue = continued?.isOpen !== true || isCritical !== continued.isCritical || Number.isInteger(Math.log2(count));
  return isDue ? { incident, draft: toDraft(incident) } : { incident };
}

/** Returns since when no entry tells of the problem. A board may come back a little later than the rest of its site. */
function findUntoldMs(
  key: string,
  { began, nodes: [board = ""] }: Problem,
  told: Incidents,
  { problems }: IncidentView,
): number {
  if (!key.endsWith(".offline")) return began.ms;
  const site = problems
    .entries()
    .find(([other, { nodes }]) => isSiteAway(other) && told.has(other) && nodes.includes(board));
  return Math.max(began.ms, site?.[1].goneMs ?? began.ms);
}

function planAbsent(key: string, known: Incident | undefined, view: IncidentView): Step {
  if (known === undefined) return { incident: undefined };
  const { id, namespace, count, boards, beganMs, ended } = known;
  if (ended === undefined) {
    const end = findProblemEnd(key, boards, view);
    if (end === undefined) return { incident: known };
    const againMs = end.ms + (known.isInherited && !isAbsence(key) ? inheritedMs : findEndMs(key)) - view.monotonicMs;
    return againMs > 0 ? { incident: known, againMs } : planAbsent(key, { ...known, ended: end }, view);
  }
  const endedAgoMs = view.monotonicMs - ended.ms;
  const lastedMs = beganMs === undefined ? undefined : ended.ms - beganMs;
  const isOver = endedAgoMs >= repeatMs;
  const isEnding = known.isOpen && (isOver || count < flappingCount);
  return {
    incident: isOver ? undefined : { ...known, isOpen: known.isOpen && !isEnding },
    ...(isEnding && { end: { id, namespace, count, endedAgoMs, lastedMs, mayHaveEndedEarlier: ended.mayBeEarlier } }),
    ...(!isOver && { againMs: repeatMs - endedAgoMs }),
  };
}
