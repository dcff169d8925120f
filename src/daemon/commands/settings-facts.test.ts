/** `bramble config check` and `bramble run` on the same files, with the real facts of a data directory. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, expect, it, vi } from "vitest";
import { defaultPorts } from "#api/services/kept-ports.ts";
import type { RunOptions } from "#cli/cli-actions.ts";
import { brambleCommand } from "#test/support/cli/bramble-command.ts";
import { readSettingsFacts } from "./settings-facts.ts";

const scratch = mkdtempSync(join(tmpdir(), "bramble-settings-"));
afterAll(() => rmSync(scratch, { recursive: true }));
afterEach(() => vi.unstubAllEnvs());
const path = join(scratch, "config.yaml");

function boardWith(name: string, fields: object): string {
  const common = { formatVersion: 1, fleet: "home", node: "b1", address: "127.0.0.1", podCidr: "10.42.0.0/16" };
  const identity = { ...common, ports: defaultPorts, voters: [], members: [], bootstrap: false, ...fields };
  mkdirSync(join(scratch, name));
  writeFileSync(join(scratch, name, "identity.json"), JSON.stringify(identity));
  return join(scratch, name);
}

const voterId = "b1.0000000a";
const voter = boardWith("voter", { voterId });
const plain = boardWith("plain", {});

async function both(text: string, dataDir = voter) {
  writeFileSync(path, `${text}\ndataDir: ${dataDir}\n`);
  const started: RunOptions[] = [];
  const actions = { settingsFacts: readSettingsFacts, run: async (options: RunOptions) => void started.push(options) };
  const check = await brambleCommand(["config", "check", path], { actions });
  const run = await brambleCommand(["run", "--config", path], { actions });
  return { check, run, started };
}

it.each([
  ["imageGcHighThreshold: 70", ":1: imageGcLowThreshold 80 is not below imageGcHighThreshold 70", voter],
  ["imageGcLowThreshold: 85", ":1: imageGcLowThreshold 85 is not below", voter],
  ["history: 5", ":1: history: too small", voter],
  [`auditLog: ${scratch}`, "cannot be written (it is a directory)", voter],
  [`auditLog: ${path}/audit.log`, "cannot be written (ENOTDIR", voter],
  ["", "ENOTDIR", path],
  ["", "restore it from a backup", boardWith("damaged", { ports: {} })],
])("both refuse in the same words: %s %s", async (text, words, dataDir) => {
  const { check, run, started } = await both(text, dataDir);
  expect([check.code, run.code, started]).toEqual([1, 1, []]);
  expect(check.out).toContain(words);
  expect(run.err).toBe(`bramble: ${check.out}`);
});

it.each([
  ["systemReserved: memory=78m", "memory is only 1 byte", voter],
  ["systemReserved: memory=78", "memory is only 78 bytes", voter],
  ["systemReserved: ephemeral-storage=512k", "is only 512000 bytes", voter],
  ["systemReserved: memory=78Ti", "nothing is left for pods", voter],
  ["evictionHard: memory.available<50", "memory.available<50 is only 50 bytes", voter],
  ["evictionHard: imagefs.available<0.05", "imagefs.available<5%", voter],
  ["evictionHard: nodefs.available<5Pi", "nothing is left for pods", voter],
  ["evictionHard: pid.available<100m", "is a count of 1", voter],
  ["ingressHttpPort: 443", "are both 443", voter],
  ["ingressHttpsPort: 6443", "is the port of the API", voter],
  [`auditLog: ${scratch}`, "it is a directory", plain],
  ["", "ports.api and ports.mqtt", boardWith("equal", { voterId, ports: { ...defaultPorts, api: 8883 } })],
])("the check fails, and the board starts with the same words: %s %s", async (text, words, dataDir) => {
  const { check, run, started } = await both(text, dataDir);
  expect([check.code, run.code, started.length]).toEqual([1, 0, 1]);
  expect(check.out).toContain(words);
  expect(run.err).toBe(`warning: ${check.out}`);
});

it.each([
  ["ingressHttpPort: 30080", "NodePorts", voter],
  ["ingressHttpsPort: 6443", "is the port of the API", plain],
  ["evictionHard: nodefs.inodesFree<5", "nodefs.inodesFree<5%", voter],
  ["auditLevel: Request", "has no effect without an audit log", voter],
])("both warn: %s", async (text, words, dataDir) => {
  const { check, run } = await both(text, dataDir);
  expect([check.code, run.code]).toEqual([0, 0]);
  expect(run.err).toContain(words);
  expect(check.out).toBe(`${run.err}${path} is valid for \`bramble run\`.\n`);
});

it.each([
  "systemReserved: memory=0,ephemeral-storage=100000000",
  "evictionHard: memory.available<0,pid.available<1k,nodefs.available<0.5%",
  "ingressHttpPort: 0\ningressHttpsPort: 0",
  `auditLog: ${scratch}/new/folder/audit.log`,
])("neither objects to %s", async (text) => {
  const { check, run } = await both(text);
  expect([check.out, run.err]).toEqual([`${path} is valid for \`bramble run\`.\n`, ""]);
});

it("does not blame the file for data of a newer format", async () => {
  const newer = boardWith("newer", {});
  writeFileSync(join(newer, "format.json"), JSON.stringify({ format: 99 }));
  const { check, run } = await both("", newer);
  expect(check).toMatchObject({ code: 1, err: "1 problem outside of the configuration file\n" });
  expect(check.out).toMatch(new RegExp(`^${newer} has format 99`));
  expect(run.err).toBe(`bramble: ${check.out}`);
  expect((await both("ingressHttpPort: 443", newer)).check.err).toContain(`1 mistake in ${path}, and 1 problem`);
});

it("names a data directory without a fleet", async () => {
  expect((await both("", join(scratch, "typo"))).check.out).toMatch(/:2: .*typo belongs to no fleet/);
});

it("serves one protocol on a port that was given for two", async () => {
  expect((await both("ingressHttpPort: 443")).started[0]?.ingressPorts).toEqual({ http: 0, https: 443 });
  expect((await both("ingressHttpsPort: 80")).started[0]?.ingressPorts).toEqual({ http: 80, https: 0 });
});

it("checks the file that the board would read, and never takes it for a boot file", async () => {
  vi.stubEnv("BRAMBLE_CONFIG", path);
  writeFileSync(path, "hostName: shed\n");
  for (const words of ["config check", `config check ${path}`])
    expect((await brambleCommand(words, {})).out).toContain(`${path}:1: hostName is not known`);
});
