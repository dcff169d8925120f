/** A month of one scheduled BoardJob on a board that loses its link, its power and the date. The planner and the record are real. */
import { parseCronSchedule } from "#api/kinds/batch/cron-schedule.ts";
import { formatTime } from "#api/meta/time.ts";
import { localTimes, type NextTime } from "#capabilities/board-jobs/board/local-times.ts";
import { needsSaving, planJob } from "#capabilities/board-jobs/board/plan.ts";
import {
  emptyRecord,
  endRun,
  findRunning,
  type JobRecord,
  recordSchema,
} from "#capabilities/board-jobs/board/record.ts";
import { assert } from "#lib/assert.ts";
import { type Random, seededRandom } from "#lib/random.ts";
import type { Sightings } from "../sometimes.ts";
import { MonthJudge } from "./month-judge.ts";

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;
const dayMs = 24 * hourMs;
const schedules = ["*/20 * * * *", "0 * * * *", "30 2 * * *", "0 6,18 * * *", "15 */4 * * 1-5", "@every 90m"];
const zones = ["UTC", "Europe/Berlin", "Australia/Lord_Howe"];
/** These months have the changes of summer time. */
const beginnings = [Date.UTC(2027, 2, 15), Date.UTC(2027, 9, 3), Date.UTC(2027, 5, 1)];
const wrongOffsetsMs = [-400 * dayMs, -3 * dayMs, -5 * hourMs, -10 * minuteMs, 2 * hourMs, 2 * dayMs, 3 * 365 * dayMs];

/** A change to the planner's input, with which a test shows that the judge can fail. */
export type Tampering = (record: JobRecord) => JobRecord;

export function simulateMonth(seed: number, sightings: Sightings, tamper: Tampering = (record) => record): void {
  const random = seededRandom(seed);
  const pick = <T>(choices: readonly T[]) => choices[random.below(choices.length)] as T;
  const text = pick(schedules);
  const schedule = parseCronSchedule(text);
  assert(typeof schedule !== "string", "the schedules are valid");
  const next = cacheTimes(localTimes(schedule, pick(zones)));
  const beginMs = pick(beginnings) + random.below(86_400) * 1_000;
  const order = {
    revision: 1,
    version: "v",
    since: formatTime(beginMs),
    schedule: text,
    startingDeadlineSeconds: pick([600, 86_400]),
    activeDeadlineSeconds: 3_600,
    waitsForDate: random.below(5) === 0,
  };
  const world = new World(random, beginMs, { hasBattery: random.below(2) === 0, hasWrongClocks: seed % 3 !== 0 });
  const judge = new MonthJudge({ title: `seed ${seed}`, next, beginMs, sightings });
  const endMs = beginMs + 30 * dayMs;
  let disk: JobRecord | undefined;
  let record = emptyRecord;
  /** In true time. Before its container starts, a run is only in memory. */
  let run: { startsMs: number | undefined; endsMs: number; isDateRight: boolean } | undefined;
  const save = () => {
    disk = record;
    judge.noteSaved(record);
  };
  while (world.trueMs < endMs + 3 * dayMs) {
    if (run?.startsMs !== undefined && run.startsMs <= world.trueMs) {
      save();
      judge.noteStart(findRunning(record), { trueMs: world.trueMs, isDateRight: run.isDateRight });
      run.startsMs = undefined;
    }
    if (run !== undefined && run.endsMs <= world.trueMs) {
      record = endRun(record, { outcome: "Succeeded", log: "x".repeat(1_500) });
      run = undefined;
      save();
    }
    const { clocks, isDateSure } = world;
    const plan = planJob(tamper(record), { order, next, clocks, isDateSure, lack: undefined });
    record = plan.record;
    if (run?.startsMs === undefined && needsSaving(disk, record, isDateSure)) save();
    if (plan.begun !== undefined) {
      judge.require(run === undefined, "runs pile up");
      record = plan.begun;
      const endsMs = world.trueMs + pick([5_000, 5_000, 5 * minuteMs, 50 * minuteMs]);
      run = { startsMs: world.trueMs + 2_000, endsMs, isDateRight: world.isDateRight };
    }
    const dueMs = Math.min(
      world.trueMs + (plan.againMs ?? hourMs),
      world.trueMs + hourMs,
      run?.startsMs ?? run?.endsMs ?? endMs * 2,
    );
    const event = world.passUntil(dueMs, { isCalm: world.trueMs >= endMs, isTempting: run !== undefined });
    if (event === undefined) continue;
    sightings.sometimes(event);
    judge.noteEvent(event, world);
    if (event !== "power cut") continue;
    if (run !== undefined) sightings.sometimes(run.startsMs === undefined ? "cut during a run" : "cut before a start");
    run = undefined;
    record = disk === undefined ? emptyRecord : recordSchema.parse(JSON.parse(JSON.stringify(disk)));
    if (findRunning(record) === undefined) continue;
    record = endRun(record, { outcome: "Interrupted" });
    save();
  }
  judge.finish(record, world.trueMs, endMs);
}

type WorldEvent = "power cut" | "clock set wrong" | "clock corrected" | "link lost" | "link back";

/** The true time, and what the board's clock makes of it. */
class World {
  trueMs: number;
  isDateSure = true;
  readonly #random: Random;
  readonly #traits: { readonly hasBattery: boolean; readonly hasWrongClocks: boolean };
  #offsetMs = 0;
  #isLinked = true;
  #boots = 0;
  #bootedMs: number;
  #eventMs: number;

  constructor(random: Random, beginMs: number, traits: { hasBattery: boolean; hasWrongClocks: boolean }) {
    this.trueMs = beginMs;
    this.#random = random;
    this.#traits = traits;
    this.#bootedMs = beginMs;
    this.#eventMs = beginMs + random.below(dayMs);
  }

  get isDateRight(): boolean {
    return this.isDateSure && this.#offsetMs === 0;
  }

  get clocks() {
    return {
      dateMs: this.trueMs + this.#offsetMs,
      monotonicMs: this.trueMs - this.#bootedMs,
      process: `${this.#boots}`,
    };
  }

  /** Stops early at an event. The power likes to fail while a run is under way. */
  passUntil(dueMs: number, { isCalm, isTempting }: { isCalm: boolean; isTempting: boolean }): WorldEvent | undefined {
    if (isCalm && !this.isDateRight) return this.#correct("clock corrected");
    const isAmbush = isTempting && this.#random.below(150) === 0;
    if (isCalm || (!isAmbush && dueMs < this.#eventMs)) {
      this.trueMs = dueMs;
      return undefined;
    }
    this.trueMs = isAmbush ? this.trueMs + 1 : Math.max(this.trueMs, this.#eventMs);
    const event = isAmbush ? this.#cutPower() : this.#chooseEvent();
    // Troubles come in bunches.
    this.#eventMs = this.trueMs + this.#random.below(this.#random.below(2) === 0 ? 5 * minuteMs : 2 * dayMs);
    return event;
  }

  #chooseEvent(): WorldEvent {
    const choice = this.#random.below(4);
    if (choice === 0) return this.#cutPower();
    if (choice === 1 || !this.#traits.hasWrongClocks) {
      this.#isLinked = !this.#isLinked;
      return this.#isLinked ? this.#correct("link back") : "link lost";
    }
    if (this.#offsetMs !== 0) return this.#correct("clock corrected");
    this.#offsetMs = wrongOffsetsMs[this.#random.below(wrongOffsetsMs.length)] ?? 0;
    this.isDateSure = true;
    return "clock set wrong";
  }

  #correct(event: WorldEvent): WorldEvent {
    this.#offsetMs = 0;
    this.isDateSure = true;
    return event;
  }

  #cutPower(): WorldEvent {
    this.trueMs += 30_000 + this.#random.below([minuteMs, hourMs, 2 * dayMs][this.#random.below(3)] ?? 0);
    this.#bootedMs = this.trueMs;
    this.#boots += 1;
    if (this.#isLinked) this.#correct("power cut");
    else if (!this.#traits.hasBattery) {
      // The board wakes in 1970.
      this.#offsetMs = -this.trueMs;
      this.isDateSure = false;
    }
    return "power cut";
  }
}

/** Zones are slow, and all schedules here have their times at whole minutes. */
function cacheTimes(next: NextTime): NextTime {
  const known = new Map<number, number>();
  return (afterMs) => known.getOrInsertComputed(Math.floor(afterMs / minuteMs), () => next(afterMs));
}
