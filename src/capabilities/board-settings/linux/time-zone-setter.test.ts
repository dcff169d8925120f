import { mkdirSync, mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it } from "vitest";
import { timeZoneSetter } from "./time-zone-setter.ts";

it("does not report a zone as set that the service's TZ overrides", async () => {
  using root = mkdtempDisposableSync(join(tmpdir(), "bramble-zone-"));
  mkdirSync(join(root.path, "usr/share/zoneinfo/Europe/Berlin"), { recursive: true });
  const findObstacle = (environment: Record<string, string>) =>
    timeZoneSetter({ root: root.path, run: async () => "" }, environment).findObstacle("Europe/Berlin");
  expect(await findObstacle({ TZ: "UTC" })).toContain("the variable TZ");
  expect(await findObstacle({})).toBeUndefined();
});
