/** What the packaged service may do to volumes: its settings refuse system calls that a person's shell may make. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it } from "vitest";
import { serviceUnit } from "#test/support/service-settings.ts";

const asService = ["/usr/bin/python3", join(import.meta.dirname, "../lab/as-service.py"), serviceUnit] as const;

it("the packaged service may hand a volume over to a pod's group", () => {
  const volume = mkdtempSync(join(tmpdir(), "bramble-service-"));
  const [python, ...unit] = asService;
  try {
    // Files that are made in it belong to the group.
    execFileSync(python, [...unit, "sh", "-c", 'chown 1000:472 "$0" && chmod 2770 "$0"', volume]);
    const { uid, gid, mode } = statSync(volume);
    expect([uid, gid, (mode & 0o7777).toString(8)]).toEqual([1000, 472, "2770"]);
  } finally {
    rmSync(volume, { recursive: true });
  }
});
