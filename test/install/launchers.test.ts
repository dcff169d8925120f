/** The scripts that start the program. `executable.lab.test.ts` checks the same of the single executable. */
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { checkConfigFileOptions, checkEnvFileOptions, runInNodeProject } from "#test/support/launcher-checks.ts";
import packageJson from "../../package.json" with { type: "json" };

const repository = join(import.meta.dirname, "../..");
const npmCommand = join(repository, packageJson.bin.bramble);

/** Starts npm's command as if on an older Node. The words come through a pipe, so that only a child process can take them. */
function onNode(version: string): string[] {
  const script = `Object.defineProperty(process.versions, "node", { value: "${version}" });
    process.argv.push(...require("node:fs").readFileSync(0, "utf8").split("\\n").slice(0, -1));
    require(process.argv[1]);`;
  const line = 'node=$0 script=$1 command=$2; shift 2; printf "%s\\n" "$@" | "$node" -e "$script" "$command"';
  return ["sh", "-c", line, process.execPath, script, npmCommand];
}

describe("the shell command", () => {
  const launcher = () => [join(repository, "scripts/bramble")];
  checkEnvFileOptions(launcher);
  checkConfigFileOptions(launcher);
});

describe("npm's command", () => {
  checkEnvFileOptions(() => [npmCommand]);
});

describe("npm's command, when it starts its own Node", () => {
  checkEnvFileOptions(() => onNode("18.20.0"));
  checkConfigFileOptions(() => onNode("18.20.0"));
});

it("npm's command refuses --env-file on a Node that always takes it", () => {
  expect(runInNodeProject([...onNode("20.16.0"), "convert", "--env-file", "prod.env"])).toMatchObject({
    status: 1,
    stderr: expect.stringContaining("Node.js 20.16.0 reads the file of --env-file itself"),
  });
  expect(runInNodeProject([...onNode("20.16.0"), "version"]).status).toBe(0);
});

it.each([
  ["npm run bramble", packageJson.scripts.bramble.replace("src/", `${repository}/src/`).split(" ")],
  ["a lab's board that runs the source", [join(repository, "test/lab/bramble-from-source.sh")]],
])("%s keeps --env-file from Node", (_, command) => {
  expect(runInNodeProject([...command, "convert", "--env-file", "prod.env"])).toMatchObject({
    stdout: expect.stringContaining("image: web:7"),
    hasRunProject: false,
  });
});
