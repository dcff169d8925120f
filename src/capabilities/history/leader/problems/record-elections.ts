/** Each new leader records its election. */
import { epochMs } from "#lib/dates.ts";
import { formatDuration } from "#lib/duration-text.ts";
import { electionMsMax, type Succession } from "#telemetry/availability/leader-watch.ts";
import type { TelemetryExtension } from "#telemetry/extension.ts";
import type { HistoryDraft } from "../../contract/draft.ts";
import type { FleetHistory } from "../record/fleet-history.ts";

export function electionsRecorder(history: FleetHistory): TelemetryExtension {
  return ({ clock, ownBoard, leaders }) => ({
    lead() {
      const { members, leadership } = history.store;
      // A single voter elects itself at each start, which has an entry already. The first term begins a fleet.
      if (members.length === 1 || leadership.term === 1) return;
      // A restored fleet repeats terms.
      const id = `leader:${leadership.term}@${Math.floor(epochMs(clock.now())).toString(36)}`;
      history.record({
        id,
        type: "leader",
        page: `#/boards/${ownBoard}`,
        ...describeElection(ownBoard, leaders.succession),
      });
    },
  });
}

function describeElection(
  board: string,
  { previous, leaderlessMs }: Succession,
): Pick<HistoryDraft, "title" | "detail" | "severity" | "boards"> {
  const title = `${board} became the leader`;
  if (leaderlessMs < electionMsMax && previous !== undefined)
    return previous === board
      ? { title: `${title} again`, boards: [board] }
      : { title, detail: `${previous} was the leader before.`, boards: [board, previous] };
  // The others may have had a leader while this voter was cut off. It has also noticed the loss a little late.
  const time = Number.isFinite(leaderlessMs)
    ? `at most ${formatDuration(leaderlessMs + electionMsMax, Math.ceil)}`
    : "an unknown time";
  const detail = `The fleet had no leader for ${time}. Boards that were offline only then have no entry for it.`;
  return { title, detail, severity: "warning", boards: [board] };
}
