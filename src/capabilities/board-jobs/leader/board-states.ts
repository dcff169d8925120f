/** Decides the state of one board for a BoardJob, from its report or else from its earlier state. Pure. */
import { parseTime } from "#api/meta/time.ts";
import type { BoardGroup, BoardJobOrder } from "../contract/board-job-status.ts";
import type { JobReport, Run } from "../contract/run.ts";

export type Standing = Pick<BoardGroup, "state" | "message" | "isOverdue">;

const unaware: Standing = { state: "Unaware" };
const ready: Standing = { state: "Ready" };
const held: Standing = { state: "Held" };
/** The leader's own verdict, which follows its clock. */
const expired: Standing = {
  state: "Missed",
  message: "it had not taken the job by its starting deadline",
  isOverdue: true,
};
/** A run that starts later than this was made up. */
const punctualMsMax = 10_000;

export interface BoardFacts {
  readonly report: JobReport | undefined;
  /** The board's state in the status, and the order that it refers to. */
  readonly before: Standing | undefined;
  readonly orderBefore: BoardJobOrder | undefined;
  readonly isOnline: boolean;
  readonly isHeld: boolean;
  readonly isExpired: boolean;
}

export function judgeBoard(order: BoardJobOrder, facts: BoardFacts): Standing {
  if (order.schedule === undefined) return judgeOnce(order, facts);
  const { report, before, isOnline } = facts;
  // An earlier leader may have had a later report.
  const staysBad = !isOnline && (before?.state === "Failed" || before?.state === "Missed");
  if (report === undefined || staysBad) return recall(order, facts);
  if (report.revision !== order.revision) return unaware;
  if (report.obstacle !== undefined && !order.suspend) return { state: "Waiting", message: report.obstacle };
  const ended = report.runs.filter(({ outcome }) => outcome !== "Running");
  const last = ended.at(-1);
  if (last === undefined) return ready;
  if (last.outcome !== "Succeeded") return describeTrouble(last);
  // A run that is made up at once would otherwise hide those that were missed.
  const previous = ended.at(-2);
  const isMadeUp = (last.startedMs ?? 0) - (last.scheduledMs ?? 0) > punctualMsMax;
  return isMadeUp && previous?.outcome === "Missed" && previous.number === last.number - 1
    ? describeTrouble(previous)
    : ready;
}

function judgeOnce(order: BoardJobOrder, facts: BoardFacts): Standing {
  const { report, before, orderBefore, isHeld, isExpired } = facts;
  const sinceMs = parseTime(order.since);
  const run = report?.runs.findLast(({ scheduledMs, version }) => scheduledMs === sinceMs && version === order.version);
  if (run?.outcome === "Succeeded") return { state: "Succeeded" };
  const isSameVersion = orderBefore?.version === order.version && orderBefore.since === order.since;
  const known = isSameVersion && before !== undefined && hasEnded(before) ? before : undefined;
  // A board whose record was damaged knows less than the status, and so does its successor after the deadline.
  const isUnknownToBoard = run?.outcome === "Missed" || (run?.outcome === "Interrupted" && run.startedMs === undefined);
  const isForgotten = known !== undefined && isUnknownToBoard;
  if (run !== undefined && run.outcome !== "Running" && !isForgotten) return describeTrouble(run);
  if (known !== undefined) return known;
  const heard = report === undefined ? recall(order, facts) : readProgress(order, report);
  const standing = heard.state === "Ready" || heard.state === "Held" ? (isHeld ? held : ready) : heard;
  // A board that was free to run the job may have done so unseen.
  return isExpired && (isHeld || standing === unaware) ? expired : standing;
}

function readProgress(order: BoardJobOrder, { revision, obstacle }: JobReport): Standing {
  if (revision !== order.revision) return unaware;
  return obstacle === undefined ? ready : { state: "Waiting", message: obstacle };
}

/** Without a report, as after a restart of the voters, the last known state stands until the order changes. */
function recall(order: BoardJobOrder, { before, orderBefore }: BoardFacts): Standing {
  if (before === undefined || orderBefore?.revision !== order.revision) return unaware;
  const isOfBoard = !["Refused", "Unaware"].includes(before.state) && !before.isOverdue;
  return isOfBoard ? before : unaware;
}

/** Whether a board has a result for a job without a schedule. */
function hasEnded({ state, isOverdue }: Standing): boolean {
  return state === "Succeeded" || state === "Failed" || (state === "Missed" && !isOverdue);
}

function describeTrouble({ outcome, message }: Run): Standing {
  return { state: outcome === "Missed" ? "Missed" : "Failed", message };
}
