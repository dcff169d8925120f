/**
 * Six shops sell all the time, and each keeps its own sales. b1 is the voter, and has the backups. b2 and b5 stand at the site
 * s1, b3 and b6 at s2, and b4 at s3.
 *
 * @module-tag long
 */
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, expect, it, vi } from "vitest";
import { waitingListSchema } from "#protocol/waiting-boards.ts";
import { describeFleet } from "./describe-fleet.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleOf, installBuild, powerOn, runOn, startBramble } from "./lab-board.ts";
import { ownBuild } from "./lab-builds.ts";
import { waitUntilReady } from "./lab-fleet.ts";
import { boardPaths, siteAddress } from "./lab-names.ts";
import { boardNamed, writeLabRecord } from "./lab-record.ts";
import { removeLab } from "./remove-lab.ts";
import { noFaults, Shops } from "./shop/shops.ts";
import { eventually } from "./wait-until.ts";

const name = "test-shops";
const running = new AsyncDisposableStack();
vi.setConfig({ testTimeout: 900_000, hookTimeout: 900_000 });
let lab: Lab;
let shops: Shops;

const allBut = (board: string) => shops.boards.filter((each) => each !== board);

async function sellAt(boards: readonly string[], count = 3): Promise<void> {
  for (let round = 0; round < count; round += 1) await Promise.all(boards.map((board) => shops.sell(board, 240_000)));
}

async function waitUntilOffline(board: string): Promise<void> {
  await lab.kubectl(["wait", "--for=condition=Ready=Unknown", `node/${board}`, "--timeout=180s"]);
}

/** Returns a time before which every sale is in the backup. */
async function backUp(): Promise<number> {
  const beganMs = performance.now();
  expect(await shops.user.bramble("backup now")).toContain("the fleet's state and 12 claims are saved");
  return beganMs;
}

/** The board has lost `later`, and nothing from before the backup. No other board has lost anything. */
async function expectReturnToBackup(board: string, backupMs: number, later: object): Promise<void> {
  await sellAt(shops.boards);
  const { missing, misplaced } = await shops.audit();
  expect(misplaced).toEqual([]);
  expect(missing).toContainEqual(later);
  expect(missing.filter((sale) => sale.board !== board || sale.acknowledgedMs < backupMs)).toEqual([]);
  shops.writeOff(missing);
  await sellAt([board]);
  expect(await shops.audit()).toEqual(noFaults);
}

beforeAll(async () => {
  await removeLab(name);
  const fleet = { boards: 6, voters: 1, sites: 3, uplinks: { delayMs: 10 }, engines: ["b5=podman"], systems: [] };
  lab = await upLab({ name, ...fleet, bramble: true, say: () => {} });
  shops = await Shops.prepare(lab);
  await shops.up();
  running.use(shops.sendCustomers());
  await lab.kubectl("create secret generic backups -n kube-system --from-literal=password=horse".split(" "));
  const repository = join(boardPaths(name, "b1").directory, "backups");
  const spec = { repository, board: "b1", allowSystemDisk: true, secretName: "backups", suspend: true };
  await shops.user.create({ apiVersion: "bramble.io/v1", kind: "BackupSchedule", metadata: { name: "nightly" }, spec });
});
afterEach(async ({ task }) => {
  if (task.result?.state === "fail") console.error(await describeFleet(lab));
});
afterAll(async () => {
  await running.disposeAsync();
  await removeLab(name);
});

it("each till uses the database and the sensor of its own board", async () => {
  await sellAt(shops.boards, 10);
  expect(await shops.audit()).toEqual(noFaults);
});

it("an update of all services keeps every sale", async () => {
  await shops.up({ version: 2 });
  for (const board of shops.boards) {
    const { id } = await shops.sell(board);
    expect(await shops.readRows(board)).toContainEqual({ id, till: board, sensor: board, version: "2" });
  }
  expect(await shops.audit()).toEqual(noFaults);
});

it("a site sells without its uplink, also after a power cut", async () => {
  const site = ["b2", "b5"];
  await lab.uplink("s1", { isCut: true });
  try {
    await sellAt(site);
    await waitUntilOffline("b2");
    await Promise.all(site.map((board) => lab.kill(board)));
    // One board is back before its neighbour.
    for (const board of site) {
      await lab.start(board);
      await sellAt([board]);
    }
    expect(await shops.audit()).toEqual(noFaults);
  } finally {
    await lab.uplink("s1", { isCut: false });
  }
  await waitUntilReady(lab.record, lab.record.boards, 240_000);
  await sellAt(shops.boards);
  expect(await shops.audit()).toEqual(noFaults);
});

it("a restore of one board brings back its own sales, and leaves the other boards alone", async () => {
  const backupMs = await backUp();
  const later = await shops.sell("b3");
  const starts = await shops.listStarts(allBut("b3"));
  await shops.user.bramble("backup restore app/shop -n shop --board b3");
  await expectReturnToBackup("b3", backupMs, later);
  expect(await shops.listStarts(allBut("b3"))).toEqual(starts);
});

it("a board that replaces a dead one gets that one's sales from the newest backup", async () => {
  const { user } = shops;
  const backupMs = await backUp();
  const later = await shops.sell("b6");
  const starts = await shops.listStarts(allBut("b6"));
  await lab.kill("b6");

  const { record } = lab;
  const spare = { ...boardNamed(record, "b6"), name: "b7", number: 7, address: siteAddress(77) };
  writeLabRecord({ ...record, boards: [...record.boards, spare] });
  installBuild(record, spare, ownBuild);
  await powerOn(record, spare);
  await shops.addBoard(spare, "b6");
  const [token = ""] = (await user.bramble("token create --approval")).split("\n");
  const words = ["join", boardNamed(record, "b1").address, "--token", token, "--address", spare.address];
  const joinFleet = (...more: string[]) => runOn(record, spare)([...brambleOf(record, spare), ...words, ...more]);
  const waiting = await eventually(async () => {
    await joinFleet("--no-wait").catch(() => undefined);
    const [board] = waitingListSchema.parse(JSON.parse(await user.bramble("boards waiting -o json"))).boards;
    if (board === undefined) throw new Error("no board waits");
    return board;
  });
  await waitUntilOffline("b6");
  const advice = await user.bramble(`boards approve ${waiting.id} --replaces b6`);
  expect(advice).toContain("bramble volume promote --board b6");
  await joinFleet();
  await startBramble(record, spare);
  await eventually(async () => expect(await user.bramble("volume status -n shop")).toContain("b6 (data missing)"));
  await user.bramble("volume promote --board b6 --yes");

  await expectReturnToBackup("b6", backupMs, later);
  expect(await shops.listStarts(allBut("b6"))).toEqual(starts);
});
