import type { Verdict } from "#protocol/telemetry/verdict.ts";

/** In its overview, a voter of 0.9.0 sends the state `Unknown` as `Degraded` with a time. */
export function restoreUnknownVerdict(verdict: Verdict): Verdict {
  return verdict.since === undefined ? verdict : { ...verdict, state: "Unknown" };
}
