import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { installProgram } from "./install-program.ts";

it("names the package, not the program, in its advice", async () => {
  const programs = mkdtempSync(join(tmpdir(), "install-program-"));
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(programs, { recursive: true });
  });
  writeFileSync(join(programs, "apt-get"), "#!/bin/sh\nexit 100\n", { mode: 0o755 });
  vi.stubEnv("PATH", programs);
  await expect(installProgram("example", "example-client")).rejects.toThrow(/apt-get install example-client$/);
});
