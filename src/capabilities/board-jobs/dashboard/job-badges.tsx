/** The badges of a job's phase, a board's state and a run's outcome. */
import { BoardCounts } from "#dashboard/parts/board-counts.tsx";
import { Badge } from "#dashboard/parts/figures.tsx";
import type { Tone } from "#dashboard/state/tone.ts";
import type { BoardJobPhase, BoardJobStatus, BoardState } from "../contract/board-job-status.ts";
import type { Outcome, Run } from "../contract/run.ts";
import { formatOutcome } from "../contract/run-words.ts";

const tones: Readonly<Record<BoardJobPhase | BoardState | Outcome, Tone>> = {
  Complete: "good",
  Ready: "good",
  Scheduled: "good",
  Succeeded: "good",
  Running: "busy",
  Unaware: "busy",
  Held: "quiet",
  Halted: "warning",
  Missed: "warning",
  Suspended: "warning",
  Waiting: "warning",
  Failed: "bad",
  Interrupted: "bad",
  Refused: "bad",
  TimedOut: "bad",
};

interface StateBadgeProps {
  readonly state: BoardJobPhase | BoardState | undefined;
  /** Makes the badge grey, for a board that is offline. */
  readonly isLastKnown?: boolean;
}

export function StateBadge({ state, isLastKnown = false }: StateBadgeProps) {
  return <Badge tone={state === undefined || isLastKnown ? "quiet" : tones[state]}>{state ?? "New"}</Badge>;
}

export function RunBadge({ run }: { readonly run: Run }) {
  return <Badge tone={tones[run.outcome]}>{formatOutcome(run)}</Badge>;
}

export function JobCounts({ status: { boards = [] } }: { readonly status: BoardJobStatus }) {
  return <BoardCounts groups={boards} look={(state) => ({ words: state.toLowerCase(), tone: tones[state] })} />;
}
