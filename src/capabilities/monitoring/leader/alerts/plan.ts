/**
 * Decides which alerts of one receiver begin and end. The result is written to the receiver's status before anything is
 * sent, so an alert keeps its id and is not lost when the leader changes.
 */

import { formatTime, parseTime } from "#api/meta/time.ts";
import { chooseSurplus } from "#lib/choose-surplus.ts";
import { fnv1a } from "#lib/fnv.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import {
  endMs,
  findEndMs,
  isAbsence,
  isSiteAway,
  lastsMs,
  type Problem,
} from "#telemetry/attention/lasting-problems.ts";
import { findProblemEnd, type ProblemView } from "#telemetry/attention/problem-absence.ts";
import type { Sighting } from "#telemetry/topics/fleet-view.ts";
import type { Alert, AlertReceiver } from "../../contract/alert-receiver.ts";
import { receiverProblemId } from "../outlet-troubles.ts";

export interface AlertView extends ProblemView {
  readonly isCordoned: (node: string) => boolean;
  /** Lists the boards of the site whose absence has this key. */
  readonly listSiteBoards: (key: string) => readonly string[];
  /** By how much this leader's clock has been set forward since it has dated the alert with this id. */
  readonly findClockStepMs: (id: string) => number;
  readonly nowMs: number;
}

export interface AlertPlan {
  readonly alerts: readonly Alert[];
  /** The delay after which to plan again even if nothing changes; `Infinity` for never. */
  readonly againMs: number;
}

/** When an alert is sent, other problems at least this old are included: a site's boards go offline seconds apart. */
const joinsMs = 4_000;
/** The limit for each group: the three of open alerts, and ended alerts that await delivery. */
const alertsMax = lifetimes.alerts.countMax;
const quietAlertsMax = 10;
/** The key of the single alert that summarizes all alerts beyond the limit. */
const overflow = "more";
/** A problem that seems older than this was probably dated by a board whose clock is wrong. */
const ageMsMax = 90 * 24 * 60 * 60_000;

export function planAlerts(receiver: AlertReceiver, view: AlertView): AlertPlan {
  const { problems, nowMs, monotonicMs } = view;
  const known = receiver.status.alerts ?? [];
  const lasting = known.filter(({ endsAt }) => endsAt === undefined);
  const open = new Set(lasting.map(({ problem }) => problem));
  const silenceMs = (parseTime(receiver.spec.silencedUntil ?? "") ?? 0) - nowMs;
  const waiting = Array.from(problems).filter(
    ([key, problem]) =>
      !open.has(key) && problem.goneMs === undefined && shouldAlertReceiver(receiver, key, problem, view),
  );
  const problemAgeMs = ([, { firstSeenMs, heldUntilMs = firstSeenMs }]: Entry) =>
    monotonicMs - Math.max(firstSeenMs, heldUntilMs);
  const due =
    silenceMs <= 0 && waiting.some((each) => problemAgeMs(each) >= lastsMs)
      ? waiting.filter((each) => problemAgeMs(each) >= joinsMs)
      : [];
  const { taken, left } = splitAtAlertLimits(due, lasting);
  const more = left.length > 0 && !open.has(overflow) ? [[overflow, summarizeExcessProblems(left)] as const] : [];

  // The overflow alert ends together with the next other alert, or at once if it is the last.
  const overflowMs = left.length > 0 ? undefined : open.size > 1 ? joinsMs : endMs;
  const findEnd = ({ problem, node }: Alert): Sighting | undefined => {
    if (problem !== overflow)
      return findProblemEnd(problem, node === undefined ? view.listSiteBoards(problem) : [node], view);
    return overflowMs === undefined ? undefined : { ms: monotonicMs - overflowMs, mayBeEarlier: false };
  };
  const ends = new Map(lasting.map((alert) => [alert, findEnd(alert)]));
  const endsInMs = new Map(
    Array.from(ends).flatMap(([alert, end]) => (end ? [[alert, end.ms + findEndMs(alert.problem) - monotonicMs]] : [])),
  );
  const isEnding = endsInMs.values().some((ms) => ms <= 0);
  const after = known.map((alert) => {
    const end = ends.get(alert);
    return end && isEnding && (endsInMs.get(alert) ?? endMs) <= endMs - joinsMs ? endAlert(alert, end, view) : alert;
  });

  const delays = [silenceMs, ...waiting.map((each) => lastsMs - problemAgeMs(each)), ...endsInMs.values()];
  return {
    alerts: [
      ...dropOldestUnsentAlerts(after),
      ...[...taken, ...more].map(([key, problem]) => startAlert(key, problem, receiver, view)),
    ],
    againMs: delays.filter((ms) => ms > 0).reduce((one, other) => Math.min(one, other), Number.POSITIVE_INFINITY),
  };
}

type Entry = readonly [key: string, problem: Problem];

function shouldAlertReceiver(
  { metadata, spec }: AlertReceiver,
  key: string,
  problem: Problem,
  { isCordoned }: AlertView,
): boolean {
  const { severity, about = [], namespaces = [], nodes = [] } = spec.match ?? {};
  if (key === receiverProblemId(metadata.name)) return false;
  if (problem.nodes.length > 0 && problem.nodes.every(isCordoned)) return false;
  return (
    (severity !== "critical" || problem.details.severity === "critical") &&
    (about.length === 0 || problem.about.some((subject) => about.includes(subject))) &&
    (namespaces.length === 0 || problem.namespaces.some((name) => namespaces.includes(name))) &&
    (nodes.length === 0 || problem.nodes.some((node) => nodes.includes(node)))
  );
}

/**
 * Limits boards, namespaces and the rest separately, so that failing pods cannot hide a lost board or a failed backup.
 * When the namespaces' group is full, a quiet namespace still has a few places.
 */
function splitAtAlertLimits(due: readonly Entry[], open: readonly Alert[]) {
  const counts = new Map<string, number>();
  const countOf = (name: string) => counts.get(name) ?? 0;
  const count = (key: string, namespace: string | undefined) => {
    for (const name of [findAlertGroup(key, namespace), `/${namespace}`]) counts.set(name, countOf(name) + 1);
  };
  for (const { problem, namespace } of open) if (problem !== overflow) count(problem, namespace);
  const taken: Entry[] = [];
  const left: Entry[] = [];
  const sorted = due.toSorted(([, one], [, other]) => one.details.severity.localeCompare(other.details.severity));
  for (const entry of sorted) {
    const [key, { details }] = entry;
    const isQuiet = details.namespace !== undefined && countOf(`/${details.namespace}`) < quietAlertsMax;
    const isTaken = countOf(findAlertGroup(key, details.namespace)) < (isQuiet ? 2 * alertsMax : alertsMax);
    if (isTaken) count(key, details.namespace);
    (isTaken ? taken : left).push(entry);
  }
  return { taken, left };
}

function findAlertGroup(key: string, namespace: string | undefined): "boards" | "namespaces" | "fleet" {
  if (namespace !== undefined) return "namespaces";
  return key.startsWith("node.") || isSiteAway(key) ? "boards" : "fleet";
}

function summarizeExcessProblems(left: readonly Entry[]): Problem {
  return {
    details: {
      severity: left.some(([, { details }]) => details.severity === "critical") ? "critical" : "warning",
      title: `${left.length} more problems`,
      advice: "See all of them: bramble status",
    },
    about: [],
    namespaces: [],
    failingPods: [],
    sinceMs: left[0]?.[1].sinceMs ?? 0,
    nodes: [],
    began: { ms: left[0]?.[1].firstSeenMs ?? 0, mayBeEarlier: false },
    firstSeenMs: left[0]?.[1].firstSeenMs ?? 0,
  };
}

function startAlert(key: string, problem: Problem, { spec }: AlertReceiver, { nowMs, monotonicMs }: AlertView): Alert {
  const { log, ...details } = problem.details;
  const { sinceMs, began } = problem;
  const isDatePlausible = sinceMs < began.ms && began.ms - sinceMs < ageMsMax;
  // The objects know when a problem began, except for an absence: a board is marked as lost only when a leader misses it.
  const isStartUnknown = began.mayBeEarlier && (isAbsence(key) || !isDatePlausible);
  return {
    id: `${Math.floor(nowMs / 1000).toString(36)}-${fnv1a(key).toString(36)}`,
    problem: key,
    ...details,
    // Logs may contain secrets, so only a receiver that asks for them gets them.
    ...(spec.logLines === true && log !== undefined && { log }),
    startsAt: formatTime(nowMs - monotonicMs + (isDatePlausible ? sinceMs : began.ms)),
    ...(isStartUnknown && { mayHaveBegunEarlier: true }),
  };
}

function endAlert(alert: Alert, end: Sighting, { nowMs, monotonicMs, findClockStepMs }: AlertView): Alert {
  const startMs = (parseTime(alert.startsAt) ?? 0) + findClockStepMs(alert.id);
  const goneMs = nowMs - monotonicMs + end.ms;
  // Alertmanager refuses an end before the beginning, which an earlier leader's wrong clock would give.
  const isMisdated = goneMs < startMs;
  return {
    ...alert,
    startsAt: formatTime(startMs),
    endsAt: formatTime(Math.max(goneMs, startMs)),
    ...(isMisdated && { mayHaveBegunEarlier: true }),
    ...((isMisdated || end.mayBeEarlier) && { mayHaveEndedEarlier: true }),
  };
}

/** Drops the oldest of the incidents that began and ended before they could be sent, from the namespace with the most. */
function dropOldestUnsentAlerts(alerts: readonly Alert[]): readonly Alert[] {
  const unsent = alerts.filter(({ endsAt, isSent }) => endsAt !== undefined && isSent !== true);
  const dropped = new Set(chooseSurplus(unsent, unsent.length - alertsMax, ({ namespace = "" }) => [namespace]));
  return alerts.filter((alert) => !dropped.has(alert));
}

export interface Batch {
  readonly status: "firing" | "resolved";
  readonly alerts: readonly Alert[];
}

/** The alerts of the next message. An incident's end is sent before a later incident of the same problem. */
export function nextAlertBatch(alerts: readonly Alert[]): Batch | undefined {
  const ends = alerts.filter(({ isSent, endsAt }) => isSent === true && endsAt !== undefined);
  if (ends.length > 0) return { status: "resolved", alerts: ends };
  const unsent = alerts.filter(({ isSent }) => isSent !== true);
  const past = unsent.filter(({ endsAt }) => endsAt !== undefined);
  return unsent.length === 0 ? undefined : { status: "firing", alerts: past.length > 0 ? past : unsent };
}

export function markBatchDelivered(alerts: readonly Alert[], { status, alerts: sent }: Batch): readonly Alert[] {
  const ids = new Set(sent.map(({ id }) => id));
  if (status === "resolved") return alerts.filter(({ id }) => !ids.has(id));
  return alerts.map((alert) => (ids.has(alert.id) ? { ...alert, isSent: true } : alert));
}
