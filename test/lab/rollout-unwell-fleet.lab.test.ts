/**
 * A gradual rollout at four sites, while one board is broken, one pinned, one busy, and one site away. The stories build
 * on each other. `BRAMBLE_FLEET_BOARDS` sets the fleet's size, from 12.
 *
 * @module-tag long
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it, vi } from "vitest";
import { rolloutStateResource } from "#capabilities/rollouts/contract/rollout-state.ts";
import { runLongCommand } from "#platform/host/run-command.ts";
import { sampleImageName } from "#scripts/sample-image.ts";
import { containersOn } from "./fleet-view.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { forEachBoard } from "./lab-size.ts";
import { removeLab } from "./remove-lab.ts";

const name = "test-unwell-fleet";
const size = Number(process.env["BRAMBLE_FLEET_BOARDS"] || 24);
const boards = Array.from({ length: size }, (_, index) => `b${index + 1}`);
// The first ones by name, so that each of them would be the policy's first board.
const broken = "b1";
const pinned = "b10";
const busy = "b11";
const awaySite = "s1";
/** The policy waits twice for a minute, and watches its last stage for five. */
const patiently = { timeout: 720_000, interval: 5_000 };
vi.setConfig({ testTimeout: 2 * patiently.timeout, hookTimeout: 2 * patiently.timeout });

let lab: Lab;
let folder: string;
let away: readonly string[];

const bramble = (line: string) => runLongCommand([brambleProgram, ...line.split(" "), "--kubeconfig", lab.kubeconfig]);
const allBut = (...names: readonly string[]) => boards.filter((board) => !names.includes(board));

/** The till crashes on the board without its printer, and everywhere if its version is `bad`. */
async function release(version: string): Promise<void> {
  const script = `test $$BOARD != ${broken} -a ${version} != bad || exit 3; trap exit TERM; sleep 86400 & wait`;
  const till = {
    image: sampleImageName,
    command: ["sh", "-c", script],
    environment: { BOARD: "{{.Node.Hostname}}", VERSION: version },
    restart: "always",
    labels: { "bramble.io/may-stop-command": "test ! -e /tmp/sale" },
    deploy: { mode: "global", labels: { "bramble.io/rollout-policy": "gradual" } },
  };
  const file = join(folder, "compose.yaml");
  writeFileSync(file, JSON.stringify({ name: "shop", services: { till } }));
  await bramble(`compose -f ${file} up -d`);
}

/** Asked of the board's engine, which needs no link. */
async function runInTill(board: string, script: string): Promise<string> {
  const container = await lab.docker(board, "ps", "--quiet", "--filter=label=bramble.io/container=till");
  return (await lab.docker(board, "exec", container.trim(), "sh", "-c", script)).trim();
}

async function listBoardsWith(version: string): Promise<string[]> {
  const found = new Set<string>();
  await forEachBoard(allBut(broken), async (board) => {
    if ((await runInTill(board, "echo $VERSION").catch(() => "none")) === version) found.add(board);
  });
  return boards.filter((board) => found.has(board));
}

async function readContainers(): Promise<ReadonlyMap<string, string>> {
  const containers = new Map<string, string>();
  await forEachBoard(allBut(broken), async (board) => containers.set(board, String(await containersOn(lab, board))));
  return containers;
}

async function readRollout() {
  const text = await lab.kubectl(["-n", "shop", "get", "rolloutstate", "project.shop", "-o", "json"]);
  return rolloutStateResource.schema.parse(JSON.parse(text)).status;
}

beforeAll(async () => {
  await removeLab(name);
  folder = mkdtempSync(join(tmpdir(), "unwell-fleet-"));
  const fleet = { boards: size, voters: 3, sites: 4, uplinks: { delayMs: 25 }, bramble: true, empty: true };
  lab = await upLab({ name, ...fleet, systems: [], engines: ["podman"], say: () => {} });
  away = lab.record.boards.filter(({ site }) => site === awaySite).map((board) => board.name);
});
afterAll(async () => {
  await removeLab(name);
  rmSync(folder, { recursive: true, force: true });
});

it("the first version starts; then a board is pinned, a sale begins, and a site goes away", async () => {
  await release("one");
  await expect.poll(() => listBoardsWith("one"), patiently).toEqual(allBut(broken));
  await expect.poll(() => bramble("get pods -o wide -n shop"), patiently).toMatch(/CrashLoopBackOff.* b1 /);
  await bramble(`rollout pin app/shop -n shop --board ${pinned}`);
  await runInTill(busy, "touch /tmp/sale");
  await lab.uplink(awaySite, { isCut: true });
  const countAway = async () => (await lab.kubectl(["get", "nodes"])).match(/NotReady/g)?.length;
  await expect.poll(countAway, patiently).toBe(away.length);
});

it("a good version ends on all other boards, and names those that it has left behind", async () => {
  await release("two");
  await expect.poll(() => listBoardsWith("two"), patiently).toEqual(allBut(broken, pinned, busy, ...away));
  await expect.poll(readRollout, patiently).toMatchObject({ phase: "Complete" });
  expect(await listBoardsWith("one")).toEqual(boards.filter((board) => [pinned, busy, ...away].includes(board)));
  const status = await bramble("rollout status app/shop --watch=false -n shop");
  expect(status).toMatch(new RegExp(`^${broken} .*did not work before`, "m"));
  expect(status).toMatch(new RegExp(`^${pinned} .*pinned`, "m"));
  expect(status).toMatch(new RegExp(`^${busy} .*not now`, "m"));
  for (const board of away) expect(status).toMatch(new RegExp(`^${board} +offline`, "m"));
  expect(status).toContain(`left behind (did not work before: ${broken}; pinned: ${pinned}; busy: ${busy}; offline: `);
});

it("a bad version is undone after one board", async () => {
  const before = await readContainers();
  await release("bad");
  await expect.poll(readRollout, patiently).toMatchObject({ phase: "Undone" });
  expect(await listBoardsWith("two")).toEqual(allBut(broken, pinned, busy, ...away));
  const after = await readContainers();
  expect(boards.filter((board) => after.get(board) !== before.get(board))).toHaveLength(1);
});

it("the busy board and the site catch up by themselves, and the pinned board stays", async () => {
  await runInTill(busy, "rm /tmp/sale");
  await lab.uplink(awaySite, { isCut: false });
  await expect.poll(() => listBoardsWith("two"), patiently).toEqual(allBut(broken, pinned));
  expect(await listBoardsWith("one")).toEqual([pinned]);
});
