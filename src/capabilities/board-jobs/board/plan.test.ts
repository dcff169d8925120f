import { describe, expect, it } from "vitest";
import { type CronSchedule, parseCronSchedule } from "#api/kinds/batch/cron-schedule.ts";
import type { SliceOrder } from "../contract/slice-order.ts";
import { localTimes } from "./local-times.ts";
import { type Plan, planJob } from "./plan.ts";
import { emptyRecord, endRun, findRunning, setAside, succeedRecord } from "./record.ts";

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;
const beginMs = Date.parse("2027-06-01T00:00:30Z");

/** A board whose runs succeed at once. Its job is due at each multiple of `everyMs`, or once. */
class Board {
  record = emptyRecord;
  order: SliceOrder["spec"];
  dateMs = beginMs;
  isDateSure = true;
  lack: string | undefined;
  endsRuns = true;
  /** Set for a job that is due at 06:00 in this zone. */
  zone: string | undefined;
  last: Plan | undefined;
  /** The scheduled times of the runs, as `day hour:minute`. */
  readonly starts: string[] = [];
  readonly #everyMs: number | undefined;
  #monotonicMs = 0;
  #boots = 0;

  constructor(everyMs: number | undefined, changes: Partial<SliceOrder["spec"]> = {}) {
    const limits = { startingDeadlineSeconds: 86_400, activeDeadlineSeconds: 60 };
    this.order = { revision: 1, version: "v", since: "2027-06-01T00:00:30Z", ...limits, ...changes };
    this.#everyMs = everyMs;
  }

  get misses(): string[] {
    return this.record.runs.flatMap(({ missed, message }) => (missed ? `${missed}: ${message}` : []));
  }

  pass(durationMs = 0): void {
    for (let leftMs = durationMs; ;) {
      const stepMs = Math.min(leftMs, this.#plan() ?? leftMs);
      if (leftMs === 0) return;
      this.dateMs += stepMs;
      this.#monotonicMs += stepMs;
      leftMs -= stepMs;
    }
  }

  stayOff(durationMs: number): void {
    this.dateMs += durationMs;
    this.#monotonicMs = 0;
    this.#boots += 1;
  }

  #plan(): number | undefined {
    const { order, dateMs, isDateSure, lack } = this;
    const next = this.#everyMs === undefined ? undefined : localTimes({ everySeconds: this.#everyMs / 1_000 }, "UTC");
    const clocks = { dateMs, monotonicMs: this.#monotonicMs, process: `${this.#boots}` };
    const zone = this.zone;
    const daily = zone && {
      zone,
      next: localTimes(parseCronSchedule("0 6 * * *") as CronSchedule, zone),
    };
    this.last = planJob(this.record, { order, next, clocks, isDateSure, lack, ...daily });
    const { record, begun, againMs } = this.last;
    this.record = begun && this.endsRuns ? endRun(begun, { outcome: "Succeeded" }) : (begun ?? record);
    if (begun)
      this.starts.push(new Date(findRunning(begun)?.scheduledMs ?? 0).toISOString().slice(8, 16).replace("T", " "));
    return againMs;
  }
}

describe("a scheduled job", () => {
  it.each([
    ["after the time has passed there", 15],
    ["before the time has come there", 7],
  ])("runs once a day if its board gets a new zone %s", (_, hour) => {
    const board = Object.assign(new Board(dayMs), { zone: "UTC" });
    board.pass(hour * hourMs);
    board.zone = "America/New_York";
    board.pass(dayMs + (16 - hour) * hourMs);
    expect([board.starts, board.misses]).toEqual([["01 06:00", "02 10:00"], []]);
  });

  it("that was made again makes up no run of its predecessor", () => {
    const board = new Board(hourMs);
    board.pass(1.5 * hourMs);
    board.record = succeedRecord(board.record);
    board.order = { ...board.order, since: "2027-06-01T00:50:00Z" };
    board.pass(hourMs);
    expect([board.starts, board.misses]).toEqual([["01 01:00", "01 02:00"], []]);
  });

  it("makes up a single run after a time without power, and counts the others", () => {
    const board = new Board(hourMs);
    board.pass(hourMs);
    board.stayOff(5 * hourMs);
    board.pass();
    expect([board.starts, board.misses]).toEqual([["01 01:00", "01 06:00"], ["4: the board was off"]]);
  });

  it("makes up nothing after its deadline", () => {
    const board = new Board(dayMs, { startingDeadlineSeconds: 600 });
    board.pass();
    board.stayOff(dayMs + hourMs);
    board.pass();
    expect([board.starts, board.misses]).toEqual([[], ["1: the board was off"]]);
  });

  it("starts no run beside another, or without its image, and names the cause", () => {
    const board = new Board(hourMs);
    board.endsRuns = false;
    board.pass(3 * hourMs);
    expect([board.starts, board.misses]).toEqual([["01 01:00"], ["1: the run before had not ended"]]);
    board.record = endRun(board.record, { outcome: "TimedOut" });
    board.lack = "no image";
    board.pass(hourMs);
    expect([board.starts, board.misses]).toEqual([["01 01:00"], ["2: no image"]]);
  });

  it("owes nothing for the time of a suspension, or from before the board got it", () => {
    const board = new Board(hourMs, { since: "2027-01-01T00:00:00Z" });
    board.pass();
    board.order = { ...board.order, suspend: true };
    board.pass(5 * hourMs);
    board.order = { ...board.order, suspend: false, since: "2027-06-01T05:00:30Z" };
    board.pass(hourMs);
    expect([board.starts, board.misses]).toEqual([["01 00:00", "01 06:00"], []]);
  });

  it("owes nothing from before its order either if the leader's clock is a little ahead", () => {
    const board = new Board(hourMs, { since: "2027-06-01T00:00:33Z" });
    board.pass(hourMs);
    board.order = { ...board.order, suspend: true };
    board.pass(5 * hourMs);
    board.order = { ...board.order, suspend: false, since: "2027-06-01T06:00:33Z" };
    board.pass(hourMs);
    expect([board.starts, board.misses]).toEqual([["01 01:00", "01 07:00"], []]);
  });

  it("repeats no run on a board that loses the job and gets it again", () => {
    const board = new Board(hourMs);
    board.pass(hourMs);
    board.record = setAside(board.record);
    board.pass();
    expect([board.starts, board.misses]).toEqual([["01 01:00"], []]);
  });

  it("keeps ten runs and the last bad one, whose log outlasts the others", () => {
    const board = new Board(hourMs);
    board.endsRuns = false;
    for (let run = 1; run <= 15; run += 1) {
      board.pass(hourMs);
      board.record = endRun(board.record, { outcome: run === 2 ? "Failed" : "Succeeded", log: "x".repeat(2_000) });
    }
    const { runs, totals } = board.record;
    expect(runs.map(({ number, log }) => `${number}${log ? "+log" : ""}`).join(" ")).toBe(
      "2+log 6 7 8 9 10 11 12 13+log 14+log 15+log",
    );
    expect(totals).toEqual({ succeeded: 14, failed: 1, missed: 0 });
  });
});

describe("a wrong clock", () => {
  it("that jumps years ahead and back causes no further run, and no silence", () => {
    const board = new Board(dayMs);
    board.pass(dayMs + hourMs);
    for (let turn = 0; turn < 5; turn += 1) {
      board.dateMs += (1_000 + turn) * dayMs;
      board.pass(60_000);
      board.dateMs -= (1_000 + turn) * dayMs;
      board.pass(60_000);
    }
    board.pass(dayMs);
    expect(board.starts).toEqual(["02 00:00", "03 00:00"]);
  });

  it("that goes back a little repeats nothing, and the board says why it waits", () => {
    const board = new Board(hourMs);
    board.pass(2 * hourMs);
    board.dateMs -= 1.5 * hourMs;
    board.pass(hourMs);
    expect(board.last?.obstacle).toContain("clock has gone back");
    board.pass(2 * hourMs);
    expect(board.starts).toEqual(["01 01:00", "01 02:00", "01 03:00"]);
  });

  it("that was days ahead does not cost the runs of those days", () => {
    const board = new Board(dayMs);
    board.pass();
    board.dateMs += 3 * dayMs;
    board.pass(hourMs);
    board.dateMs -= 3 * dayMs;
    board.pass(3 * dayMs);
    expect(board.starts).toEqual(["04 00:00", "02 00:00", "03 00:00", "04 00:00"]);
  });

  it("that shows 1970 is replaced by an estimate, unless the job waits for the date", () => {
    const boards = [new Board(hourMs), new Board(hourMs, { waitsForDate: true })];
    for (const board of boards) {
      board.pass(hourMs);
      board.stayOff(-board.dateMs);
      board.isDateSure = false;
      board.pass(2 * hourMs);
    }
    const [running, waiting] = boards;
    expect(running?.starts).toEqual(["01 01:00", "01 02:00", "01 03:00"]);
    expect(running?.record.runs.map(({ isDateUnsure }) => isDateUnsure)).toEqual([undefined, true, true]);
    expect([waiting?.starts, waiting?.last?.obstacle]).toEqual([
      ["01 01:00"],
      expect.stringContaining("unsureDate: Wait"),
    ]);
  });
});

describe("a job without a schedule", () => {
  it("runs each version once, when its stage begins", () => {
    const board = new Board(undefined, { isHeld: true });
    board.pass(hourMs);
    expect(board.starts).toEqual([]);
    board.order = { ...board.order, isHeld: false };
    board.pass(hourMs);
    board.stayOff(hourMs);
    board.pass(hourMs);
    board.order = { ...board.order, version: "w", since: "2027-06-01T04:00:00Z" };
    board.pass(hourMs);
    expect(board.starts).toEqual(["01 00:00", "01 04:00"]);
  });

  it("is missed after its deadline, but runs if the clock was only ahead", () => {
    const board = new Board(undefined);
    board.dateMs += 9 * dayMs;
    board.pass(hourMs);
    expect([board.starts, board.misses]).toEqual([[], ["1: its starting deadline had passed"]]);
    board.dateMs -= 9 * dayMs;
    board.pass();
    expect(board.starts).toEqual(["01 00:00"]);
  });
});
