/**
 * Twelve shops at three sites get whole revisions, with the default policy, while they sell. b1 is the voter. b2 is pinned,
 * the till of b3 is busy, and the site s3 with b4, b7 and b10 is away.
 *
 * @module-tag long
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, expect, it, vi } from "vitest";
import { parse, stringify } from "yaml";
import { rolloutStateResource } from "#capabilities/rollouts/contract/rollout-state.ts";
import { describeFleet } from "./describe-fleet.ts";
import { type Lab, upLab } from "./lab.ts";
import { removeLab } from "./remove-lab.ts";
import { noFaults, Shops } from "./shop/shops.ts";
import { eventually } from "./wait-until.ts";

const name = "test-revisions";
const away = ["b4", "b7", "b10"];
const leftBehind = ["b2", "b3", ...away];
const first = "db=1 sensor=1 till=1";
const second = "db=2 thermometer=1 till=2";
const running = new AsyncDisposableStack();
const stepMs = 900_000;
vi.setConfig({ testTimeout: 2 * stepMs, hookTimeout: 2 * stepMs });
let lab: Lab;
let shops: Shops;

/** From version 2 on, the sensor has another name. The till of version 3 crashes. */
function writeProject(version: number): void {
  const project = parse(readFileSync(join(import.meta.dirname, "shop/compose.yaml"), "utf8"), { merge: true });
  const { till, db, sensor } = project.services;
  const SENSOR = version === 1 ? "sensor" : "thermometer";
  const environment = { ...db.environment, VERSION: `${version}` };
  project.services = {
    till: {
      ...till,
      ...(version === 3 && { command: ["sh", "-c", "echo no drawer; exit 3"] }),
      environment: { ...environment, SENSOR },
      labels: { "bramble.io/may-stop-command": "test ! -e /busy" },
      depends_on: { db: till.depends_on.db, [SENSOR]: till.depends_on.sensor },
    },
    db: { ...db, environment },
    [SENSOR]: sensor,
  };
  writeFileSync(join(shops.user.folder, "compose.yaml"), stringify(project));
}

async function apply(version: number): Promise<void> {
  writeProject(version);
  await shops.user.bramble("compose up -d --message", `version ${version}`);
}

function waitForPhase(phase: string): Promise<void> {
  return eventually(async () => {
    const { status } = await shops.user.client.get(rolloutStateResource, { namespace: "shop", name: "project.shop" });
    expect(status.phase, status.message).toBe(phase);
  }, stepMs);
}

async function expectServices(wanted: (board: string) => string): Promise<void> {
  for (const board of shops.boards)
    await eventually(async () => expect(await shops.readServices(board), board).toBe(wanted(board)), stepMs);
  for (const board of shops.boards) await shops.sell(board, 240_000);
  expect(await shops.audit()).toEqual(noFaults);
}

beforeAll(async () => {
  await removeLab(name);
  const fleet = { boards: 12, voters: 1, sites: 3, uplinks: { delayMs: 10 }, systems: [] };
  lab = await upLab({ name, ...fleet, bramble: true, say: () => {} });
  shops = await Shops.prepare(lab);
  writeProject(1);
  await shops.up();
  await waitForPhase("Complete");
  running.use(shops.sendCustomers(5_000));
  await shops.user.bramble("rollout pin app/shop --board b2");
  await shops.setBusy("b3", true);
  await lab.uplink("s3", { isCut: true });
  const nodes = away.map((board) => `node/${board}`);
  await lab.kubectl(["wait", "--for=condition=Ready=Unknown", ...nodes, "--timeout=180s"]);
});
afterEach(async ({ task }) => {
  if (task.result?.state === "fail") console.error(await describeFleet(lab));
});
afterAll(async () => {
  await running.disposeAsync();
  await removeLab(name);
});

it("a revision that changes two services and renames a third ends whole on all other boards", async () => {
  const starts = await shops.listStarts(leftBehind);
  await apply(2);
  expect(await shops.user.bramble("rollout status app/shop --watch=false")).toMatch(
    /^Revision 2 of shop \(version 2\) by .*: changed db, till; added thermometer; removed sensor\n/,
  );
  await waitForPhase("Complete");
  const status = await shops.user.bramble("rollout status app/shop");
  expect(status).toMatch(/b3 +1 +waiting .*till.*not now/);
  for (const boards of ["pinned: b2", "busy: b3", "offline: b4, b7, b10"])
    expect(status.trim().split("\n").at(-1)).toContain(boards);
  await expectServices((board) => (leftBehind.includes(board) ? first : second));
  expect(await shops.listStarts(leftBehind)).toEqual(starts);
});

it("a bad revision is rolled back whole after one board", async () => {
  const starts = await shops.listStarts();
  await apply(3);
  await waitForPhase("Undone");
  await expect(shops.user.bramble("rollout status app/shop")).rejects.toThrow(/revision 3 failed on b\d+: .*till/);
  await expectServices((board) => (leftBehind.includes(board) ? first : second));
  const restarted = (await shops.listStarts()).filter(
    (start) => !starts.includes(start) && !start.includes("_sandbox_"),
  );
  expect(restarted).toEqual([expect.stringContaining("db"), expect.stringContaining("till")]);
  expect(new Set(restarted.map((start) => start.split(" ")[0])).size).toBe(1);
});

it("the boards that were left behind get the good revision when they can", async () => {
  await lab.uplink("s3", { isCut: false });
  await shops.setBusy("b3", false);
  await shops.user.bramble("rollout unpin app/shop --board b2");
  await expectServices(() => second);
});
