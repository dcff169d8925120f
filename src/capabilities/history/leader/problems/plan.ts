/** Decides when a problem's entry begins, counts a repetition, and ends. Pure. */
import { findEndMs, lastsMs, type Problem } from "#telemetry/attention/lasting-problems.ts";
import { type ProblemView, problemAbsentForMs } from "#telemetry/attention/problem-absence.ts";
import type { HistoryDraft, HistoryEnd } from "../../contract/draft.ts";
import { describeEntry, formatEntryId } from "./describe-entry.ts";

/** A problem that has an entry. */
export interface Incident {
  readonly id: string;
  readonly namespace: string | undefined;
  readonly node: string | undefined;
  readonly count: number;
  readonly isCritical: boolean;
  /** Whether its entry is open. That of a flapping problem stays so while the problem is absent. */
  readonly isOpen: boolean;
  /** When the entry began, by the monotonic clock, which no correction of the date moves. Unset if it is inherited. */
  readonly beganMs?: number | undefined;
  /** When the problem ended, by the monotonic clock. */
  readonly endedMs?: number | undefined;
  /** When the problem was first missed, by the monotonic clock. Unset while its board cannot report it. */
  readonly missedMs?: number | undefined;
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
    return [key, isPresent ? planPresent(key, problem, before.get(key), view) : planAbsent(key, before.get(key), view)];
  });
  return {
    incidents: new Map(steps.flatMap(([key, { incident }]) => (incident === undefined ? [] : [[key, incident]]))),
    drafts: steps.flatMap(([, { draft }]) => draft ?? []),
    ends: steps.flatMap(([, { end }]) => end ?? []),
    againMs: steps.reduce((min, [, { againMs = min }]) => Math.min(min, againMs), Number.POSITIVE_INFINITY),
  };
}

function planPresent(key: string, problem: Problem, known: Incident | undefined, view: IncidentView): Step {
  const { severity, namespace, node } = problem.details;
  const isCritical = severity === "critical" || known?.isCritical === true;
  const toDraft = ({ id, count }: Incident): HistoryDraft => ({
    ...describeEntry(key, problem),
    id,
    count,
    severity: isCritical ? "critical" : "warning",
    isOpen: true,
    agoMs: view.monotonicMs - problem.firstSeenMs,
  });
  if (known !== undefined && known.endedMs === undefined) {
    const incident = { ...known, node, isCritical, missedMs: undefined, isInherited: false };
    return isCritical === known.isCritical ? { incident } : { incident, draft: toDraft(incident) };
  }
  const againMs = Math.max(problem.firstSeenMs + lastsMs, view.startedMs + startMs) - view.monotonicMs;
  if (againMs > 0) return { incident: known, againMs };
  const count = (known?.count ?? 0) + 1;
  const incident = {
    id: known?.id ?? formatEntryId(key, view.nowMs),
    namespace,
    node,
    count,
    isCritical,
    isOpen: true,
    beganMs: known === undefined ? problem.firstSeenMs : known.beganMs,
  };
  const isDue = known?.isOpen !== true || isCritical !== known.isCritical || Number.isInteger(Math.log2(count));
  return isDue ? { incident, draft: toDraft(incident) } : { incident };
}

function planAbsent(key: string, known: Incident | undefined, view: IncidentView): Step {
  if (known === undefined) return { incident: undefined };
  const { id, namespace, count, node, beganMs, endedMs } = known;
  if (endedMs === undefined) {
    if (problemAbsentForMs({ problem: key, node }, view) === undefined)
      return { incident: { ...known, missedMs: undefined } };
    const { missedMs = view.monotonicMs } = known;
    const againMs = missedMs + (known.isInherited ? inheritedMs : findEndMs(key)) - view.monotonicMs;
    if (againMs > 0) return { incident: { ...known, missedMs }, againMs };
    return planAbsent(key, { ...known, endedMs: missedMs }, view);
  }
  const endedAgoMs = view.monotonicMs - endedMs;
  const lastedMs = beganMs === undefined ? undefined : endedMs - beganMs;
  const isOver = endedAgoMs >= repeatMs;
  const isEnding = known.isOpen && (isOver || count < flappingCount);
  return {
    incident: isOver ? undefined : { ...known, isOpen: known.isOpen && !isEnding },
    ...(isEnding && { end: { id, namespace, count, endedAgoMs, lastedMs } }),
    ...(!isOver && { againMs: repeatMs - endedAgoMs }),
  };
}
