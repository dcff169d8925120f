/** `bramble rollout status boardjob/NAME`: waits until every reachable board has run the job, or has its schedule. */

import { RolloutError } from "#cli/objects/exit-code.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import type { PlainObject } from "#cli/objects/plain-object.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { toOneLine } from "#lib/one-line.ts";
import { type BoardJob, boardJobResource, summarizeBoards } from "../contract/board-job.ts";
import { type BoardState, listBoardsIn } from "../contract/board-job-status.ts";
import { readRunTable } from "./read-run-table.ts";

/** Returns a function that prints new progress, and returns whether the wait is over. It throws `RolloutError` for a failure. */
export function followBoardJob(session: ObjectSession): (object: PlainObject) => Promise<boolean> {
  let shownLine: string | undefined;
  return async (object) => {
    const job = boardJobResource.schema.parse(object);
    const { metadata, spec, status } = job;
    if (status.observedGeneration !== metadata.generation) return false;
    const message = status.message === undefined ? "" : `: ${toOneLine(status.message)}`;
    if (status.phase === "Refused") throw new RolloutError(`boardjob "${metadata.name}" cannot run${message}`);
    const counts = summarizeBoards(status);
    const line = `${status.phase}${counts && ` (${counts})`}${message}\n`;
    if (line !== shownLine) session.io.out(line);
    shownLine = line;

    const failed = spec.schedule === undefined ? listBoardsIn(status, "Failed", "Missed") : [];
    const hasFailedStage = status.approval === undefined && listBoardsIn(status, "Failed").length > 0;
    if (status.phase === "Halted" && hasFailedStage) throw explainFailure(job, failed);
    const open: readonly BoardState[] = ["Unaware", "Waiting", "Held", ...(spec.schedule ? [] : ["Ready" as const])];
    const { boards } = await readRunTable(session, metadata.name, { withLogs: false });
    const pending = boards.filter(({ state }) => open.includes(state));
    if (pending.length === boards.length || pending.some(({ isOnline }) => isOnline)) return false;
    // The table may be newer than the object, so the verdict waits for the object.
    if (pending.length !== listBoardsIn(status, ...open).length) return false;
    const left = [...failed, ...listBoardsIn(status, "Refused")];
    if (left.length > 0) throw explainFailure(job, left);

    const names = formatBoardNames(pending.map(({ board }) => board));
    const done = spec.schedule === undefined ? "has succeeded on" : "has reached";
    const which = pending.length === 0 ? "every board" : `every reachable board; offline: ${names}`;
    session.io.out(`boardjob "${metadata.name}" ${done} ${which}\n`);
    return true;
  };
}

function explainFailure({ metadata: { namespace, name } }: BoardJob, boards: readonly string[]): RolloutError {
  return new RolloutError(
    `boardjob "${name}" has not succeeded on ${formatBoardNames(boards)}: see \`bramble get runs -n ${namespace} ${name}\``,
  );
}
