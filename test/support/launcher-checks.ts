/** What must hold however `bramble` is started: Node takes none of the user's words and files for itself. */
import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";

/** A Node project, whose settings would make Node run its `tracing.cjs`. */
const projectFiles = {
  "compose.yaml": "services: {web: {image: 'web:$TAG'}}",
  "prod.env": "NODE_OPTIONS=--require ./tracing.cjs\nTAG=7\n",
  "node.config.json": '{"nodeOptions": {"require": "./tracing.cjs"}}',
  "tracing.cjs": 'require("node:fs").writeFileSync("ran", "")',
  "huge.env": "",
};

type Launcher = () => readonly string[];

export function runInNodeProject(command: readonly string[]) {
  const cwd = mkdtempSync(join(tmpdir(), "bramble-launcher-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  for (const [name, text] of Object.entries(projectFiles)) writeFileSync(join(cwd, name), text);
  truncateSync(join(cwd, "huge.env"), 1_500_000_000);
  const env = { PATH: process.env["PATH"], HOME: cwd, BRAMBLE_DATA_DIR: join(cwd, "data") };
  const options = { cwd, env, encoding: "utf8", timeout: 50_000 } as const;
  const { status, stdout, stderr } = spawnSync("prlimit", ["--data=1200000000", "--core=0", ...command], options);
  return { status, stdout, stderr, hasRunProject: existsSync(join(cwd, "ran")) };
}

function expectWordsToArrive(launcher: Launcher, words: readonly string[]): void {
  const create = "create deployment web --image web --dry-run=client -o json --".split(" ");
  const { stdout, ...outcome } = runInNodeProject([...launcher(), ...create, ...words]);
  expect(outcome).toEqual({ status: 0, stderr: "", hasRunProject: false });
  expect(JSON.parse(stdout).spec.template.spec.containers[0].command).toEqual(words);
}

export function checkEnvFileOptions(launcher: Launcher): void {
  it.each(["--env-file prod.env", "--env-file=prod.env"])(
    "%s gives variables to the project, and runs no code",
    (flag) => {
      expect(runInNodeProject([...launcher(), "convert", ...flag.split(" ")])).toMatchObject({
        status: 0,
        stdout: expect.stringContaining("image: web:7"),
        hasRunProject: false,
      });
    },
  );

  it.each([
    ["--env-file=huge.env", "huge.env is larger than 1 MB, the limit for a file of variables"],
    ["--env-file=no.env", "no.env does not exist"],
    ["--env-file=/dev/zero", "/dev/zero is a pipe or a device"],
    ["--env-file-if-exists=prod.env", "unknown option '--env-file-if-exists"],
  ])("%s gets Bramble's own message", (flag, message) => {
    expect(runInNodeProject([...launcher(), "convert", flag])).toMatchObject({
      stderr: expect.stringContaining(message),
      hasRunProject: false,
    });
  });

  it("passes on a container's --env-file", () => {
    expectWordsToArrive(launcher, ["node", "--env-file", "prod.env", "", "--", "--env-file-if-exists=a b"]);
  });
}

/** Node 24 looked for these options even behind `--`. */
export function checkConfigFileOptions(launcher: Launcher): void {
  it.each([
    "--experimental-default-config-file",
    "--experimental-config-file",
    "--experimental-config-file=no.json",
    "--config-file=node.config.json",
  ])("passes on a container's %s", (word) =>
    expectWordsToArrive(launcher, ["node", word, "", "a --experimental-b", "--experimental-strip-types"]),
  );
}
