/** Whatever stands in the place of a file of variables, the real program answers at once, and with little memory. */
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { runInNodeProject } from "#test/support/launcher-checks.ts";

const program = join(import.meta.dirname, "../../scripts/bramble");
const run = (script: string) => runInNodeProject(["sh", "-c", script, program]);
const createSecret = '"$0" create secret generic s --dry-run=client -o json --from-env-file';

const makeHuge = "mv huge.env .env";
const makeFolder = "mkdir .env";
const makePipe = "mkfifo .env";
const makeDevice = "ln -s /dev/zero .env";
const tooLarge = ".env is larger than 1 MB, the limit for a file of variables";

describe.each([
  ["--env-file", 'exec "$0" convert --env-file .env'],
  ["env_file", 'echo "services: {web: {image: web, env_file: .env}}" >compose.yaml && exec "$0" convert'],
])("%s", (_, command) => {
  it.each([
    [makeHuge, tooLarge],
    ["true", ".env does not exist"],
    [makeFolder, ".env is a folder"],
    [makePipe, ".env is a pipe or a device"],
    [makeDevice, ".env is a pipe or a device"],
  ])("is refused after `%s`", (prepare, message) => {
    const { status, stderr } = run(`${prepare} && ${command}`);
    expect([status, stderr]).toEqual([1, expect.stringContaining(message)]);
  });
});

it.each([
  [makeHuge, 1, tooLarge],
  [makeFolder, 0, "Note: compose.yaml:1: .env is a folder, so no variables are read"],
  [makePipe, 0, "Warning: compose.yaml:1: .env is a pipe or a device, so no variables are read"],
  [makeDevice, 0, "Warning: compose.yaml:1: .env is a pipe or a device, so no variables are read"],
])("a project's .env is named after `%s`", (prepare, code, message) => {
  const { status, stderr } = run(`${prepare} && TAG=1 exec "$0" convert`);
  expect([status, stderr]).toEqual([code, expect.stringContaining(message)]);
});

describe("--from-env-file", () => {
  it.each([
    [makeHuge, "holds 1 MiB at most"],
    ["true", "no such file"],
    [makeFolder, "it is a folder"],
    [makePipe, "it is a pipe that no program writes to"],
    [makeDevice, "it is larger than"],
  ])("is refused after `%s`", (prepare, message) => {
    const { status, stderr } = run(`${prepare} && exec ${createSecret} .env`);
    expect([status, stderr]).toEqual([1, expect.stringContaining(message)]);
  });

  it.each([
    `echo A=1 | ${createSecret} /dev/stdin`,
    `${makePipe}; { printf A=; sleep 1; echo 1; } >.env & exec ${createSecret} .env`,
  ])("reads a pipe: %s", (script) => {
    expect(JSON.parse(run(script).stdout).data).toEqual({ A: btoa("1") });
  });

  it("keeps comments and spaces as kubectl does, and warns without showing a value", () => {
    const lines = ["A=hunter2  # the database", "B=hunter2\t", "C= hunter2", "D=hunter#2", 'E="hunter # 2"', "F=a b"];
    const { stdout, stderr } = run(`printf '${lines.join("\\r\\n")}' >a.env && ${createSecret} a.env`);
    expect(Object.values<string>(JSON.parse(stdout).data).map(atob)).toEqual(lines.map((line) => line.slice(2)));
    expect(stderr.trimEnd().split("\n")).toEqual([
      expect.stringContaining("a.env:1: the # and the text after it become part of A"),
      expect.stringContaining("a.env:2: the spaces around the value become part of B"),
      expect.stringContaining("a.env:3: the spaces around the value become part of C"),
      expect.stringContaining("a.env:5: the quotes become part of E"),
    ]);
    expect(stderr).not.toContain("hunter");
  });
});
