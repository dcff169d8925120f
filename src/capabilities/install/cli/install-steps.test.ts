import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { defaultDataDir } from "#cli/shared-options.ts";
import { outputOrThrow } from "./board-link.ts";
import { enterFleet, finishInstallation } from "./install-steps.ts";

/** A board whose files are in one directory, with these shell scripts as programs. */
function boardWith(programs: Readonly<Record<string, string>>) {
  const root = mkdtempSync(join(tmpdir(), "bramble-steps-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const [name, script] of Object.entries(programs))
    writeFileSync(join(root, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  const run = async (script: string) => {
    const moved = script.replaceAll("/var/cache/bramble-install", root).replaceAll(defaultDataDir, root);
    const env = { PATH: `${root}:${process.env["PATH"]}` };
    const { status, stdout } = spawnSync("bash", ["-c", moved], { cwd: root, env, encoding: "utf8" });
    return outputOrThrow({ status: status ?? 1, output: stdout });
  };
  return { root, run };
}

it.each([
  ["removes the owner's key if init fails", "", false],
  ["keeps the owner's key for the next run if init fails after the founding", "touch identity.json", true],
])("%s", async (_, founding, isKept) => {
  const board = boardWith({ bramble: `${founding}\necho bramble: the disk is full; exit 1` });
  await expect(enterFleet(board, { args: ["init"], ownerKey: "RWkey" })).rejects.toThrow(/^the disk is full$/);
  expect(existsSync(join(board.root, "owner.pub"))).toBe(isKept);
});

it.each([
  ["bramble: port 6443 is in use", /^bramble does not start: port 6443 is in use$/],
  ["bramble.service: Main process exited", /^Job failed$/],
])("reports a service that does not start, whose log has %j", async (line, message) => {
  const board = boardWith({
    systemctl: "echo Job failed; exit 1",
    journalctl: `[ $1 = --sync ] || printf '%s\\n' Starting '${line}' Starting '${line}' Failed`,
  });
  await expect(finishInstallation(board)).rejects.toThrow(message);
});
