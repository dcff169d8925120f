import { expect, it } from "vitest";
import { parseCronSchedule } from "#api/kinds/batch/cron-schedule.ts";
import { assert } from "#lib/assert.ts";
import { findLatestTime, localTimes } from "./local-times.ts";

function inBerlin(text: string) {
  const schedule = parseCronSchedule(text);
  assert(typeof schedule !== "string", "the schedule is valid");
  return localTimes(schedule, "Europe/Berlin");
}

function listTimes(text: string, after: string, count: number): string[] {
  const next = inBerlin(text);
  let atMs = Date.parse(after);
  return Array.from({ length: count }, () => {
    atMs = next(atMs);
    return new Date(atMs).toISOString().slice(5, 16);
  });
}

it.each([
  [
    "a time that summer time skips comes at the change",
    "30 2 * * *",
    "2027-03-27T00:00Z",
    "03-27T01:30 03-28T01:00 03-29T00:30",
  ],
  ["skipped times come as one", "0,30 2,3 * * *", "2027-03-28T00:00Z", "03-28T01:00 03-28T01:30 03-29T00:00"],
  ["a time that is repeated comes once", "30 2 * * *", "2027-10-30T00:00Z", "10-30T00:30 10-31T00:30 11-01T01:30"],
  ["also if asked within the repeated hour", "30 2 * * *", "2027-10-31T01:10Z", "11-01T01:30 11-02T01:30 11-03T01:30"],
  ["an hourly time comes in each real hour", "30 * * * *", "2027-10-31T00:00Z", "10-31T00:30 10-31T01:30 10-31T02:30"],
  ["an interval does not depend on its start", "@every 2h", "2027-06-01T01:07Z", "06-01T02:00 06-01T04:00 06-01T06:00"],
])("%s", (_, schedule, after, expected) => {
  expect(listTimes(schedule, after, 3).join(" ")).toBe(expected);
});

it("finds the latest time after a jump from 1970", () => {
  expect(findLatestTime(inBerlin("* * * * *"), 0, Date.parse("2027-06-01T10:00:30Z"))).toBe(
    Date.parse("2027-06-01T10:00Z"),
  );
});
