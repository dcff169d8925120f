import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { parseCronSchedule } from "../../kinds/batch/cron-schedule.ts";
import { formatTime } from "../../meta/time.ts";
import { nextRunTime, pastRuns } from "./schedule-times.ts";

function scheduleOf(text: string) {
  const schedule = parseCronSchedule(text);
  if (typeof schedule === "string") throw new Error(schedule);
  return schedule;
}

/** The next `count` times, without the year and the seconds. */
function times(text: string, from: string, count: number, timeZone = "UTC"): string[] {
  const schedule = scheduleOf(text);
  const found: string[] = [];
  for (let at = nextRunTime(schedule, timeZone, Date.parse(from)); at !== undefined && found.length < count;) {
    found.push(formatTime(at).slice(5, 16));
    at = nextRunTime(schedule, timeZone, at);
  }
  return found;
}

describe("a schedule comes", () => {
  it.each([
    ["every minute, never twice", "* * * * *", "2026-01-01T00:00:00Z", ["01-01T00:01", "01-01T00:02"]],
    ["in steps", "*/25 8 * * *", "2026-01-01T08:10:01Z", ["01-01T08:25", "01-01T08:50", "01-02T08:00"]],
    ["on named days", "0 9 * mar mon-tue", "2026-01-01T00:00:00Z", ["03-02T09:00", "03-03T09:00", "03-09T09:00"]],
    ["on either day where both are bounded", "0 0 13 * fri", "2026-02-01T00:00:00Z", ["02-06T00:00", "02-13T00:00"]],
    ["@hourly", "@hourly", "2026-01-01T00:59:59Z", ["01-01T01:00", "01-01T02:00"]],
    ["at the turn of the year", "@yearly", "2026-01-01T00:00:00Z", ["01-01T00:00"]],
    ["in leap years", "0 0 29 2 *", "2026-01-01T00:00:00Z", ["02-29T00:00"]],
    ["after a time", "@every 1h30m", "2026-01-01T00:00:10Z", ["01-01T01:30", "01-01T03:00"]],
  ])("%s", (_, text, from, expected) => {
    expect(times(text, from, expected.length)).toEqual(expected);
  });

  it("never, on 30 February", () => {
    expect(nextRunTime(scheduleOf("0 0 30 2 *"), "Europe/Berlin", Date.parse("2026-01-01T00:00:00Z"))).toBeUndefined();
  });

  it.each([
    ["by the zone's clocks", "Asia/Kolkata", "0 7 * * *", "2026-01-01T00:00:00Z", ["01-01T01:30", "01-02T01:30"]],
    ["earlier in summer", "Europe/Berlin", "0 7 * * *", "2026-03-28T00:00:00Z", ["03-28T06:00", "03-29T05:00"]],
    // Clocks go from 02:00 to 03:00 on 29 March, and from 03:00 to 02:00 on 25 October.
    ["not in the hour left out", "Europe/Berlin", "30 2 * * *", "2026-03-28T00:00:00Z", ["03-28T01:30", "03-30T00:30"]],
    [
      "twice in the hour that comes twice",
      "Europe/Berlin",
      "30 2 * * *",
      "2026-10-25T00:00:00Z",
      ["10-25T00:30", "10-25T01:30", "10-26T01:30"],
    ],
    ["every hour all the same", "Europe/Berlin", "@hourly", "2026-03-29T00:00:00Z", ["03-29T01:00", "03-29T02:00"]],
    // Here the hour after midnight is left out.
    ["on a day without a midnight", "Africa/Cairo", "* * 24 4 *", "2026-04-23T00:00:00Z", ["04-23T22:00"]],
    [
      "by half an hour's summer time",
      "Australia/Lord_Howe",
      "0 3 * * *",
      "2026-04-03T18:00:00Z",
      ["04-04T16:30", "04-05T16:30"],
    ],
  ])("%s", (_, timeZone, text, from, expected) => {
    expect(times(text, from, expected.length, timeZone)).toEqual(expected);
  });
});

describe("the times that have passed", () => {
  const nowMs = Date.parse("2026-06-01T12:00:30Z");
  const since = (ms: number, text = "* * * * *") => {
    const { latestMs, areMany } = pastRuns(scheduleOf(text), "UTC", nowMs - ms, nowMs);
    return [latestMs === undefined ? undefined : formatTime(latestMs).slice(5, 16), areMany];
  };

  it.each([
    ["none", 20_000, "* * * * *", undefined, false],
    ["one", 60_000, "* * * * *", "06-01T12:00", false],
    ["a hundred", 6_000_000, "* * * * *", "06-01T12:00", false],
    ["more", 6_060_000, "* * * * *", "06-01T12:00", true],
    ["many years of days", 2e11, "@daily", "06-01T00:00", true],
    ["many spans", 1e9, "@every 1h", "06-01T11:13", true],
  ])("are %s", (_, ms, text, latest, areMany) => {
    expect(since(ms, text)).toEqual([latest, areMany]);
  });

  it("include both times of a repeated hour, and none of a skipped one", () => {
    const latest = (now: string) =>
      formatTime(pastRuns(scheduleOf("30 2 * * *"), "Europe/Berlin", 0, Date.parse(now)).latestMs ?? 0);
    expect(latest("2026-10-25T01:29:59Z")).toBe("2026-10-25T00:30:00Z");
    expect(latest("2026-10-25T01:30:00Z")).toBe("2026-10-25T01:30:00Z");
    expect(latest("2026-03-29T12:00:00Z")).toBe("2026-03-28T01:30:00Z");
  });

  it("are the minutes whose fields match, in any zone", async () => {
    const field = (max: number) =>
      fc.oneof(fc.constant("*"), fc.integer({ min: 1, max }).map(String), fc.constant("*/7"));
    const fits = (text: string, value: number, first: number) =>
      text === "*" || (text === "*/7" ? (value - first) % 7 === 0 : value === Number(text));
    const zones = fc.constantFrom("UTC", "Europe/Berlin", "America/New_York", "Australia/Lord_Howe", "Asia/Kathmandu");
    const start = fc.integer({ min: Date.UTC(2026, 0, 1), max: Date.UTC(2027, 0, 1) });
    await fc.assert(
      fc.property(field(59), field(23), field(28), zones, start, (minute, hour, day, timeZone, startMs) => {
        const schedule = scheduleOf(`${minute} ${hour} ${day} * *`);
        const next = nextRunTime(schedule, timeZone, startMs);
        const format = new Intl.DateTimeFormat("en-GB", {
          timeZone,
          day: "2-digit",
          hour: "2-digit",
          minute: "2-digit",
        });
        const matches = (atMs: number) => {
          const [dayNow = 0, hourNow = 0, minuteNow = 0] = format.format(atMs).match(/\d+/g)?.map(Number) ?? [];
          return fits(day, dayNow, 1) && fits(hour, hourNow, 0) && fits(minute, minuteNow, 0);
        };
        const limitMs = Math.min(next ?? 0, startMs + 2 * 86_400_000);
        for (let at = (Math.floor(startMs / 60_000) + 1) * 60_000; at < limitMs; at += 60_000)
          expect(matches(at)).toBe(false);
        expect(matches(next ?? 0)).toBe(true);
      }),
      { numRuns: 30 },
    );
  });
});
