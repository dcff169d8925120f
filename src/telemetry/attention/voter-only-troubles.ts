/** Problems of voter-only machines, which have no Node to show them. Pure. */
import type { VoterOnly } from "#api/rules/voter-only.ts";
import { repeatEveryMs } from "../availability/plan.ts";
import { type BoardFindings, faultAdvice, faultKind, voterAwayMs } from "./board-troubles.ts";
import type { Trouble } from "./trouble.ts";

export interface VoterOnlyView extends VoterOnly {
  /** The time of the machine's last message, in milliseconds since 1970; undefined while it is reachable. */
  readonly silentSinceMs: number | undefined;
}

export function voterOnlyTroubles({ node, health, silentSinceMs }: VoterOnlyView, nowMs: number): BoardFindings {
  // Polling is needed: no object changes when the machine goes offline or returns.
  const recheckMs = repeatEveryMs;
  if (silentSinceMs === undefined) {
    const troubles = health.map((row): [string, Trouble] => {
      const severity = row.isCritical === true ? "critical" : "warning";
      return [faultKind(row), { severity, title: `${node}: ${row.message}`, advice: faultAdvice(row) }];
    });
    return { troubles, recheckMs };
  }
  const trouble: Trouble = {
    severity: nowMs - silentSinceMs < voterAwayMs ? "warning" : "critical",
    title: `The voter ${node} is offline`,
    advice: "Check that its container or process runs, and that the other voters reach its address and ports.",
    since: new Date(silentSinceMs).toISOString(),
  };
  return { troubles: [["offline", trouble]], recheckMs };
}
