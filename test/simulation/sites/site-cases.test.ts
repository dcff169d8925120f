/** The cases of docs/design/sites.md. The pod starts on the board `a`, and its standby is `b`. */
import { describe, expect, it } from "vitest";
import type { Entry } from "#capabilities/sites/board/decision/messages.ts";
import { seededRandom } from "#lib/random.ts";
import { SimulatedSite } from "./simulated-site.ts";

async function openCutOffSite(size: number, hasClaim = false): Promise<SimulatedSite> {
  const site = new SimulatedSite(seededRandom(size), { size, hasClaim });
  await site.passUntil("the first standby", 60, () => site.isAtRest);
  site.cutUplink();
  site.history.length = 0;
  return site;
}

function awaitTakeover(site: SimulatedSite, secondsMax: number): Promise<number> {
  return site.passUntil("the takeover", secondsMax, () => site.runners.includes("b"));
}

it.each([2, 3, 4, 5, 6, 7, 9])("takes over among %i boards within 18 s, and returns quietly", async (size) => {
  const site = await openCutOffSite(size);
  site.board("a").losePower();
  await awaitTakeover(site, 18);
  await site.pass(2);
  for (const { decision } of site.boards.slice(1)) expect(decision?.endpoint?.address).toBe("b");
  site.board("a").revive();
  await site.pass(30);
  expect(site.board("a").decision).toMatchObject({ verdict: "stop", runner: "b", report: { holder: "b" } });
  site.heal();
  await site.passUntil("the adoption", 60, () => site.isAtRest);
  expect(site.history).toEqual(["stop a", "start b"]);
});

it.each([2, 3])("takes a claim along among %i boards within 22 s, and returns quietly", async (size) => {
  const site = await openCutOffSite(size, true);
  site.board("a").losePower();
  await awaitTakeover(site, 22);
  await site.pass(200);
  site.heal();
  await site.passUntil("the adoption", 120, () => site.isAtRest);
  expect(site.history).toEqual(["stop a", "start b"]);
  site.claim?.writes.requireAllWrites();
});

it("restarts nothing and writes no decision while the uplink flaps", async () => {
  const site = await openCutOffSite(3);
  const countWrites = () => site.boards.map(({ diskWrites }) => diskWrites);
  const before = countWrites();
  for (let round = 0; round < 10; round += 1) {
    await site.pass(20);
    site.heal();
    await site.pass(20);
    site.cutUplink();
  }
  expect(site.history).toEqual([]);
  expect(countWrites()).toEqual(before);
});

it.each([
  ["ac", "bd", []],
  ["ab", "cde", []],
  ["acd", "bef", []],
  ["a", "bc", ["stop a", "start b"]],
  ["ac", "bde", ["stop a", "start b"]],
])("a split into %s and %s leads to %j", async (some, others, history) => {
  const site = await openCutOffSite(some.length + others.length);
  site.wires.split([...some], [...others]);
  await site.pass(60);
  expect(site.history).toEqual(history);
});

it("takes over from a holder that is heard but hears nothing", async () => {
  const site = await openCutOffSite(3);
  for (const from of "bc") site.wires.cutOneWay(from, "a");
  await awaitTakeover(site, 20);
  expect(site.history).toEqual(["stop a", "start b"]);
});

describe.each([2, 3])("among %i boards", (size) => {
  it.each(["crashes", "hangs"])("leaves the pod alone while the holder's bramble %s", async (fault) => {
    const site = await openCutOffSite(size);
    if (fault === "hangs") site.board("a").process?.hang();
    else site.board("a").killProcess();
    await site.pass(400);
    site.board("a").revive();
    await site.pass(30);
    expect(site.history).toEqual([]);
  });

  it("leaves the pod alone while bramble restarts on all boards", async () => {
    const site = await openCutOffSite(size);
    for (const [index, board] of site.boards.entries()) board.restartProcess((index + 1) * 30_000);
    await site.pass(180);
    expect(site.history).toEqual([]);
  });

  it("takes over from a board that shuts down slowly", async () => {
    const site = await openCutOffSite(size);
    site.board("a").shutDown();
    await awaitTakeover(site, 18);
  });

  it("waits for a holder that boots slowly after a power cut", async () => {
    const site = await openCutOffSite(size);
    for (const board of site.boards) board.losePower();
    for (const board of site.boards.slice(1)) board.revive();
    await site.pass(50);
    site.board("a").revive();
    await site.pass(30);
    expect(site.history).toEqual(["stop a", "start a"]);
  });

  it("does not take over without the image", async () => {
    const site = await openCutOffSite(size);
    site.board("b").hasImage = false;
    site.board("b").reconcile();
    site.board("a").losePower();
    await site.pass(60);
    expect(site.runners).toEqual([]);
  });
});

it("waits for the watchdog of a holder that hangs and is then cut off", async () => {
  const site = await openCutOffSite(3);
  site.board("a").process?.hang();
  await site.pass(10);
  site.wires.unplug("a");
  await site.pass(175);
  site.board("a").killProcess();
  site.board("a").revive();
  await awaitTakeover(site, 70);
  expect(site.history).toEqual(["stop a", "start b"]);
});

it.each([0, 5, 9, 12])("stops the pod first if the holder's bramble restarts %i s after a cut", async (seconds) => {
  const site = await openCutOffSite(3);
  site.wires.unplug("a");
  await site.pass(seconds);
  site.board("a").restartProcess(60_000);
  await awaitTakeover(site, 18);
  expect(site.history).toEqual(["stop a", "start b"]);
});

it("waits for a holder that is cut off just after it has announced a restart", async () => {
  const site = await openCutOffSite(3);
  site.board("a").restartProcess(60_000);
  await site.pass(2);
  site.wires.unplug("a");
  await awaitTakeover(site, 245);
  expect(site.history).toEqual(["stop a", "start b"]);
});

it.each(["a", "abc", "bca"])(
  "leaves the pod alone while %s restart and follow a rekey, minutes apart",
  async (names) => {
    const site = await openCutOffSite(3);
    for (const name of names) {
      site.board(name).restartProcess(5_000);
      site.board(name).ca += 1;
      await site.pass(300);
    }
    expect(site.history).toEqual([]);
  },
);

it("keeps a takeover over a power cut, and does not go back when the standby dies", async () => {
  const site = await openCutOffSite(3);
  site.board("a").losePower();
  await awaitTakeover(site, 18);
  for (const board of site.boards) board.losePower();
  for (const name of "ac") site.board(name).revive();
  await site.pass(120);
  expect(site.board("a").decision?.cause).toContain("the standby b may be running the pod");
  site.board("b").revive();
  expect(site.history).toEqual(["stop a", "start b", "stop b", "start b"]);
});

it("gives the holder no lease from a witness that has lost its vote with a damaged file", async () => {
  const site = await openCutOffSite(3);
  site.wires.split(["a"], ["b", "c"]);
  await awaitTakeover(site, 18);
  site.board("c").losePower();
  site.board("c").recordText = "[{";
  site.board("c").revive();
  site.wires.mend();
  await site.pass(60);
  expect(site.runners).toEqual(["b"]);
  expect(site.board("c").process?.decisions.records.hasLostRecords).toBe(true);
});

it.each(["a", "b", "c"])("recovers from a damaged file on %s if no takeover has happened", async (name) => {
  const site = await openCutOffSite(3);
  site.board(name).killProcess();
  site.board(name).recordText = "";
  site.board(name).revive();
  await site.pass(10);
  site.board("a").losePower();
  await awaitTakeover(site, 18);
  expect(site.history).toEqual(["stop a", "start b"]);
});

it.each([
  ["b", "tookOver"],
  ["b", "asking"],
  ["c", "voted"],
] as const)("moves nothing if %s falsely claims the state %s", async (liar, state) => {
  const site = await openCutOffSite(3);
  const lie = (entry: Entry): Entry => ({
    ...entry,
    state,
    isRunner: true,
    endpoint: { address: liar, isReady: true },
  });
  site.board(liar).falsify = (entries) => entries.map(lie);
  await site.pass(60);
  site.board("a").killProcess();
  site.board("a").revive();
  await site.pass(60);
  expect(site.history).toEqual([]);
  for (const { decision } of site.boards) expect(decision?.endpoint?.address).toBe("a");
});

describe("two boards", () => {
  it.each([
    ["a", 16],
    ["b", 62],
  ])("start the pod on %s if only that board returns from a power cut", async (name, secondsMax) => {
    const site = await openCutOffSite(2);
    for (const board of site.boards) board.losePower();
    site.board(name).revive();
    await site.passUntil("the start", secondsMax, () => site.runners.includes(name));
  });

  it("end a double when a split is over, without a voter", async () => {
    const site = await openCutOffSite(2);
    site.wires.split(["a"], ["b"]);
    await site.pass(30);
    site.wires.mend();
    await site.pass(10);
    expect(site.history).toEqual(["start b", "stop a"]);
  });

  it("leave the pod alone if the standby's cable is pulled", async () => {
    const site = await openCutOffSite(2);
    site.wires.unplug("b");
    await site.pass(120);
    site.wires.mend();
    await site.pass(30);
    expect(site.history).toEqual([]);
  });

  it.each([
    ["without claims goes back", false, ["a"]],
    ["with claims waits", true, []],
  ])("whose standby dies after a takeover: a pod %s", async (_, hasClaim, runners) => {
    const site = await openCutOffSite(2, hasClaim);
    site.board("a").losePower();
    await awaitTakeover(site, 22);
    site.board("a").revive();
    await site.pass(10);
    site.board("b").losePower();
    await site.pass(18);
    expect(site.runners).toEqual(runners);
  });
});
