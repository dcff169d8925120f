/**
 * Shops that release 0.9.0 runs are upgraded. That release keeps a global service's named volume in a bare folder, and has no Projects.
 *
 * @module-tag long
 */

import { afterAll, afterEach, beforeAll, expect, it } from "vitest";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import { ownBoardOf, perBoardVolumeOf } from "#api/rules/volumes/per-board-claims.ts";
import { projectVersionOf } from "#capabilities/rollouts/contract/projects/board-copies.ts";
import { projectVersionLabel } from "#capabilities/rollouts/contract/projects/membership.ts";
import { projectResource } from "#capabilities/rollouts/contract/projects/project.ts";
import { describeFleet } from "./describe-fleet.ts";
import { type Lab, upLab } from "./lab.ts";
import { ownBuild } from "./lab-builds.ts";
import { lastRelease } from "./last-release.ts";
import { removeLab } from "./remove-lab.ts";
import { Shops } from "./shop/shops.ts";
import { eventually } from "./wait-until.ts";

const name = "test-upgraded-shops";
const boards = ["b1", "b2", "b3"];
const released = lastRelease.commit;
let lab: Lab;
let shops: Shops;
let starts: readonly string[];
let rows: Awaited<ReturnType<typeof readAllRows>>;

const readAllRows = () => Promise.all(boards.map((board) => shops.readRows(board)));

const expectTills = (...texts: string[]) =>
  eventually(async () => expect(await shops.readVariables("$VERSION $GREETING")).toEqual(texts));

async function listClaims(): Promise<readonly string[]> {
  const { items } = await shops.user.client.list(persistentVolumeClaimResource, { namespace: "shop" });
  return items.map((claim) => `${perBoardVolumeOf(claim)} ${ownBoardOf(claim)} ${claim.status.phase}`).sort();
}
const claimsOfAll = ["data", "receipts"].flatMap((volume) => boards.map((board) => `${volume} ${board} Bound`));

beforeAll(async () => {
  await removeLab(name);
  const builds = Object.fromEntries(boards.map((board) => [board, released]));
  const fleet = { boards: boards.length, voters: 1, engines: ["b3=podman"], systems: [], builds };
  lab = await upLab({ name, ...fleet, bramble: true, say: () => {} });
  shops = await Shops.prepare(lab);
  await shops.up({ build: released });
  const run = (line: string) => shops.bramble(released, `${line} -n shop`);
  await run("values set app/shop GREETING=hello --board b3 -c till");
  await expectTills("1", "1", "1 hello");
  await shops.waitForRollouts();
  await run("rollout pin app/shop --board b2");
  await shops.up({ build: released, version: 2 });
  // That release spreads the sales over all databases.
  do {
    for (const board of boards) await shops.sell(board);
    rows = await readAllRows();
  } while (rows.some(({ length }) => length < 3));
  starts = await shops.listStarts();
}, 900_000);
afterEach(async ({ task }) => {
  if (task.result?.state === "fail") console.error(await describeFleet(lab));
});
afterAll(() => removeLab(name));

it("the upgrade restarts no container, and each board keeps its rows", async () => {
  // One board is upgraded before the voter, and one after it.
  for (const board of ["b2", "b1", "b3"]) {
    const readVersion = () => shops.user.kubectl(`get node ${board} -o jsonpath={.status.nodeInfo.kubeletVersion}`);
    const before = await readVersion();
    await lab.install(board, ownBuild);
    await eventually(async () => expect(await readVersion()).not.toBe(before));
  }
  await eventually(async () => expect(await listClaims()).toEqual(claimsOfAll));
  expect(await readAllRows()).toEqual(rows);
  expect(await shops.listStarts()).toEqual(starts);
});

it("the project gets its revisions without a restart, and keeps its pin and a board's value", async () => {
  const readBoards = async () => {
    const pods = await shops.user.readyPods(9, projectVersionLabel);
    return boards.map((board) => new Set(pods.filter(({ spec }) => spec.nodeName === board).map(projectVersionOf)));
  };
  const [usual, pinned, other] = await readBoards();
  expect([usual?.size, pinned?.size, other]).toEqual([1, 1, usual]);
  expect(pinned).not.toEqual(usual);
  await shops.user.bramble("rollout status app/shop -n shop");
  const project = await shops.user.client.get(projectResource, { namespace: "shop", name: "shop" });
  expect(Array.from(readBoardPins(project), ([board, { version }]) => [board, new Set([version])])).toEqual([
    ["b2", pinned],
  ]);
  expect(project.spec.current?.revision).toBe(2);
  expect(await shops.listStarts()).toEqual(starts);
  // New pods show what the leader has kept.
  await shops.user.kubectl("delete pods -l app.kubernetes.io/name=till");
  await shops.user.readyPods(9);
  await expectTills("2", "1", "2 hello");
  await shops.user.bramble("rollout unpin app/shop --board b2 -n shop");
  await expectTills("2", "2", "2 hello");
});

it("each board keeps its rows and receipts through the next compose up, an update and a power cut", async () => {
  const before = await shops.audit();
  await shops.up({ version: 2 });
  expect(await readAllRows()).toEqual(rows);
  await shops.up({ version: 3 });
  await lab.kill("b2");
  await lab.start("b2");
  expect(await readAllRows()).toEqual(rows);
  expect(await shops.audit()).toEqual(before);
  expect(await listClaims()).toEqual(claimsOfAll);
  await expectTills("3", "3", "3 hello");
});

it("later sales stay on their boards", async () => {
  const before = await shops.audit();
  for (let round = 0; round < 10; round += 1) for (const board of boards) await shops.sell(board);
  expect(await shops.audit()).toEqual(before);
});
