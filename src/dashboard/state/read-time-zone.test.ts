import { expect, it } from "vitest";
import { readTimeZone } from "./read-time-zone.ts";

it.each([
  [" europe/berlin ", "Europe/Berlin"],
  ["utc", "UTC"],
  ["europe/kyiv", "Europe/Kyiv"],
  ["", undefined],
])("reads %j as %s", (typed, zone) => expect(readTimeZone(typed)).toBe(zone));

it.each(["Berlin", "+01:00"])("refuses %s with an example", (typed) => {
  expect(() => readTimeZone(typed)).toThrow("Enter a time zone such as Europe/Berlin");
});
