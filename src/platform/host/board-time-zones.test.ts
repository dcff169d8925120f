import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { runtimeTimeZone } from "#api/rules/cron-job/time-zone.ts";
import { parseZoneFile } from "#api/rules/cron-job/zone-file.ts";
import { parseZoneRule } from "#api/rules/cron-job/zone-rule.ts";
import { boardTimeZones } from "./board-time-zones.ts";

const hourMs = 3_600_000;
const directory = mkdtempSync(join(tmpdir(), "bramble-zones-"));
afterAll(() => rmSync(directory, { recursive: true }));

/** Installs a release in which Berlin keeps its summer time from 2030 on, compiled by the system's own compiler. */
function install(release: string, form = "fat"): void {
  const source = `# version ${release}
Rule EU 1996 max - Mar lastSun 1:00u 1:00 S
Rule EU 1996 max - Oct lastSun 1:00u 0 -
Zone Europe/Berlin 1:00 EU CE%sT 2030 Jul 1
  2:00 - EET
Zone Europe/Paris 1:00 EU CE%sT
`;
  writeFileSync(join(directory, "tzdata.zi"), source);
  execFileSync("/usr/sbin/zic", ["-b", form, "-d", directory, join(directory, "tzdata.zi")]);
}

const zones = boardTimeZones(directory, "2026c");
const hoursAhead = (name: string, time = "2031-01-01T00:00:00Z") => zones(name)(Date.parse(time)) / hourMs;

it("follows the board's rules only while they are newer than Node's, without a restart", () => {
  expect(boardTimeZones(join(directory, "missing"))("Europe/Berlin")(Date.UTC(2031, 0))).toBe(hourMs);
  install("2026b");
  expect(hoursAhead("Europe/Berlin")).toBe(1);
  install("2026f");
  expect(hoursAhead("Europe/Berlin")).toBe(2);
  expect(hoursAhead("Europe/Berlin", "2030-01-01T00:00:00Z")).toBe(1);
  expect(hoursAhead("Asia/Kolkata")).toBe(5.5);
});

it.each(["fat", "slim"])("changes to summer time at the right second, in a %s file", (form) => {
  install("2026f", form);
  const paris = parseZoneFile(readFileSync(join(directory, "Europe/Paris")));
  const times = ["2027-03-28T00:59:59Z", "2027-03-28T01:00:00Z", "2050-10-30T00:59:59Z", "2050-10-30T01:00:00Z"];
  expect(times.map((time) => paris?.(Date.parse(time)))).toEqual([1, 2, 2, 1].map((hours) => hours * hourMs));
});

it("uses Node's tables for a file that is cut short", () => {
  install("2026f", "slim");
  const path = join(directory, "Europe/Berlin");
  const whole = readFileSync(path);
  for (let size = 0; size < whole.length; size += 1) expect(parseZoneFile(whole.subarray(0, size))).toBeUndefined();
  writeFileSync(path, whole.subarray(0, 100));
  expect(hoursAhead("Europe/Berlin")).toBe(1);
});

it.each([
  ["Europe/Dublin", "IST-1GMT0,M10.5.0,M3.5.0/1"],
  ["America/Nuuk", "<-02>2<-01>,M3.5.0/-1,M10.5.0/0"],
  ["Australia/Lord_Howe", "<+1030>-10:30<+11>-11,M10.1.0,M4.1.0"],
  ["Asia/Jerusalem", "IST-2IDT,M3.4.4/26,M10.5.0"],
  ["America/St_Johns", "NST3:30NDT,M3.2.0,M11.1.0"],
  ["America/Puerto_Rico", "EST5EDT,0/0,J365/25"],
])("reads the rule of %s as Node has it", (name, text) => {
  const times = Array.from({ length: 366 * 24 }, (_, hour) => Date.UTC(2025, 0) + hour * hourMs);
  const read = parseZoneRule(text);
  const known = runtimeTimeZone(name);
  // Node's tables are slow: they are asked every ten days, and on both sides of each change.
  const isAsked = (atMs: number, hour: number) => hour % 240 === 0 || read?.(atMs - hourMs) !== read?.(atMs + hourMs);
  expect(times.filter(isAsked).filter((atMs) => read?.(atMs) !== known(atMs))).toEqual([]);
});
