import { expect, it } from "vitest";
import { isTimeZone } from "./time-zone.ts";

it("takes tzdata's names, and no abbreviation or offset that only the runtime knows", () => {
  const names = [
    "Europe/London",
    "America/Port-au-Prince",
    "Asia/Kolkata",
    "Etc/GMT+1",
    "US/Eastern",
    "UTC",
    "CET",
    "GB",
  ];
  const others = ["BST", "IST", "PST", "Bst", "+01:00", "SystemV/EST5", "europe/berlin", "Europe/BERLIN", "Local", ""];
  expect([...names, ...others].filter(isTimeZone)).toEqual(names);
});
