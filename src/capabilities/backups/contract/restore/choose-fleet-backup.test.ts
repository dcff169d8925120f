import { expect, it } from "vitest";
import type { Backup } from "../backup-catalogue.ts";
import { chooseFleetBackup, isEstablished } from "./choose-fleet-backup.ts";

/** Reads `authority day claims [schedule]`. Each letter is a claim with data, and a dash is none. */
function parseBackup(line: string): Backup {
  const [authority = "", day, letters = "", schedule = "nightly"] = line.split(" ");
  const claims = (letters.match(/\w/g) ?? []).map((claim) => ({ claim, snapshot: "0", files: 1, bytes: 1 }));
  return {
    id: `${authority}${day}`,
    timeMs: Number(day) * 86_400_000,
    fleet: "home",
    authority,
    schedule,
    claims,
    groups: [],
  };
}

const choose = (...lines: string[]) => chooseFleetBackup(lines.map(parseBackup), ["own"]).id;

it.each([
  ["the board's own fleet", ["own 30 a", "lost 2 a", "lost 1 a"], "lost2"],
  ["a fleet that has saved no data", ["empty 30 -", "lost 2 a"], "lost2"],
  ["a fleet that had ended long before", ["lost 30 a", "lost 24 a", "former 2 a"], "lost30"],
  ["a second schedule of the same claims", ["lost 3 ab hourly", "lost 2 a"], "lost3"],
])("finds the lost fleet's newest backup beside those of %s", (_, lines, id) => {
  expect(choose(...lines)).toBe(id);
});

it.each([
  ["a later fleet may be an empty start", ["later 3 a", "lost 2 a"], /--backup later3 .* or --backup lost2/],
  ["an empty start came after a holiday", ["later 20 a", "lost 2 a"], /--backup later20 .* or --backup lost2/],
  ["the newest schedule lacks a claim", ["lost 3 a hourly", "lost 2 ab"], /--backup lost3 .* or --backup lost2/],
])("names the choices if %s", (_, lines, message) => {
  expect(() => choose(...lines)).toThrow(message);
});

it("takes a fleet with the seven nightly backups that stay by default for no stand-in", () => {
  const backups = [9, 8, 7, 6, 5, 4, 3].map((day) => parseBackup(`own ${day} a`));
  expect([isEstablished(backups, "own"), isEstablished(backups.slice(0, 2), "own")]).toEqual([true, false]);
});
