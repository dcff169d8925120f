import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import type { RunOptions } from "#cli/cli-actions.ts";
import { silentLogger } from "#lib/logger.ts";
import { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { boardCipher } from "#platform/level/board-cipher.ts";
import { LevelSliceStore } from "#platform/level/level-slice-store.ts";
import { openBoardAlone } from "./board-alone.ts";

let dataDir: string;
beforeEach(async () => {
  dataDir = await mkdtemp(join(tmpdir(), "bramble-alone-"));
});
afterEach(() => rm(dataDir, { recursive: true }));

const open = (staticPods: RunOptions["staticPods"]) => openBoardAlone({ dataDir, staticPods });

it("a board without a fleet runs only for its own manifests, with addresses for their pods", async () => {
  expect(await open({ path: join(dataDir, "none") })).toBeUndefined();
  const path = (await open({ path: dataDir })) ?? "";
  const directory = new FleetDirectory(path);
  const { node, voters, voterId } = await directory.readIdentity();
  expect({ voters, voterId }).toEqual({ voters: [], voterId: undefined });
  const slice = await LevelSliceStore.open(
    join(path, "slice"),
    boardCipher((await directory.readPki()).keyPem),
    silentLogger,
  );
  expect(await slice.load()).toMatchObject([
    { kind: "Node", metadata: { name: node }, spec: { podCIDR: "10.42.1.0/24" } },
  ]);
  await slice.close();
  expect(await open({ url: "http://127.0.0.1/pods.yaml" })).toBe(path);
  await expect(new FleetDirectory(dataDir).readIdentity()).rejects.toThrow("belongs to no fleet");
});
