/** The text of a message for a person: what has happened, where, since when, and what to do. Pure. */

import { formatSpan } from "#lib/duration-text.ts";
import { utf8Length } from "#lib/utf8-length.ts";
import { describeImpact } from "#telemetry/attention/describe-impact.ts";
import { isSiteAway } from "#telemetry/attention/lasting-problems.ts";
import { attentionPage } from "#telemetry/attention/problem-page.ts";
import type { Alert } from "../../contract/alert-receiver.ts";
import { formatClockTime, formatZoneName, type LocalClock } from "./local-times.ts";
import type { Batch } from "./plan.ts";

export interface MessageSetting extends LocalClock {
  readonly fleet: string;
  readonly dashboardUrl: string;
}

export interface Message {
  readonly title: string;
  readonly body: string;
  /** The address of the dashboard's page for the alerts. */
  readonly link: string;
}

/** The `problem` of a test alert. */
export const testProblem = "test";

const alertsShown = 12;
const subjectsShown = 3;

/**
 * Composes the most detailed message that takes at most `bytesMax` once `render` has formatted it for the receiver.
 * A group loses its last alerts, and a single alert its oldest log lines.
 */
export function composeMessage(
  batch: Batch,
  setting: MessageSetting,
  bytesMax: number,
  render: (message: Message) => string,
): Message {
  const title = formatTitle(batch);
  const [page, otherPage] = new Set(batch.alerts.map((alert) => alert.page ?? attentionPage));
  const link = setting.dashboardUrl + (otherPage === undefined ? page : attentionPage);
  const fits = (body: string) => utf8Length(render({ title, body, link })) <= bytesMax;
  const bodies = listBodies(batch, setting);
  let body = bodies.find(fits) ?? bodies.at(-1) ?? "";
  while (body.length > 1 && !fits(body)) body = `${body.slice(0, body.length * 0.9 - 1).toWellFormed()}…`;
  return { title, body, link };
}

export function formatAlertLink({ page = attentionPage }: Alert, { dashboardUrl }: MessageSetting): string {
  return dashboardUrl + page;
}

function formatLogLines(lines: readonly string[]): readonly string[] {
  return lines.length > 1 ? ["Its last log lines:", ...lines] : lines.map((line) => `Its last log line: ${line}`);
}

function formatTitle({ status, alerts }: Batch): string {
  const sorted = sortByUrgency(alerts);
  const [first] = sorted;
  if (first !== undefined && alerts.length === 1)
    return status === "resolved" ? `Resolved: ${formatEndTitle(first)}` : first.title;
  const prefix = status === "resolved" ? "Resolved: " : "";
  if (first !== undefined && isAbsence(first)) return prefix + formatAbsenceTitle({ status, alerts }, first);
  const subjects = [...new Set(sorted.flatMap(({ subject, node }) => subject ?? node ?? []))];
  const named = subjects.slice(0, subjectsShown).join(", ") + (subjects.length > subjectsShown ? " and others" : "");
  return `${prefix}${alerts.length} problems${named === "" ? "" : ` with ${named}`}`;
}

/** Names the boards or the site that are away, because they are the likely cause of the message's other problems. */
function formatAbsenceTitle({ status, alerts }: Batch, first: Alert): string {
  const isOver = status === "resolved";
  const boardCount = isBoardOffline(first) ? alerts.filter(isBoardOffline).length : 0;
  const single = isOver ? formatEndTitle(first) : first.title;
  const cause = boardCount > 1 ? `${boardCount} boards are ${isOver ? "back" : "offline"}` : single;
  const more = alerts.length - Math.max(boardCount, 1);
  return more === 0 ? cause : `${cause} (and ${more} more ${more === 1 ? "problem" : "problems"})`;
}

function formatEndTitle(alert: Alert): string {
  const { problem, title } = alert;
  if (isAbsence(alert)) return title.replace(/(offline|away)$/, "back");
  return problem.startsWith("approval.") ? title.replace(" waits for ", " no longer waits for ") : title;
}

/** Lists the possible bodies, from the most detailed to the shortest. */
function listBodies({ status, alerts }: Batch, setting: MessageSetting): readonly string[] {
  const [first] = alerts;
  if (first !== undefined && alerts.length === 1) {
    const when = `${capitalize(describePlaceAndTime(first, setting))} ${formatZoneName(setting)}.`;
    if (status === "resolved") return [when];
    const lines = [describeImpact(first), when, first.advice].filter(Boolean);
    const log = first.log?.split("\n") ?? [];
    const logs = log.length === 0 ? [[]] : log.map((_, skipped) => formatLogLines(log.slice(skipped)));
    return logs.map((each) => [...lines, ...each].join("\n"));
  }
  const shown = sortByUrgency(alerts).slice(0, alertsShown);
  return shown.map((_, dropped) => {
    const kept = shown.slice(0, shown.length - dropped);
    const more = kept.length < alerts.length ? `And ${alerts.length - kept.length} more. ` : "";
    return [...formatGroup({ status, alerts: kept }, setting), `${more}Times are ${formatZoneName(setting)}.`].join(
      "\n",
    );
  });
}

/** Lists the alerts. Those with the same advice stand together, with that advice once below them. */
function formatGroup({ status, alerts }: Batch, setting: MessageSetting): readonly string[] {
  const formatItem = (alert: Alert) => {
    const when = capitalize(describePlaceAndTime(alert, setting));
    if (status === "resolved") return [`• ${formatEndTitle(alert)}. ${when}.`];
    const sentences = [`• ${alert.title}.`, `${when}.`, describeImpact(alert)].filter(Boolean);
    return [sentences.join(" "), ...formatLogLines(alert.log?.split("\n").slice(-1) ?? [])];
  };
  const byAdvice = Map.groupBy(alerts, ({ advice }) => (status === "firing" ? advice : undefined));
  return Array.from(byAdvice).flatMap(([advice, same]) => [...same.flatMap(formatItem), ...(advice ? [advice] : [])]);
}

/** Returns words such as `on shed since 14:02`, or `it lasted 2 minutes, from 14:02 to 14:04`. */
function describePlaceAndTime(alert: Alert, setting: MessageSetting): string {
  const { problem, title, boards = alert.node, startsAt, endsAt } = alert;
  const start = formatClockTime(startsAt, setting);
  if (problem === testProblem) return `sent at ${start}`;
  const isPlaceKnown = boards === undefined || isAbsence(alert) || title.split(/[\s:,]+/).includes(boards);
  const place = isPlaceKnown ? "" : `on ${boards} `;
  if (endsAt === undefined) return `${place}since ${alert.mayHaveBegunEarlier ? "at least " : ""}${start}`;
  const duration = formatSpan(Date.parse(endsAt) - Date.parse(startsAt), alert);
  const lasted = isAbsence(alert) ? "it was away for" : "it lasted";
  return `${place}${lasted} ${duration}, from ${start} to ${formatClockTime(endsAt, setting)}`;
}

/** Puts absent boards and sites first, as they cause other problems, and then critical alerts before warnings. */
function sortByUrgency(alerts: readonly Alert[]): readonly Alert[] {
  return alerts.toSorted(
    (one, other) => Number(isAbsence(other)) - Number(isAbsence(one)) || one.severity.localeCompare(other.severity),
  );
}

function isBoardOffline({ problem }: Alert): boolean {
  return /^node\..*\.offline$/.test(problem);
}

function isAbsence(alert: Alert): boolean {
  return isBoardOffline(alert) || isSiteAway(alert.problem);
}

function capitalize(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}
