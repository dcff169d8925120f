import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { silentLogger } from "#lib/logger.ts";
import { openAnnouncedEntities } from "./announced-entities-file.ts";

it("removes an entity that a voter has announced before its restart", async () => {
  const dataDir = mkdtempSync(join(tmpdir(), "bramble-entities-"));
  onTestFinished(() => rmSync(dataDir, { recursive: true }));
  const entity = { platform: "update", name: "Image" };
  openAnnouncedEntities(dataDir, silentLogger).withRemovals("web", { components: { update_old: entity } });
  await expect.poll(() => readdirSync(dataDir), { timeout: 30_000 }).toEqual(["announced-entities.json"]);

  const restarted = openAnnouncedEntities(dataDir, silentLogger);
  expect(restarted.withRemovals("web", { components: {} })).toEqual({
    components: { update_old: { platform: "update" } },
  });
});
