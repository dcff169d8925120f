/** What the local commands read from a board's data directory. */
import { mkdir, mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { FleetUnreachableError } from "#lib/errors.ts";
import { silentLogger } from "#lib/logger.ts";
import { connectAsAdministrator } from "#platform/host/clients/administrator.ts";
import { boardCipher } from "#platform/level/board-cipher.ts";
import { LevelSliceStore } from "#platform/level/level-slice-store.ts";
import { apiObject } from "#protocol/board-link.ts";
import { podObject } from "#test/support/agent/test-board.ts";
import { initFleet } from "../init.ts";
import { findBoardOfFleet } from "./board-of-fleet.ts";
import { readSlicePods } from "./stored-pods.ts";

let root: string;
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), "bramble-local-"));
});
afterEach(() => rm(root, { recursive: true, force: true }));

it("reads the pods of a slice that the agent has open, and leaves no copy behind", async () => {
  const scratch = join(root, "scratch");
  await mkdir(scratch);
  const store = await LevelSliceStore.open(join(root, "slice"), boardCipher("key"), silentLogger);
  const version = { resourceVersion: "1" };
  const secret = { apiVersion: "v1", kind: "Secret", metadata: { name: "word", namespace: "default", ...version } };
  await store.replace([apiObject.parse(podObject("web", {}, version)), secret]);
  await store.change([apiObject.parse(podObject("job", { restartPolicy: "Never" }, version))], []);
  const pods = await readSlicePods(root, "b1", scratch);
  await store.close();
  expect(pods.map(({ metadata, spec }) => `${metadata.name} ${spec.restartPolicy}`)).toEqual([
    "job Never",
    "web Always",
  ]);
  expect(await readdir(scratch)).toEqual([]);
});

it("takes a board for one of the fleet only if the kubeconfig is of its own fleet, or none was named", async () => {
  const dataDir = join(root, "own");
  const other = join(root, "other");
  const ports = { api: 6443, mqtt: 8883, wireguard: 51820, telemetry: 8884 };
  for (const directory of [dataDir, other])
    await initFleet({
      dataDir: directory,
      fleet: "home",
      name: "b1",
      address: "127.0.0.1",
      podCidr: "10.42.0.0/16",
      ports,
    });
  const kubeconfig = join(dataDir, "admin.kubeconfig");
  expect(await findBoardOfFleet({ dataDir, kubeconfig })).toMatchObject({ namespace: "default" });
  expect(await findBoardOfFleet({ dataDir, kubeconfig: join(other, "admin.kubeconfig") })).toBeUndefined();
  expect(await findBoardOfFleet({ dataDir, kubeconfigList: join(other, "admin.kubeconfig") })).toBeUndefined();
  expect(await findBoardOfFleet({ dataDir: join(root, "laptop"), kubeconfig })).toBeUndefined();

  await rm(kubeconfig);
  await expect(connectAsAdministrator({ dataDir })).rejects.toBeInstanceOf(FleetUnreachableError);
  expect(await findBoardOfFleet({ dataDir })).toMatchObject({ namespace: "default" });
  await expect(connectAsAdministrator({ dataDir, kubeconfig })).rejects.not.toBeInstanceOf(FleetUnreachableError);
  await writeFile(kubeconfig, "no kubeconfig");
  expect(await findBoardOfFleet({ dataDir, kubeconfig })).toBeUndefined();
});
