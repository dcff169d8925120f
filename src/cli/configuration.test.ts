import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";
import { brambleCommand, programOfBramble } from "#test/support/cli/bramble-command.ts";
import type { RunOptions } from "./cli-actions.ts";
import { configurationSchema, parseConfiguration } from "./configuration.ts";

const root = join(import.meta.dirname, "../..");
const scratch: string[] = [];
afterEach(() => {
  for (const directory of scratch.splice(0)) rmSync(directory, { recursive: true });
});

function fileOf(text: string): string {
  const directory = mkdtempSync(join(tmpdir(), "bramble-configuration-"));
  scratch.push(directory);
  writeFileSync(join(directory, "config.yaml"), text);
  return join(directory, "config.yaml");
}

function configurationIn(text: string, encoding: BufferEncoding = "utf8") {
  const read = parseConfiguration(Buffer.from(text, encoding));
  if (read.kind === "mistaken") throw new Error(JSON.stringify(read.mistakes));
  return read.value;
}

async function run(words: string) {
  let options: RunOptions | undefined;
  const outcome = await brambleCommand(`run ${words}`, {
    actions: {
      run: async (given) => {
        options = given;
      },
    },
  });
  return { ...outcome, options };
}

describe("the configuration file", () => {
  it("says what no flag says, and a flag goes before it", async () => {
    const path = fileOf(
      "dataDir: /srv/bramble\nhistory: 700\nhistoryAge: 30m\nauditLog: /var/log/audit\nauditLevel: Request\n",
    );
    const { options } = await run(`--config ${path} --history 900`);
    expect(options).toMatchObject({
      dataDir: "/srv/bramble",
      historyRevisions: 900,
      historyAgeMs: 1_800_000,
      logLevel: "info",
      audit: { file: "/var/log/audit", level: "Request" },
    });
  });

  it("is the place for a proxy's password, which others could read in a flag", async () => {
    const proxy = "http://farm:hunter2@proxy.example:3128";
    const { err } = await run(`--config ${fileOf("")} --http-proxy ${proxy}`);
    expect(err).toContain("can read the password of --http-proxy");
    expect(err).not.toContain("hunter2");
    expect((await run(`--config ${fileOf(`httpProxy: ${proxy}`)}`)).err).toBe("");
  });

  it("must be there where it is named", async () => {
    const { code, err } = await run("--config /nowhere/config.yaml");
    expect(code).toBe(1);
    expect(err).toContain("/nowhere/config.yaml cannot be read");
  });

  it.each([
    ["logLevel: info\nhistoryage: 1h", /^f\.yaml:2: historyage is not known: did you mean historyAge\?$/],
    ["audit_log: /a", /did you mean auditLog\?$/],
    ["colour: red", /use one of dataDir, logLevel, /],
    ["history: 5", /^f\.yaml:1: history: too small: .*100/],
    ["historyAge: soon", /^f\.yaml:1: historyAge "soon" is not a duration/],
    ["dataDir: here", /^f\.yaml:1: dataDir: must be an absolute path$/],
    ["logLevel: Info", /^f\.yaml:1: logLevel: must be one of debug, info, warn, error$/],
    ["- a\n- b", /must hold one `key: value` a line/],
    ["history: [", /^f\.yaml:1: Flow sequence/],
    ["history: 700\nhistory: 800", /^f\.yaml:2: the key "history" must be unique, but line 1 has it too: keep one/],
    ["colour: red\ndataDir: here", /^f\.yaml:1: .* \(and 1 more: see `bramble config check f\.yaml`\)$/],
  ])("refuses %j and says where", async (text, message) => {
    const path = fileOf(text);
    const { code, err } = await run(`--config ${path}`);
    expect(code).toBe(1);
    expect(err.replace("bramble: ", "").replaceAll(path, "f.yaml").trimEnd()).toMatch(message);
  });

  it("takes values as people type them", () => {
    const text = "serverName: garden.example\rtelemetryInterval: 0\rmetered: yes\rhistory: '700'\rauditLog:\r";
    const expected = { serverName: ["garden.example"], telemetryInterval: 0, metered: true, history: 700 };
    expect(configurationIn(text)).toEqual(expected);
    expect(configurationIn(`\uFEFF${text}`, "utf16le")).toEqual(expected);
  });

  it("may be empty, or all comments", () => {
    expect(configurationIn("")).toEqual({});
    expect(configurationIn("# nothing\n")).toEqual({});
  });

  it("has a key for every flag of `bramble run`", () => {
    const flags = programOfBramble()
      .commands.find((command) => command.name() === "run")
      ?.options.map((option) => option.attributeName());
    expect(Object.keys(configurationSchema.shape).sort()).toEqual(flags?.filter((flag) => flag !== "config").sort());
  });

  it("has a sample that is valid, shows the defaults, and names every key", () => {
    const sample = readFileSync(join(root, "config/bramble.yaml"), "utf8");
    expect(configurationIn(sample)).toEqual({});
    const told = configurationIn(sample.replaceAll(/^#(?=\w+: )/gm, ""));
    expect(Object.keys(told)).toEqual(Object.keys(configurationSchema.shape));
  });
});
