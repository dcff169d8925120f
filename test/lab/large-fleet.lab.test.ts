/**
 * What befalls a whole fleet at sites. `BRAMBLE_FLEET_BOARDS` sets its size, and `BRAMBLE_FLAP_SECONDS` how long a site flaps.
 *
 * @module-tag long
 */
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { afterAll, beforeAll, beforeEach, expect, it, vi } from "vitest";
import { defaultPorts } from "#api/services/kept-ports.ts";
import { runLongCommand } from "#platform/host/run-command.ts";
import { FleetApi } from "./fleet-api.ts";
import { applyDaemonSet, enterPodNetwork, waitForRollout } from "./fleet-daemon-set.ts";
import { containersOn, podsOf } from "./fleet-view.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram, hasPower } from "./lab-board.ts";
import { waitUntilReady } from "./lab-fleet.ts";
import { publicAddress } from "./lab-names.ts";
import { writeProgram } from "./lab-package.ts";
import { boardNamed } from "./lab-record.ts";
import { forEachBoard } from "./lab-size.ts";
import { removeLab } from "./remove-lab.ts";
import { eventually } from "./wait-until.ts";

const name = "test-large-fleet";
const size = Number(process.env["BRAMBLE_FLEET_BOARDS"] || 8);
const flapMs = Number(process.env["BRAMBLE_FLAP_SECONDS"] || 120) * 1_000;
const voters = ["b1", "b2", "b3"];
const boards = Array.from({ length: size }, (_, index) => `b${index + 1}`);
const plainBoards = boards.slice(voters.length);
const recoveryMs = 180_000 + size * 5_000;
/** By then the leader has stopped waiting for the boards of a dead voter. */
const reconnectMsMax = 45_000;
const stepMsMax = flapMs + 600_000 + size * 60_000;
vi.setConfig({ testTimeout: stepMsMax, hookTimeout: stepMsMax });

let lab: Lab;
let api: FleetApi;

const bramble = (line: string) => runLongCommand([brambleProgram, ...line.split(" ")]);

/** The running containers of these boards. A restart gives a container a new ID. */
async function listContainers(names: readonly string[]): Promise<string[]> {
  const all: string[] = [];
  await forEachBoard(names, async (board) =>
    all.push(...(await containersOn(lab, board)).map((id) => `${board} ${id}`)),
  );
  return all.sort();
}

/** The boards that were taken for lost, however briefly. A Node's `Ready` cannot tell: the board's next report resets its time. */
async function listLostSince(sinceMs: number): Promise<string[]> {
  const columns = '{range .items[*]}{.involvedObject.name} {.lastTimestamp}{"\\n"}{end}';
  const query = ["get", "events", "--field-selector=reason=NodeNotReady", "-o", `jsonpath=${columns}`];
  const events = (await eventually(() => lab.kubectl(query))).split("\n").map((line) => line.split(" "));
  return boards.filter((board) => events.some(([name, time = ""]) => name === board && Date.parse(time) > sinceMs));
}

/** A pod at the first site gets an answer from the pod of each of these boards. */
async function expectPodsToAnswer(names: readonly string[]): Promise<void> {
  const untilMs = performance.now() + recoveryMs;
  const inPod = await eventually(() => enterPodNetwork(lab, "b4"), recoveryMs);
  await forEachBoard(names, (board) =>
    eventually(async () => {
      const pod = (await podsOf(lab, "hello")).find((each) => each.board === board);
      expect(pod?.ready, `the pod of ${board} is ready`).toBe(true);
      await inPod([
        "curl",
        "--silent",
        "--show-error",
        "--fail",
        "--noproxy",
        "*",
        "--max-time",
        "3",
        `${pod?.address}:8080`,
      ]);
    }, untilMs - performance.now()),
  );
}

async function expectWholeFleet(): Promise<void> {
  await expectPodsToAnswer(boards);
  await waitUntilReady(lab.record, lab.record.boards, recoveryMs);
}

beforeAll(async () => {
  await removeLab(name);
  const sites = Math.min(6, Math.ceil(plainBoards.length / 2));
  const fleet = { boards: size, voters: voters.length, sites, uplinks: { delayMs: 25 }, bramble: true };
  // A quarter of the boards restart together, on the same processors.
  const packaged = { version: "1.0.0", trialSeconds: Math.min(80, size * 3) };
  lab = await upLab({
    name,
    ...fleet,
    empty: true,
    systems: [],
    engines: ["podman"],
    package: packaged,
    say: () => {},
  });
  api = new FleetApi(name, boardNamed(lab.record, "b1"), { isPatient: true });
  await applyDaemonSet(lab, "hello", 1);
  await waitForRollout(api, "hello", size);
});
afterAll(() => removeLab(name));
// Also after a story that has failed halfway.
beforeEach(async () => {
  const withoutPower = lab.record.boards.filter((board) => !hasPower(lab.record, board));
  await forEachBoard(withoutPower, (board) => lab.start(board.name));
  await expectWholeFleet();
});

it("all boards lose power at once, and return with the same pods", async () => {
  const listPods = async () => (await podsOf(lab, "hello")).map((pod) => pod.name);
  const before = await listPods();
  // The lab takes a while to end all processes, in which no board must see another one go.
  await Promise.all(boards.map((board) => lab.unplug(board)));
  await forEachBoard(boards, (board) => lab.kill(board));
  for (const board of boards) await lab.plug(board);
  await forEachBoard(boards, (board) => lab.start(board));
  await expectWholeFleet();
  expect(await listPods()).toEqual(before);
});

it("a voter dies with all boards at it: none is taken for lost, and their pods reach each other", async () => {
  const sites = `${publicAddress(0)}/24`;
  const refusal = `ip saddr ${sites} tcp dport ${defaultPorts.mqtt} reject with tcp reset`;
  const table = `table ip refuse { chain in { type filter hook input priority 0; ${refusal}; }; }\n`;
  const countBoardsAtB3 = async () => {
    const filter = `state established sport = :${defaultPorts.mqtt} dst ${sites}`;
    return (await lab.on("b3")(["ss", "-tnH", ...filter.split(" ")])).split("\n").filter(Boolean).length;
  };
  for (const voter of ["b1", "b2"]) await lab.on(voter)(["nft", "-f", "-"], table);
  try {
    await expect.poll(countBoardsAtB3, { timeout: recoveryMs }).toBe(plainBoards.length);
  } finally {
    for (const voter of ["b1", "b2"]) await lab.on(voter)(["nft", "delete", "table", "ip", "refuse"]);
  }
  await expectWholeFleet();
  const others = boards.filter((board) => board !== "b3");
  const containers = await listContainers(others);
  const sinceMs = Date.now();

  await lab.kill("b3");
  await expect.poll(() => listLostSince(sinceMs), { timeout: recoveryMs }).toContain("b3");
  await expectPodsToAnswer(others);
  await pause(Math.max(0, sinceMs + reconnectMsMax - Date.now()));
  expect(await listLostSince(sinceMs)).toEqual(["b3"]);
  expect(await listContainers(others)).toEqual(containers);
});

it("five DaemonSets roll together, and no board is taken for lost", async () => {
  const further = ["second", "third", "fourth", "fifth"];
  for (const app of further) {
    await applyDaemonSet(lab, app, 1);
    await waitForRollout(api, app, size);
  }
  const sinceMs = Date.now();
  const apps = ["hello", ...further];
  await Promise.all(apps.map((app) => applyDaemonSet(lab, app, 2)));
  for (const app of apps) await waitForRollout(api, app, size);
  expect(await listLostSince(sinceMs)).toEqual([]);
  const removal = ["delete", "daemonsets,services", ...further, "--ignore-not-found", "--wait=false"];
  await eventually(() => lab.kubectl(removal), recoveryMs);
  const countPods = async () => (await lab.kubectl(["get", "pods", "-o", "name"])).trim().split("\n").length;
  await expect.poll(countPods, { timeout: recoveryMs, interval: 2_000 }).toBe(size);
});

it("a tenth of the boards go silent, and the logs of the others begin without them", async () => {
  // In a shell, so that lines and warnings keep their order.
  const inShell = (line: string) =>
    runLongCommand(["sh", "-c", `"$0" --kubeconfig "$1" ${line} 2>&1`, brambleProgram, lab.kubeconfig]);
  await inShell("exec daemonset/hello --all-boards -- sh -c 'echo marked >/proc/1/fd/1'");
  const silent = plainBoards.slice(0, Math.ceil(size / 10));
  await Promise.all(silent.map((board) => lab.unplug(board)));
  try {
    const lines = (await inShell("logs daemonset/hello")).trim().split("\n");
    const marked = lines.filter((line) => line.endsWith(" marked"));
    const heard = marked.map((line) => line.split(" ")[0]);
    expect(heard.toSorted()).toEqual(boards.filter((board) => !silent.includes(board)).toSorted());
    expect(lines[0]).toBe(marked[0]);
    const warnings = lines.filter((line) => !marked.includes(line)).join("\n");
    for (const board of silent) expect(warnings).toMatch(new RegExp(`\\b${board}\\b`));
  } finally {
    for (const board of silent) await lab.plug(board);
  }
});

it("a site flaps and changes its address: no container restarts, and no other board is taken for lost", async () => {
  const atSite = lab.record.boards.filter(({ site }) => site === "s1").map((board) => board.name);
  const containers = await listContainers(boards);
  const sinceMs = Date.now();
  const untilMs = performance.now() + flapMs;
  for (let round = 0; performance.now() < untilMs; round += 1) {
    await lab.uplink("s1", { isCut: true });
    // Too short to be noticed, just long enough, and long.
    await pause([3_000, 10_000, 40_000][round % 3]);
    if (round % 2 === 1) await lab.changeAddress("s1");
    await lab.uplink("s1", { isCut: false });
    await pause(10_000);
  }
  await expectWholeFleet();
  expect(await listLostSince(sinceMs)).toEqual(atSite);
  expect(await listContainers(boards)).toEqual(containers);
});

it("the whole fleet is upgraded, and no container restarts", async ({ onTestFinished }) => {
  const scratch = mkdtempSync(join(tmpdir(), "large-fleet-"));
  onTestFinished(() => rmSync(scratch, { recursive: true }));
  const release = join(scratch, "release");
  mkdirSync(release);
  writeProgram(join(release, `bramble-linux-${process.arch}`), "1.1.0");
  await bramble(`release keygen ${scratch}/farm`);
  await bramble(`release sign ${release} --key ${scratch}/farm.key --as 1.1.0`);
  await bramble(`upgrade trust ${scratch}/farm.pub --kubeconfig ${lab.kubeconfig}`);
  const containers = await listContainers(boards);
  const printed = await bramble(`upgrade --to ${release} --kubeconfig ${lab.kubeconfig}`);
  expect(printed).toContain(`${size} of ${size} boards run 1.1.0`);
  await expectWholeFleet();
  expect(await listContainers(boards)).toEqual(containers);
});
