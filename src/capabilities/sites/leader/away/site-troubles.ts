/** Replaces the problems that the absence of a site causes by one problem for the site. Pure. */

import { formatTime, parseTime } from "#api/meta/time.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { siteAwayId } from "#telemetry/attention/lasting-problems.ts";
import { offlineTroubleId } from "#telemetry/attention/plan.ts";
import type { Findings, Trouble } from "#telemetry/attention/trouble.ts";
import type { Application } from "#telemetry/verdicts/application.ts";
import { findSiteAlertDelayMs } from "../../contract/alert-delay.ts";
import type { Absence, SitesPlan } from "./plan.ts";

/** A cut may cause a problem, such as a failed copy, this long before the boards count as offline. */
const noticeMsMax = 30_000;

type TroubleEntry = readonly [id: string, trouble: Trouble];

export function mergeSiteTroubles(found: Findings, plan: SitesPlan, applications: readonly Application[]): void {
  const unknown = applications.filter(({ isOutOfReach }) => isOutOfReach);
  const critical = new Set<string>();
  const unmerged = new Map(found.troubles);
  for (const [id, trouble] of found.troubles) {
    const boards = listCausingBoards(id, trouble, unknown);
    const [absence] = boards.flatMap((board) => plan.absences.get(board) ?? []);
    if (absence?.kind === "alive") {
      if (isOfflineTrouble(id, trouble)) found.add(id, withObserverAdvice(trouble, absence));
    } else if (absence === undefined) {
      // Copies and backups need a moment to catch up after the return.
      if (!found.wasFoundBefore(id) && trouble.causedBy?.some((board) => plan.returned.has(board)))
        found.troubles.delete(id);
    } else if (!isOlderThanAbsence(found, id, trouble, absence)) {
      found.troubles.delete(id);
      if (absence.kind !== "away" && isOfflineTrouble(id, trouble)) found.held.set(id, trouble);
      if (trouble.severity === "critical") critical.add(absence.site.name);
    }
  }
  for (const site of plan.sites) {
    const absence = plan.absences.get(site.boards[0]?.metadata.name ?? "");
    if (absence?.kind !== "away") continue;
    const [id, trouble] = findLoneBoardTrouble(absence, unmerged) ?? buildSiteTrouble(absence);
    const severity = critical.has(site.name) ? "critical" : "warning";
    const delayMs = findSiteAlertDelayMs(site);
    found.addFrom(id, { ...trouble, severity }, delayMs === 0 ? 0 : absence.sinceMs + delayMs);
    if (!found.troubles.has(id)) found.held.set(id, trouble);
  }
  found.scheduleRecheck(plan.recheckMs);
}

function isOfflineTrouble(id: string, { node = "" }: Trouble): boolean {
  return id === offlineTroubleId(node);
}

/** Lists the boards whose absence would explain the problem. `unknown` are the applications with boards out of reach. */
function listCausingBoards(id: string, trouble: Trouble, unknown: readonly Application[]): readonly string[] {
  const { node = "", namespace, workload, causedBy, isPast } = trouble;
  if (isOfflineTrouble(id, trouble)) return [node];
  if (causedBy !== undefined || isPast === true) return causedBy ?? [];
  const isConcerned = (each: Application) =>
    each.namespace === namespace && each.resource === workload?.resource && each.name === workload.name;
  return unknown.find(isConcerned)?.offline ?? [];
}

/** A problem from before the absence stays, because its alert would otherwise be reported as resolved. */
function isOlderThanAbsence(found: Findings, id: string, trouble: Trouble, { kind, sinceMs }: Absence): boolean {
  if (kind === "returning" && found.wasFoundBefore(id)) return true;
  // Under a flapping link, some boards miss the short returns. So an early loss alone is no problem of its own.
  const since = found.findEarlierSince(id) ?? (isOfflineTrouble(id, trouble) ? undefined : trouble.since);
  return (parseTime(since ?? "") ?? sinceMs) < sinceMs - noticeMsMax;
}

function withObserverAdvice(trouble: Trouble, { observer }: Absence): Trouble {
  const command = "journalctl -u bramble";
  const advice = `${observer} still reaches it, so it has power, and its pods may be running. Check its way to the voters, and its log: ${command}`;
  return { ...trouble, advice, command };
}

/** A board that is alone in its LAN keeps its own problem, whose title names the board instead of a range of addresses. */
function findLoneBoardTrouble({ site }: Absence, troubles: ReadonlyMap<string, Trouble>): TroubleEntry | undefined {
  if (site.isLabelled || site.boards.length > 1) return undefined;
  const id = offlineTroubleId(site.boards[0]?.metadata.name ?? "");
  const trouble = troubles.get(id);
  return trouble && [id, trouble];
}

function buildSiteTrouble({ site, sinceMs }: Absence): TroubleEntry {
  const nodes = site.boards.map(({ metadata }) => metadata.name);
  const command = "bramble sites";
  const trouble: Trouble = {
    severity: "warning",
    title: `The site ${site.name} is away`,
    advice: `Check its uplink and power. While its boards (${formatBoardNames(nodes)}) have power, their pods and BoardJobs keep running; CronJobs, copies and backups wait. See what it can do alone: ${command}`,
    command,
    kind: "Site",
    name: site.name,
    nodes,
    since: formatTime(sinceMs),
  };
  return [siteAwayId(site.name), trouble];
}
