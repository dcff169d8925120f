/**
 * What a project of three global services costs while nothing happens, beside the last release. The two fleets run one after the
 * other. `BRAMBLE_FLEET_BOARDS` sets their size, and `BRAMBLE_LAB_IDLE_SECONDS` how long each is measured.
 *
 * @module-tag long
 */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { afterAll, beforeAll, expect, it } from "vitest";
import { nodeResource } from "#api/kinds/node.ts";
import { runLongCommand } from "#platform/host/run-command.ts";
import { brambleProcess, bytesToStorage } from "./bramble-process.ts";
import { upLab } from "./lab.ts";
import { makeBuild, ownBuild, programOf } from "./lab-builds.ts";
import { readinessOf } from "./lab-fleet.ts";
import { addLabUser } from "./lab-user.ts";
import { lastRelease } from "./last-release.ts";
import { removeLab } from "./remove-lab.ts";

const name = "test-idle-shops";
const size = Number(process.env["BRAMBLE_FLEET_BOARDS"] || 8);
const idleSeconds = Number(process.env["BRAMBLE_LAB_IDLE_SECONDS"] || 120);
const boards = Array.from({ length: size }, (_, index) => `b${index + 1}`);
const voters = size < 6 ? 1 : 3;
/** Boards report the lab's missing resolver for a minute, and a voter makes one more checkpoint a minute after the last change. */
const restSeconds = 150;
const restRoundsMax = 6;
const startSeconds = 300 + 30 * size;
/** A periodic message may fall just inside one measurement, and just outside the other. */
const tolerance = 1.05;

/** Its programs are small, because dozens of databases would leave no CPU for the boards. */
const project = `services:
  till: {image: "bramble/hello:1", ports: ["8081:8080"], depends_on: [db], volumes: [receipts:/receipts], deploy: {mode: global}}
  db: {image: "bramble/hello:1", volumes: [data:/data], deploy: {mode: global}}
  sensor: {image: "bramble/hello:1", deploy: {mode: global}}
volumes: {data: , receipts: }
`;

interface IdleCosts {
  /** In both directions, as the mean of the boards that do not vote. */
  readonly bytesPerSecond: number;
  /** By Bramble to storage, of each board that wrote. */
  readonly writtenBytes: Readonly<Record<string, number>>;
  /** Changes in the fleet's store. */
  readonly revisions: number;
}

async function measure(build: string): Promise<IdleCosts> {
  await removeLab(name);
  const builds = Object.fromEntries(boards.map((board) => [board, build]));
  const fleet = { boards: size, voters, builds, engines: ["podman"], systems: [], empty: true };
  const lab = await upLab({ name, ...fleet, bramble: true, say: () => {} });
  const user = await addLabUser(lab, "shop");
  writeFileSync(join(user.folder, "compose.yaml"), project);
  const onLaptop = ["env", `--chdir=${user.folder}`, `HOME=${user.folder}`, `KUBECONFIG=${lab.kubeconfig}`] as const;
  const up = ["compose", "up", "--wait", `--wait-timeout=${startSeconds}`];
  await runLongCommand([...onLaptop, programOf(await makeBuild(build)), ...up]);
  const readRevision = async () => Number((await user.client.list(nodeResource)).resourceVersion);
  // A large fleet on few cores goes on changing for minutes. One that never rests is measured all the same, and fails.
  for (let round = 0; round < restRoundsMax; round += 1) {
    const revision = await readRevision();
    await pause(restSeconds * 1_000);
    if ((await readRevision()) === revision) break;
  }

  const read = async () => {
    let bytes = 0;
    for (const board of boards.slice(voters)) {
      const { sent, received } = await lab.bytes(board);
      bytes += sent + received;
    }
    const atMs = performance.now();
    const written = boards.map((board) => bytesToStorage(brambleProcess(name, board)));
    return { bytes, atMs, written, revision: await readRevision() };
  };
  const before = await read();
  await pause(idleSeconds * 1_000);
  const after = await read();
  // A board that has lost its voter is quiet, too.
  expect([...((await readinessOf(lab.record))?.values() ?? [])]).toEqual(boards.map(() => true));
  await user.readyPods(3 * size);
  await lab.down();

  const written = boards.map((board, at) => [board, Number(after.written[at]) - Number(before.written[at])] as const);
  const costs = {
    bytesPerSecond: (after.bytes - before.bytes) / (size - voters) / ((after.atMs - before.atMs) / 1_000),
    writtenBytes: Object.fromEntries(written.filter(([, bytes]) => bytes !== 0)),
    revisions: after.revision - before.revision,
  };
  console.log(`${size} idle boards of ${build}: ${JSON.stringify(costs)}`);
  return costs;
}

let earlier: IdleCosts;
let today: IdleCosts;

beforeAll(
  async () => {
    today = await measure(ownBuild);
    earlier = await measure(lastRelease.commit);
  },
  2 * (2 * startSeconds + restRoundsMax * restSeconds + idleSeconds) * 1_000,
);
afterAll(() => removeLab(name));

it("an idle board has no more traffic than with the last release", () => {
  expect(today.bytesPerSecond).toBeGreaterThan(0);
  expect(today.bytesPerSecond).toBeLessThanOrEqual(earlier.bytesPerSecond * tolerance);
});

it("an idle fleet writes nothing", () => {
  expect(today.revisions).toBe(0);
  expect(today.writtenBytes).toEqual({});
});
