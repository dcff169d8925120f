/** A voter's copy of the boards' reports about their BoardJobs. It is only in memory, because each board keeps its own. */

import pLimit from "p-limit";
import { queryBoard } from "#apiserver/streams/read-answer.ts";
import { messageOf } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import { jsonAs } from "#lib/parse-json.ts";
import type { BoardStreams } from "#protocol/board-stream.ts";
import { type ChangedReport, handedReportsSchema } from "../contract/handed-reports.ts";
import { type JobReport, reportedRunsMax } from "../contract/run.ts";
import { type HeldReports, withoutLogs } from "../contract/run-table.ts";
import { fleetJobsMax } from "./limit-jobs.ts";

/** All boards may end a run in the same second, and logs and commands need streams too. */
const questionsAtOnceMax = 16;
const answerMsMax = 30_000;
/** What a voter holds of one board, whose answers would otherwise add up. */
const jobsMax = fleetJobsMax;
const allLogsLengthMax = 1_000_000;

interface BoardReports {
  readonly mark: string;
  /** By the uids of their jobs. */
  readonly reports: ReadonlyMap<string, JobReport>;
}

export class FleetReports implements HeldReports {
  readonly #streams: BoardStreams;
  readonly #log: Logger;
  readonly #signal: AbortSignal;
  readonly #boards = new Map<string, BoardReports>();
  /** The boards that are being asked, and whether they have announced a further change meanwhile. */
  readonly #asked = new Map<string, boolean>();
  readonly #turns = pLimit(questionsAtOnceMax);
  readonly #listeners = new Set<(jobUid: string, board: string) => void>();

  constructor(streams: BoardStreams, log: Logger, signal: AbortSignal) {
    this.#streams = streams;
    this.#log = log;
    this.#signal = signal;
  }

  reportOf(board: string, jobUid: string): JobReport | undefined {
    return this.#boards.get(board)?.reports.get(jobUid);
  }

  onChange(listener: (jobUid: string, board: string) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Called with the mark of each measurement. So a question that fails is repeated with the next one. */
  markHeard(board: string, mark: string): void {
    if (mark === this.#boards.get(board)?.mark) return;
    if (this.#asked.has(board)) this.#asked.set(board, true);
    else void this.#askUntilCurrent(board);
  }

  forget(board: string): void {
    this.#replace(board, undefined);
  }

  async #askUntilCurrent(board: string): Promise<void> {
    do {
      this.#asked.set(board, false);
      await this.#turns(() => this.#ask(board)).catch((error: unknown) =>
        this.#log.debug("cannot get a board's runs", { board, reason: messageOf(error) }),
      );
    } while (this.#asked.get(board) && !this.#signal.aborted);
    this.#asked.delete(board);
  }

  async #ask(board: string): Promise<void> {
    const held = this.#boards.get(board);
    const request = { type: "boardJobRuns", known: held?.mark } as const;
    const answer = await queryBoard(this.#streams, board, request, { signal: this.#signal, answerMsMax });
    const handed = jsonAs(handedReportsSchema, answer);
    if (handed === undefined) throw new Error("its answer is unreadable");
    const reports = new Map<string, JobReport>();
    let logsLength = 0;
    for (const { uid, report } of handed.jobs.slice(0, jobsMax)) {
      const before = held?.reports.get(uid);
      const merged = report === undefined ? before : report && mergeReport(report, before);
      if (!merged) continue;
      const ownLength = merged.runs.reduce((sum, { log = "" }) => sum + log.length, 0);
      logsLength += ownLength;
      reports.set(uid, ownLength > 0 && logsLength > allLogsLengthMax ? withoutLogs(merged) : merged);
    }
    this.#replace(board, { mark: handed.mark, reports });
  }

  #replace(board: string, next: BoardReports | undefined): void {
    const before = this.#boards.get(board)?.reports;
    if (next === undefined) this.#boards.delete(board);
    else this.#boards.set(board, next);
    for (const uid of new Set([...(before?.keys() ?? []), ...(next?.reports.keys() ?? [])]))
      if (before?.get(uid) !== next?.reports.get(uid)) for (const listener of this.#listeners) listener(uid, board);
  }
}

function mergeReport(changed: ChangedReport, before: JobReport | undefined): JobReport {
  const runs = changed.runs.flatMap((run) =>
    typeof run === "number" ? (before?.runs.find(({ number }) => number === run) ?? []) : run,
  );
  return { ...changed, runs: runs.slice(-reportedRunsMax) };
}
