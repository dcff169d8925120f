/** Says in a few words whether all is well. It never says so on missing, hidden or old data. Pure. */
import type { Verdict } from "#protocol/telemetry/verdict.ts";
import type { BoardStatus } from "./board-status.ts";
import type { AttentionState } from "./fleet-state.ts";
import { formatCount } from "./format-values.ts";
import type { Tone } from "./tone.ts";

export interface FleetSight {
  readonly isConnected: boolean;
  /** Whether all retained messages have arrived. */
  readonly isLoaded: boolean;
  /** Whether the user's roles hide a part of the fleet. */
  readonly isPartial: boolean;
  readonly lacksLeader: boolean;
  readonly problems: readonly Pick<AttentionState, "severity">[];
  readonly boards: readonly BoardStatus[];
  /** One for each application. */
  readonly verdicts: readonly Verdict[];
}

interface Judgement {
  readonly tone: Tone;
  readonly words: string;
}

export function judgeFleet(sight: FleetSight): Judgement & { readonly figures: string } {
  const { boards, verdicts } = sight;
  const ready = boards.filter((status) => status === "ready" || status === "degraded").length;
  const troubled = verdicts.filter(isTroubled).length;
  const applications = formatCount(verdicts.length, "application");
  const figures = [
    boards.length > 0 && `${ready} of ${formatCount(boards.length, "board")} up`,
    verdicts.length > 0 && (troubled > 0 ? `${troubled} of ${applications} in trouble` : applications),
  ];
  return { ...judge(sight), figures: figures.filter(Boolean).join(" · ") };
}

function judge(sight: FleetSight): Judgement {
  const { isConnected, isLoaded, isPartial, lacksLeader, problems, boards, verdicts } = sight;
  if (!isConnected) return { tone: "quiet", words: "The present state is unknown" };
  if (lacksLeader) return { tone: "bad", words: "The fleet has no leader." };
  if (problems.length > 0) {
    const tone = problems.some(({ severity }) => severity === "critical") ? "bad" : "warning";
    return {
      tone,
      words: `${formatCount(problems.length, "problem")} ${problems.length === 1 ? "needs" : "need"} you`,
    };
  }
  const isUnknown = verdicts.some(({ state }) => state === "Unknown");
  if (isUnknown || verdicts.some(isTroubled) || boards.some((status) => status !== "ready"))
    return { tone: "warning", words: "Not all is well" };
  if (!isLoaded) return { tone: "quiet", words: "Checking…" };
  return isPartial
    ? { tone: "quiet", words: "No trouble in the part that you see" }
    : { tone: "good", words: "All is well" };
}

function isTroubled({ state }: Verdict): boolean {
  return state === "Down" || state === "Degraded";
}
