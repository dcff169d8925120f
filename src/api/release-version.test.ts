import { spawnSync } from "node:child_process";
import { expect, it } from "vitest";
import { compareVersions, isVersion, versionOfKubelet } from "./release-version.ts";

const rising = ["0.1.0", "0.6.0", "0.6.0.0", "0.6.0.9", "0.6.0.20270102093000", "0.6.1", "0.9.0", "0.10.0", "1.0.0"];

it("orders versions by their numbers, and a build between its release and the next", () => {
  for (const [index, one] of rising.entries())
    expect(rising.map((other) => compareVersions(one, other))).toEqual(rising.map((_, at) => Math.sign(index - at)));
});

it("dpkg orders them in the same way", () => {
  for (const [index, newer] of rising.slice(1).entries())
    expect(spawnSync("dpkg", ["--compare-versions", rising[index] ?? "", "lt", newer]).status).toBe(0);
});

it.each(["", "0.6", "v0.6.0", "0.06.0", "0.6.0-rc1", "0.6.0.1.2", "0.6.0\n", "../0.6.0", `0.6.${"9".repeat(16)}`])(
  "%j is no version, and older than every version",
  (text) => {
    expect(isVersion(text)).toBe(false);
    expect(compareVersions(text, "0.0.0")).toBe(-1);
  },
);

it("finds the version that a Node reports", () => {
  expect(versionOfKubelet("v1.34.0+bramble.0.6.0.7")).toBe("0.6.0.7");
  expect(versionOfKubelet("v1.34.0")).toBeUndefined();
});
