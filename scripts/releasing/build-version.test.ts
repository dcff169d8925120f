import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { buildVersion } from "./build-version.ts";

const scratch = mkdtempSync(join(tmpdir(), "bramble-version-"));
afterAll(() => rmSync(scratch, { recursive: true }));
const root = join(scratch, "full");

function shell(script: string, date = "2027-01-01T00:00:00Z"): void {
  const git = 'git() { command git -c user.name=test -c user.email=test@localhost "$@"; }';
  const env = { ...process.env, GIT_COMMITTER_DATE: date };
  execFileSync("sh", ["-ec", `${git}\n${script}`], { cwd: root, env, stdio: "pipe" });
}

function commit(version: string, day: string): string {
  writeFileSync(join(root, "package.json"), JSON.stringify({ version }));
  writeFileSync(join(root, "src/main.ts"), day);
  shell("git add . && git commit -m change", `2027-01-${day}T10:20:30+02:00`);
  return buildVersion(root, {});
}

it("a release has its number, and every other build the time of its last change as well", () => {
  mkdirSync(join(root, "src"), { recursive: true });
  shell("git init");
  commit("0.5.0", "01");
  expect(commit("0.6.0", "02")).toBe("0.6.0");
  shell('git tag v0.6.0 && git clone --depth 1 --branch v0.6.0 "file://$PWD" ../tagged');
  expect(buildVersion(join(scratch, "tagged"), {})).toBe("0.6.0");

  const later = "0.6.0.20270103082030";
  expect(commit("0.6.0", "03")).toBe(later);
  shell('git clone --depth 1 "file://$PWD" ../shallow && mkdir unpacked && git archive HEAD | tar -xC unpacked');
  expect(buildVersion(join(scratch, "shallow"), {})).toBe(later);
  expect(buildVersion(join(root, "unpacked"), {})).toBe(later);
  expect(buildVersion(root, {})).toBe(later);

  for (const [name, time, expected] of [
    ["main.ts", "1970-01-02T00:00:00Z", "0.6.0.20270103082031"],
    ["new.ts", "2027-02-01T00:00:00Z", "0.6.0.20270201000000"],
  ] as const) {
    writeFileSync(join(root, "src", name), "edited");
    utimesSync(join(root, "src", name), new Date(time), new Date(time));
    expect(buildVersion(root, {})).toBe(expected);
  }
});

it("takes a version that is given, if it is one", () => {
  expect(buildVersion(root, { BRAMBLE_BUILD_VERSION: "1.2.3" })).toBe("1.2.3");
  expect(() => buildVersion(root, { BRAMBLE_BUILD_VERSION: "v1.2" })).toThrow("is no version");
});
