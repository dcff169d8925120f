/** The badges of the phase of a BoardSettings, and of its boards' states. */
import { BoardCounts } from "#dashboard/parts/board-counts.tsx";
import { Badge } from "#dashboard/parts/figures.tsx";
import type { Tone } from "#dashboard/state/tone.ts";
import {
  type BoardSettingsPhase,
  type BoardSettingsStatus,
  type BoardState,
  stateWords,
} from "../contract/board-settings-status.ts";

export const tones: Readonly<Record<BoardSettingsPhase | BoardState, Tone>> = {
  Applied: "good",
  Prepared: "good",
  AwaitingReboot: "busy",
  OnTrial: "busy",
  Running: "busy",
  Pending: "quiet",
  Changed: "warning",
  Halted: "warning",
  Incomplete: "warning",
  Owed: "warning",
  Unable: "warning",
  Blocked: "bad",
  Conflict: "bad",
  GoneBack: "bad",
};

export function PhaseBadge({ phase }: { readonly phase: BoardSettingsPhase | undefined }) {
  return <Badge tone={phase === undefined ? "quiet" : tones[phase]}>{phase ?? "New"}</Badge>;
}

export function SettingsCounts({ status: { boards = [] } }: { readonly status: BoardSettingsStatus }) {
  return <BoardCounts groups={boards} look={(state) => ({ words: stateWords[state], tone: tones[state] })} />;
}
