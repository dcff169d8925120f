/** The part of `bramble status` that shows a site's boards, applications and BoardJobs while no voter answers. */

import { type AnswerPart, listFacts, toIsoTime } from "#cli/answer.ts";
import { textTable } from "#cli/output.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { compareNames } from "#lib/by-name.ts";
import { formatLocalTime } from "#lib/local-time.ts";
import { toOneLine } from "#lib/one-line.ts";
import type { BoardAnswer, PodSummary } from "../contract/board-summary.ts";

type PlacedPod = PodSummary & { readonly board: string };

/** The first answer is that of this board. */
export function describeSiteStatus(answers: readonly BoardAnswer[], nowMs: number): AnswerPart {
  const boards = answers.map((answer, index) => [answer.board, describeBoard(answer, index === 0)]);
  const pods = answers.flatMap(({ board, summary }) => summary?.pods.map((pod) => ({ ...pod, board })) ?? []);
  const byApplication = Map.groupBy(pods, ({ namespace, application }) => `${namespace} ${application}`);
  const applications = Array.from(byApplication.values(), describeApplication);
  const jobs = listJobRows(answers, nowMs);
  const jobHeads = ["NAMESPACE", "BOARDJOB", "BOARDS", "LAST RUN", "RESULT", "NEXT", "NOTE"];
  const isComplete = answers.every(({ summary }) => summary !== undefined);
  const text = [
    "The fleet does not answer, so this was read from the boards of this site.\n",
    textTable([["BOARD", "STATE"], ...boards.sort(compareRows)]),
    applications.length === 0
      ? "The boards that answer run no pods.\n"
      : textTable([
          ["NAMESPACE", "APPLICATION", "READY", "BOARDS", "ADDRESS", "NOTE"],
          ...applications.sort(compareRows),
        ]),
    ...(jobs.length === 0 ? [] : [textTable([jobHeads, ...jobs.sort(compareRows)])]),
    ...(isComplete ? [] : ["The pods of boards without an answer are not listed.\n"]),
  ].join("\n");
  const runs = answers.flatMap(({ board, summary }) => summary?.jobs?.map((job) => ({ ...job, board })) ?? []);
  return {
    text: `${text}\n`,
    tables: {
      siteBoards: listFacts(answers, "board", {
        problem: (each) => (each.summary ? undefined : each.problem),
        faults: ({ summary }) => summary?.faults,
      }),
      sitePods: listFacts(pods, "namespace", "application", "board", "isReady", "status", "address", "leftTo", {
        takenFrom: ({ takeover }) => takeover?.from,
      }),
      siteJobs: listFacts(runs, "namespace", "name", "board", "result", "notes", {
        last: ({ lastMs }) => toIsoTime(lastMs),
        next: ({ nextMs }) => toIsoTime(nextMs),
      }),
    },
  };
}

function compareRows(one: readonly string[], other: readonly string[]): number {
  return compareNames(one.join(" "), other.join(" "));
}

function describeBoard(answer: BoardAnswer, isOwn: boolean): string {
  if (answer.summary === undefined) return answer.problem;
  const { faults } = answer.summary;
  return `answers${isOwn ? " (this board)" : ""}${faults.length === 0 ? "" : `; faults: ${faults.join(", ")}`}`;
}

/** Boards on which a job stands alike share a row. */
function listJobRows(answers: readonly BoardAnswer[], nowMs: number): string[][] {
  const formatTime = (atMs?: number) =>
    atMs === undefined ? "-" : formatLocalTime(new Date(atMs).toISOString(), nowMs);
  const rows = answers.flatMap(({ board, summary }) =>
    (summary?.jobs ?? []).map(({ namespace, name, lastMs, result = "no run", nextMs, notes }) => ({
      board,
      job: [namespace, name],
      state: [formatTime(lastMs), result, formatTime(nextMs), notes.join("; ")],
    })),
  );
  const groups = Map.groupBy(rows, ({ job, state }) => JSON.stringify([job, state]));
  return Array.from(groups.values(), (alike) => {
    const { job = [], state = [] } = alike[0] ?? {};
    const boards = formatBoardNames(alike.map(({ board }) => board));
    return [...job, boards, ...state].map((cell) => toOneLine(cell));
  });
}

/** Returns the table's row for the pods of one application. A pod that was left to its standby counts only there. */
function describeApplication(pods: readonly PlacedPod[]): string[] {
  const held = pods.filter(({ leftTo }) => leftTo === undefined);
  const hasTakeover = pods.some(({ takeover }) => takeover !== undefined);
  return [
    pods[0]?.namespace ?? "",
    pods[0]?.application ?? "",
    `${held.filter(({ isReady }) => isReady).length}/${held.length}`,
    Array.from(new Set(held.map(({ board }) => board)))
      .sort()
      .join(","),
    held.find(({ address }) => address !== undefined)?.address ?? "",
    Array.from(new Set((hasTakeover ? held : pods).flatMap(listNotes))).join("; "),
  ];
}

function listNotes({ board, status, isReady, takeover, leftTo }: PlacedPod): string[] {
  if (leftTo !== undefined) return [`${board} has left it to ${leftTo}`];
  const when = takeover?.time === undefined ? "" : ` at ${takeover.time}`;
  return [
    ...(takeover === undefined ? [] : [`${board} took over from ${takeover.from}${when}`]),
    ...(isReady ? [] : [`${status === "Running" ? "not ready" : status} on ${board}`]),
  ];
}
