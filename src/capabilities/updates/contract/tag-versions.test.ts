import { expect, it } from "vitest";
import { choosePattern, findHigherTags } from "./tag-versions.ts";
import { readUpdateSettings } from "./update-settings.ts";

it.each([
  ["1.9", undefined, "1.8 1.9 1.10 1.10.1 2 2.0 v1.11 1.11-rc1 latest", "2.0 major, 1.10 minor"],
  ["v1.2-alpine", undefined, "v1.3 v1.3-alpine 1.4-alpine v1.4-alpine3.20 v1x5-alpine", "v1.3-alpine minor"],
  ["2024.12.1-ls47", undefined, "2024.12.2-ls48 2024.12.3-ls47", "2024.12.3-ls47 patch"],
  ["2024.12.1-ls47", "*.*.*-ls*", "2024.12.1-ls100 2025.1.0-ls5", "2025.1.0-ls5 major, 2024.12.1-ls100 patch"],
  ["1.2.3", "release-*", "1.2.4 release-9", "1.2.4 patch"],
  ["16", undefined, "17 20240101 16.1", "17 major"],
  ["latest", undefined, "1.0 stable", ""],
])("%s with the pattern %s", (tag, wanted, tags, expected) => {
  const pattern = choosePattern(tag, wanted);
  const higher = pattern === undefined ? [] : findHigherTags(tag, pattern, tags.split(" "));
  expect(higher.map((each) => `${each.tag} ${each.level}`).join(", ")).toBe(expected);
});

it.each([
  ["bramble.io/updates", "major"],
  ["bramble.io/update-after", "3 days"],
  ["bramble.io/update-tags", "(a+)+"],
  ["bramble.io/update-tags", "*1*1*"],
])("%s: %s makes the fleet only report", (key, value) => {
  const annotations = { "bramble.io/updates": "patch", [key]: value };
  expect(readUpdateSettings([{ annotations }])).toMatchObject({
    mode: "notify",
    problem: expect.stringContaining(key),
  });
});
