/** Joins the boards' reports about BoardJobs to a voter's API server, telemetry and leader. */

import { nodeResource } from "#api/kinds/node.ts";
import { FleetReports } from "#capabilities/board-jobs/leader/fleet-reports.ts";
import { boardJobsLeader } from "#capabilities/board-jobs/leader/reconcile.ts";
import { runPeers } from "#capabilities/board-jobs/leader/run-peers.ts";
import { runTablePlugin } from "#capabilities/board-jobs/leader/serve-run-table.ts";
import { boardJobsTelemetry } from "#capabilities/board-jobs/leader/telemetry/board-jobs-telemetry.ts";
import type { LeaderContext } from "#controllers/controller-extension.ts";
import type { Logger } from "#lib/logger.ts";
import type { BoardStreams } from "#protocol/board-stream.ts";
import type { TelemetryExtension } from "#telemetry/extension.ts";

export type VoterBoardJobs = ReturnType<typeof openVoterBoardJobs>;

/** Asks boards until `closing` aborts. */
export function openVoterBoardJobs(streams: BoardStreams, log: Logger, closing: AbortSignal) {
  const reports = new FleetReports(streams, log.with({ room: "board-jobs" }), closing);
  let isOnline = (_board: string) => false;
  const hearMarks: TelemetryExtension = ({ informers, boards }) => {
    isOnline = (board) => boards.presenceOf(board).state === "online";
    informers.for(nodeResource).onChange(({ type, key }) => type === "deleted" && reports.forget(key));
    return { measured: (board, { jobsMark }) => jobsMark !== undefined && reports.markHeard(board, jobsMark) };
  };
  const extensions: readonly TelemetryExtension[] = [hearMarks, boardJobsTelemetry(reports)];
  return {
    reports,
    extensions,
    slices: runPeers(reports),
    apiPlugin: runTablePlugin({ reportOf: reports.reportOf.bind(reports), isOnline: (board) => isOnline(board) }),
    leader: (context: LeaderContext, term: AbortSignal) => boardJobsLeader(context, reports, term),
  };
}
