import { expect, it } from "vitest";
import { isWithinHours, msUntilWindowChange } from "./hours.ts";

const berlin = "Europe/Berlin";

// 5 January 2026 is a Monday.
it.each<[string, string, boolean]>([
  ["02:00-05:00", "2026-01-05T02:00+01:00", true],
  ["02:00-05:00", "2026-01-05T05:00+01:00", false],
  ["02:00-05:00", "2026-07-06T04:59+02:00", true],
  ["Mon-Fri 22:00-05:00", "2026-01-10T04:00+01:00", true],
  ["Mon-Fri 22:00-05:00", "2026-01-05T04:00+01:00", false],
  ["Sun 23:00-01:00", "2026-01-05T00:30+01:00", true],
  ["Fri-Mon", "2026-01-05T23:59+01:00", true],
  ["Fri-Mon", "2026-01-06T00:00+01:00", false],
  [" SATURDAY , sun  2:00 – 5:00", "2026-01-04T03:00+01:00", true],
  ["00:00-24:00", "2026-01-04T23:59+01:00", true],
  ["whenever", "2026-01-04T03:00+01:00", false],
])("%s at %s is open: %s", (window, time, expected) => {
  expect(isWithinHours([window], berlin, Date.parse(time))).toBe(expected);
});

it("knows when the hours next open or close", () => {
  const inMinutes = (time: string) => msUntilWindowChange(["Tue 02:00-05:00"], berlin, Date.parse(time)) / 60_000;
  expect(["2026-01-06T01:59:30+01:00", "2026-01-06T02:00+01:00", "2026-01-06T05:00+01:00"].map(inMinutes)).toEqual([
    0.5,
    180,
    7 * 24 * 60 - 180,
  ]);
});
