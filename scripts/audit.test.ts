/** `scripts/audit.ts` with the real bundles, and an `npm` that prints a prepared report. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";

const programs = mkdtempSync(join(tmpdir(), "bramble-audit-"));
afterAll(() => rmSync(programs, { recursive: true }));

function audit(report: unknown) {
  writeFileSync(join(programs, "npm"), `#!/bin/sh\necho '${JSON.stringify(report)}'\nexit 1\n`, { mode: 0o755 });
  const script = join(import.meta.dirname, "audit.ts");
  return spawnSync(process.execPath, [script], { env: { PATH: programs }, encoding: "utf8" });
}

it("reports the packages of the program and of the dashboard, and not the tools", {
  tags: "long",
  timeout: 120_000,
}, () => {
  const via = ["another", { severity: "high", title: "Overflow", url: "https://example.org/1" }];
  const entries = ["aedes", "preact", "vitest"].map((name) => [name, { nodes: [`node_modules/${name}`], via }]);
  const { status, stdout } = audit({ vulnerabilities: Object.fromEntries(entries) });
  expect(stdout.trim().split("\n")).toEqual([
    "aedes: high: Overflow (https://example.org/1)",
    "preact: high: Overflow (https://example.org/1)",
    expect.stringMatching(/packages ship; known vulnerabilities: 2$/),
  ]);
  expect(status).toBe(1);
});

it("fails if the registry offers no audit", { timeout: 120_000 }, () => {
  expect(audit({ message: "404 Not Found" })).toMatchObject({
    status: 1,
    stderr: expect.stringMatching(/gave no report.*404 Not Found/),
  });
});
