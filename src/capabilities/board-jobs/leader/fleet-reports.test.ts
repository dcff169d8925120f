import { expect, it } from "vitest";
import { silentLogger } from "#lib/logger.ts";
import type { BoardStream, BoardStreams } from "#protocol/board-stream.ts";
import { ReportBook } from "../board/report-book.ts";
import { type JobReport, jobReportSchema, type Run } from "../contract/run.ts";
import { FleetReports } from "./fleet-reports.ts";

const totals = { succeeded: 0, failed: 0, missed: 0 };
const runOf = (number: number): Run => ({ number, version: "v", outcome: "Succeeded", log: `log ${number}` });
const reportOf = (...runs: Run[]): JobReport => ({ revision: 1, totals, runs });

/** A voter whose boards answer from real books. */
function openVoter() {
  const books = new Map<string, Pick<ReportBook, "handIn" | "mark" | "update">>();
  const link = { isUp: true, answers: [] as string[], open: 0, openMax: 0 };
  const streams: BoardStreams = {
    async open(board, request) {
      if (!link.isUp || request.type !== "boardJobRuns") throw new Error("the board is offline");
      link.open += 1;
      link.openMax = Math.max(link.openMax, link.open);
      const answer = books.get(board)?.handIn(request.known) ?? "";
      link.answers.push(answer);
      const stream: Pick<BoardStream, "read" | "ended" | "close"> = {
        async *read() {
          yield new TextEncoder().encode(answer);
        },
        ended: Promise.resolve({ type: "closed" }),
        close() {
          link.open -= 1;
        },
      };
      return stream as BoardStream;
    },
  };
  const reports = new FleetReports(streams, silentLogger, new AbortController().signal);
  const announce = (board: string, report: JobReport) => {
    const book = books.get(board) ?? new ReportBook("first");
    books.set(board, book);
    book.update(new Map([["job", report]]));
    reports.markHeard(board, book.mark ?? "");
  };
  /** One measurement of b1, whose board has these reports. */
  const measure = async (all: Record<string, JobReport>) => {
    const book = books.get("b1") ?? new ReportBook("first");
    books.set("b1", book);
    book.update(new Map(Object.entries(all)));
    reports.markHeard("b1", book.mark ?? "");
    await new Promise(setImmediate);
  };
  return { books, link, reports, announce, measure };
}

it("gets each log once, catches up after an outage, and begins anew when the board restarts", async () => {
  const { books, link, reports, announce } = openVoter();
  const runs = [1, 2, 3].map(runOf);
  const expectHeld = (held: readonly Run[]) => expect.poll(() => reports.reportOf("b1", "job")?.runs).toEqual(held);
  announce("b1", reportOf(...runs.slice(0, 1)));
  await expectHeld(runs.slice(0, 1));
  link.isUp = false;
  announce("b1", reportOf(...runs.slice(0, 2)));
  await new Promise(setImmediate);
  await expectHeld(runs.slice(0, 1));
  link.isUp = true;
  announce("b1", reportOf(...runs));
  await expectHeld(runs);
  expect(link.answers.join("").match(/log \d/g)).toEqual(["log 1", "log 2", "log 3"]);

  books.set("b1", new ReportBook("second"));
  announce("b1", reportOf(runOf(7)));
  await expectHeld([runOf(7)]);
});

it("asks 300 boards a few at a time, and none that has nothing new", async () => {
  const { link, reports, announce } = openVoter();
  const boards = Array.from({ length: 300 }, (_, index) => `b${index}`);
  for (const board of boards) announce(board, reportOf(runOf(1)));
  await expect.poll(() => boards.every((board) => reports.reportOf(board, "job") !== undefined)).toBe(true);
  for (const board of boards) announce(board, reportOf(runOf(1)));
  await new Promise(setImmediate);
  expect([link.answers.length, link.openMax]).toEqual([300, 16]);
});

const longRuns = () => [1, 2, 3, 4].map((number) => ({ ...runOf(number), log: "x".repeat(2_000) }));
const manyJobs = (count: number) =>
  Object.fromEntries(Array.from({ length: count }, (_, index) => [`job${index}`, reportOf(...longRuns())]));

it("gets all logs of a board with many jobs in several answers, also while they change", async () => {
  const { link, reports, measure } = openVoter();
  const all = manyJobs(100);
  await measure(all);
  for (const uid of ["job0", "job99"]) all[uid] = reportOf(...(all[uid]?.runs ?? []), runOf(5));
  for (let turn = 0; turn < 5; turn += 1) await measure(all);
  expect(Object.keys(all).map((uid) => reports.reportOf("b1", uid))).toEqual(Object.values(all));
  expect(link.answers.length).toBe(4);
});

it("gets the runs of a job again that has left a board and returns", async () => {
  const { reports, measure } = openVoter();
  const all = { other: reportOf(), job: reportOf(runOf(1)) };
  await measure(all);
  await measure({ other: all.other });
  await measure({ ...all, job: { ...all.job } });
  expect(reports.reportOf("b1", "job")).toEqual(all.job);
});

it("lets no report spoil the others or the table, and holds a bounded amount of one board", async () => {
  const { reports, measure } = openVoter();
  const tooMany = reportOf(...Array.from({ length: 50 }, (_, index) => runOf(index)));
  const all = { bad: { ...reportOf(), nextMs: 9e15 }, tooMany, ...manyJobs(200) };
  for (let turn = 0; turn < 8; turn += 1) await measure(all);
  const held = Object.keys(all).flatMap((uid) => reports.reportOf("b1", uid) ?? []);
  expect([held.length, held.every((report) => jobReportSchema.safeParse(report).success)]).toEqual([201, true]);
  expect(JSON.stringify(held).length).toBeLessThan(1_100_000);
});
