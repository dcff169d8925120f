/** A copy of an installed program at the front of PATH, which a test replaces as dpkg does. */
import { execFileSync } from "node:child_process";
import { copyFileSync, mkdtempSync, readlinkSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished, vi } from "vitest";
import { commandEnvironment } from "#platform/host/run-command.ts";

export function copyProgram(name: string) {
  const env = commandEnvironment();
  const installed = execFileSync("sh", ["-c", 'command -v "$0"', name], { env, encoding: "utf8" }).trim();
  const directory = mkdtempSync(join(tmpdir(), "bramble-program-"));
  const path = join(directory, name);
  copyFileSync(installed, path);
  vi.stubEnv("PATH", `${directory}:${process.env["PATH"]}`);
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(directory, { recursive: true });
  });
  return {
    upgrade(to: "working" | "broken") {
      if (to === "working") copyFileSync(installed, `${path}.new`);
      else writeFileSync(`${path}.new`, "#!/bin/sh\necho unknown keyword >&2; exit 1\n", { mode: 0o755 });
      renameSync(`${path}.new`, path);
    },
    isRunBy: (pid: number | string | undefined) => readlinkSync(`/proc/${pid}/exe`) === path,
  };
}
