/** Checks the time windows for replacing pods, with the leader's clock and each board's time zone. Pure. */

import { timeZoneAnnotation } from "#api/board-labels.ts";
import type { Node } from "#api/kinds/node.ts";
import { findTimeZone } from "#api/rules/cron-job/time-zone.ts";
import type { RolloutHours } from "../hours.ts";
import { checkTimeWindow } from "../next-version.ts";

/** Why pods on this board must not be replaced now; undefined if they may. */
export type ClosedFor = (node: Node | undefined) => string | undefined;

/** Returns a function that checks the rollout hours for a board. `nowMs` is undefined while the clock may be wrong. */
export function createHoursCheck(
  hours: RolloutHours | undefined,
  nowMs: number | undefined,
  purpose: "fetch" | "switch" = "switch",
): ClosedFor {
  if (!hours?.[purpose]?.length) return () => undefined;
  const byZone = new Map<string, string | undefined>();
  return (node) => {
    const name = hours.timeZone ?? node?.metadata.annotations?.[timeZoneAnnotation] ?? "UTC";
    return byZone.getOrInsertComputed(
      name,
      () => checkTimeWindow(purpose, hours, { nowMs, zone: findTimeZone(name) ?? "UTC" })?.message,
    );
  };
}

/** Time until the next check of the time windows. They open at whole minutes, and long timers miss clock changes. */
export function msUntilNextMinute(nowMs: number | undefined): number {
  return 60_000 - ((nowMs ?? 0) % 60_000);
}
