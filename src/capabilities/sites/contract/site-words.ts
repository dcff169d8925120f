/** The wording of a site's overview, for the command line and the dashboard. */
import { formatLocalTime } from "#lib/local-time.ts";
import type { SiteOverview } from "#protocol/telemetry/site-overview.ts";

export function describeSiteState({ awaySince, boards }: SiteOverview, nowMs: number): string {
  if (awaySince !== undefined) return `away since ${formatLocalTime(awaySince, nowMs)}`;
  const { length } = boards.filter(({ isOnline }) => isOnline);
  return length === boards.length ? "online" : `${length} of ${boards.length} online`;
}

/** Returns a board's name with its notes, such as `b2 (voter, offline)`. */
export function describeSiteBoard({ name, isOnline, isVoter, reachedBy }: SiteOverview["boards"][number]): string {
  const offline = reachedBy === undefined ? "offline" : `offline, but ${reachedBy} reaches it`;
  const notes = [...(isVoter ? ["voter"] : []), ...(isOnline ? [] : [offline])];
  return notes.length === 0 ? name : `${name} (${notes.join(", ")})`;
}

export function describeSiteAlone({ hasMajority }: SiteOverview): string {
  return hasMajority ? "runs, and can be changed" : "runs, but cannot be changed";
}

/** Returns the delay of the site's alert in the largest unit that is exact, such as `90m`. */
export function describeAlertDelay({ alertAfterMs }: SiteOverview): string {
  const seconds = alertAfterMs / 1_000;
  if (seconds === 0) return "at once";
  const [unit, size] = Object.entries({ d: 86_400, h: 3_600, m: 60 }).find(([, each]) => seconds % each === 0) ?? [
    "s",
    1,
  ];
  return `after ${seconds / size}${unit}`;
}
