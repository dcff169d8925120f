import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { brambleCommand } from "#test/support/cli/bramble-command.ts";

const directory = mkdtempSync(join(tmpdir(), "bramble-config-"));
afterAll(() => rmSync(directory, { recursive: true }));
const path = join(directory, "file.yaml");

const check = (text: string) => {
  writeFileSync(path, text);
  return brambleCommand(["config", "check", path], {});
};

it("says that a configuration is right, or every mistake with its line", async () => {
  expect(await check("history: 700\n")).toMatchObject({
    code: 0,
    out: `${path} is valid for \`bramble run\`.\n`,
  });
  expect(await check("history: 5\n\nmeterd: true\n")).toMatchObject({
    code: 1,
    out: expect.stringMatching(
      /^\S+file.yaml:1: history: too small.*\n\S+file.yaml:3: meterd is not known.*metered\?\n$/,
    ),
    err: `2 mistakes in ${path}\n`,
  });
});

it("knows the file of a boot partition by its keys", async () => {
  const { out, code } = await check("fleet: {address: 192.168.1.11}\nhostname: kitchen-1\n");
  expect(code).toBe(1);
  expect(out).toBe(`${path}:1: fleet.token: is missing\n${path}:2: hostname is not known: did you mean hostName?\n`);
});

it("takes a file with only a proxy, which both kinds may name, for a configuration", async () => {
  expect((await check("httpProxy: http://proxy.example:3128\n")).out).toContain("is valid for `bramble run`");
});

it("says that there is no such file", async () => {
  expect(await brambleCommand("config check /nowhere.yaml", {})).toMatchObject({
    code: 1,
    err: expect.stringContaining("cannot be read"),
  });
});
