/** What a reset lists and keeps, on a real data directory. */
import { existsSync } from "node:fs";
import { mkdir, mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { defaultPorts } from "#api/services/kept-ports.ts";
import { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { createFleetAuthority } from "#platform/pki/fleet-authority.ts";
import type { Overview } from "#protocol/telemetry/overview.ts";
import { TestMounts } from "#test/support/agent/test-board.ts";
import { VolumeBench, volumeName } from "#test/support/capabilities/volumes/board/volume-bench.ts";
import { foundingFiles } from "./founding-files.ts";
import { initFleet } from "./init.ts";
import { findLocalLosses } from "./local-losses.ts";
import { newVoterId } from "./new-board.ts";
import { removeData } from "./remove-data.ts";
import { resetBoard } from "./reset.ts";

const board = { fleet: "home", address: "127.0.0.1", ports: defaultPorts, podCidr: "10.42.0.0/16" };
const files = await foundingFiles(
  { ...board, node: "b1", voterId: newVoterId("b1"), bootstrap: true },
  await createFleetAuthority("home"),
);
const copyName = `.copy-${volumeName(4)}`;
let dataDir: string;

beforeEach(async () => {
  dataDir = await mkdtemp(join(tmpdir(), "bramble-losses-"));
  await new FleetDirectory(dataDir).write(files);
  const bench = new VolumeBench(join(dataDir, "volumes"));
  bench.start();
  for (const number of [1, 2, 3]) await bench.create(number, "rows");
  await bench.delete(3);
  await bench.stop();
  await mkdir(join(bench.disk, copyName, "files"), { recursive: true });
  for (const folder of ["raft", "copies", "bridges"]) await mkdir(join(dataDir, folder));
});
afterEach(() => rm(dataDir, { recursive: true, force: true }));

const overview: Overview = {
  applications: [],
  attention: [],
  claims: [{ namespace: "shop", name: "data-1", node: "b1", copies: [], backupAgeMs: 5 * 3_600_000 }],
  directories: [
    { node: "b1", key: volumeName(2), subject: "Retained volume of shop/data-2" },
    { node: "b1", key: copyName, subject: "Copy of shop/data-4", isElsewhere: true },
  ],
};

async function list(answer: Overview | undefined, keepsData = false): Promise<readonly string[]> {
  const { losses } = await findLocalLosses({ dataDir, keepsData }, async () => answer);
  return losses.map(({ subject, lost }) => `${subject}: ${lost}`);
}

const everything = [
  `Copy ${volumeName(4)}: everything`,
  "Volume of shop/data-1: everything",
  "Volume of shop/data-2: everything",
  "Trashed data of shop/data-3: everything",
];

it("counts what the fleet confirms, and lists what it does not know", async () => {
  expect(await list(overview)).toEqual([
    "Claim shop/data-1: the changes of the last 5 hours",
    "Retained volume of shop/data-2: everything",
    "Trashed data of shop/data-3: everything",
  ]);
});

it("lists everything without a fleet, and on a cloned card", async () => {
  expect(await list(undefined)).toEqual(everything);
  await writeFile(new FleetDirectory(dataDir).cloneMarkPath, "10.0.0.2");
  expect(await list(overview)).toEqual(everything);
});

it("lists only the state of a last voter if the data is kept", async () => {
  const record = (others: string[]) =>
    writeFile(join(dataDir, "voter.json"), JSON.stringify({ voterId: "b1.1", others }));
  const state = [expect.stringContaining("The fleet's state")];
  await record(["10.0.0.2:8883"]);
  expect(await list(overview, true)).toEqual([]);
  expect(await list(undefined, true)).toEqual(state);
  await record([]);
  expect(await list(overview, true)).toEqual(state);
});

it("keeps the data without the membership, so that a new fleet finds it", async () => {
  await removeData({ dataDir, keepsData: true }, new TestMounts());
  expect(await readdir(dataDir)).toEqual(["bridges", "copies", "volumes"]);
  await resetBoard({ dataDir, keepsData: true });
  expect(await initFleet({ ...board, dataDir, name: "shed" })).toMatchObject({ hasKeptData: true });
  expect(await list(undefined)).toEqual(everything);
});

it("erases kept data later, but no other program's folder of volumes", async () => {
  await removeData({ dataDir, keepsData: true }, new TestMounts());
  await resetBoard({ dataDir });
  await mkdir(join(dataDir, "volumes/theirs"), { recursive: true });
  await expect(resetBoard({ dataDir })).rejects.toThrow("belongs to no fleet");
  expect(await readdir(join(dataDir, "volumes"))).toEqual(["theirs"]);
});

it("erases kept volumes later, also if the board never had trash, copies or bridges", async () => {
  await removeData({ dataDir, keepsData: true }, new TestMounts());
  for (const path of ["volumes/.trash", "copies", "bridges"]) await rm(join(dataDir, path), { recursive: true });
  await resetBoard({ dataDir });
  expect(existsSync(dataDir)).toBe(false);
});

it("keeps the data of a former board that has become a voter-only machine", async () => {
  const directory = new FleetDirectory(dataDir);
  await directory.replace({ ...(await directory.readIdentity()), voterOnly: true }, files.pki.certificatePem);
  await resetBoard({ dataDir, keepsData: true });
  expect(await readdir(dataDir)).toEqual(["bridges", "copies", "volumes"]);
});
