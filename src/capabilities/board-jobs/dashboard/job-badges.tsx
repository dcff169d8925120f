/** The badges of a job's phase, a board's state and a run's outcome. */
import { Badge } from "../../../dashboard/parts/figures.tsx";
import type { Tone } from "../../../dashboard/state/tone.ts";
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
  Unable: "warning",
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

/** The number of boards in each state. */
export function BoardCounts({ status: { boards = [] } }: { readonly status: BoardJobStatus }) {
  if (boards.length === 0) return <span class="quiet">none selected</span>;
  return (
    <span class="badges">
      {Array.from(
        Map.groupBy(boards, ({ state }) => state),
        ([state, groups]) => (
          <Badge key={state} tone={tones[state]}>
            {`${groups.flatMap(({ names }) => names).length} ${state.toLowerCase()}`}
          </Badge>
        ),
      )}
    </span>
  );
}
