import { describe, expect, it } from "vitest";
import { TrialBoard } from "#test/support/capabilities/board-settings/trial-board.ts";
import type { SettingsOrder } from "../contract/order.ts";
import type { Settings } from "../contract/settings.ts";

const harmless = { timeZone: "Asia/Tokyo", sshKeys: [{ user: "pi", keys: ["ssh-ed25519 RmxlZXQ= fleet"] }] };
const good = { ...harmless, config: { keptLogsMaxAge: "3d" } };
const cutting = { ...harmless, config: { metered: true } };

async function tried(settings: Settings, prepare = (_: TrialBoard) => {}) {
  const board = new TrialBoard();
  const before = board.readFiles();
  prepare(board);
  board.give(settings);
  await board.run(300);
  return { board, before };
}

/** Returns a board whose program has just restarted with the change. */
async function onTrial(settings: Settings = good, more: Partial<SettingsOrder> = {}) {
  const board = new TrialBoard();
  const before = board.readFiles();
  board.give(settings, more);
  await board.run(60, { isDone: () => board.restarts > 0 });
  return { board, before };
}

describe("a board", () => {
  it("keeps a good change with one restart, and then writes nothing", async () => {
    const { board } = await tried(good);
    expect([board.answer?.state, board.trials, board.restarts]).toEqual(["Applied", 1, 1]);
    expect(board.system.read("etc/bramble/config.yaml")).toBe("# The owner's.\nlogLevel: warn\nkeptLogsMaxAge: 3d\n");
    const { steps } = board;
    await board.run(100);
    expect(board.steps).toBe(steps);
  });

  it.each<[string, (board: TrialBoard) => void, string]>([
    ["its turn", (board) => board.give(good, { hasTurn: false }), "Ready"],
    ["a link", (board) => Object.assign(board, { hasUplink: false }), "Ready"],
    ["its containers' consent", (board) => Object.assign(board, { busy: "a customer pays" }), "Busy"],
    ["room for its record", (board) => Object.assign(board, { isDiskFull: true }), "Unable"],
    ["the means for one field", (board) => board.give({ ...good, timeZone: "Asia/Seoul" }), "Unable"],
  ])("changes nothing without %s", async (_, prepare, state) => {
    const board = new TrialBoard();
    const before = board.readFiles();
    board.give(good);
    prepare(board);
    await board.run(30);
    expect([board.answer?.state, board.readFiles()]).toEqual([state, before]);
  });

  it.each<[string, Settings]>([
    ["Unreachable", cutting],
    ["Refused", { ...harmless, config: { history: 666 } }],
  ])("goes back with the reason %s, and tries again only for a higher attempt", async (reason, settings) => {
    const { board, before } = await tried(settings);
    expect(board.answer).toMatchObject({ state: "GoneBack", reason });
    expect([board.trials, board.values, board.readFiles()]).toEqual([1, { logLevel: "warn" }, before]);
    board.give(settings, { attempt: 1 });
    await board.run(300);
    expect([board.answer?.state, board.trials]).toEqual(["GoneBack", 2]);
  });

  it("goes back for a new fault", async () => {
    const { board } = await onTrial();
    board.faults = [{ part: "pods", reason: "LowMemory", message: "", remedy: "", condition: "Degraded", since: "" }];
    await board.run(200);
    expect(board.answer).toMatchObject({ state: "GoneBack", reason: "Unhealthy" });
  });

  it("goes back as the only voter when the other boards vanish", async () => {
    const { board } = await onTrial(good, { isAttended: true, trialSeconds: 20 });
    await board.run(20);
    board.give(good);
    await board.run(200, { isDone: () => board.restarts > 1 });
    board.give(good, { isAttended: true });
    await board.run(30);
    expect(board.answer).toMatchObject({ state: "GoneBack", message: expect.stringContaining("no other board") });
  });

  it("goes back as the only voter when the object is deleted, because nothing tells it of the other boards", async () => {
    const { board, before } = await onTrial(good, { isAttended: true });
    board.order = undefined;
    await board.run(200);
    expect([board.values, board.readFiles()]).toEqual([{ logLevel: "warn" }, before]);
  });

  it.each<[string, (board: TrialBoard) => unknown]>([
    ["without an order", () => {}],
    ["with a damaged record", (board) => Object.assign(board, { record: "{" })],
    ["as the only voter", (board) => Object.assign(board, { hasUplink: true, isOnLan: false })],
    [
      "while it awaits a reboot",
      async (board) => {
        board.hasUplink = true;
        board.give({ interfaces: { i2c: true } });
        await board.run(20, { getsReboot: false });
        board.hasUplink = false;
      },
    ],
  ])("looks for its Wi-Fi %s", async (_, prepare) => {
    const board = Object.assign(new TrialBoard(), { hasUplink: false });
    await prepare(board);
    expect(board.searches).toBe(0);
    await board.run(5, { getsReboot: false });
    expect(board.searches).toBe(1);
  });

  it("takes settings again that another object has replaced meanwhile", async () => {
    const { board } = await tried(harmless);
    board.give({ sshKeys: [{ user: "pi", keys: [] }] }, { uid: "other site" });
    await board.run(30);
    board.give(harmless);
    await board.run(30);
    expect([board.answer?.state, board.trials]).toEqual(["Applied", 2]);
  });

  it("reads other settings back after the restart of a trial", async () => {
    const { board } = await tried(harmless);
    board.otherOrder = board.order;
    board.give({ config: good.config }, { uid: "next" });
    board.system.write("home/pi/.ssh/authorized_keys", "");
    await board.run(10);
    expect([board.restarts, board.answer?.state, board.otherAnswer?.state]).toEqual([1, "OnTrial", "Changed"]);
  });

  it("blames no hand if the earlier value is ordered again during a trial", async () => {
    const { board } = await tried(good);
    board.give({ config: { keptLogsMaxAge: "4d" } });
    await board.run(60, { isDone: () => board.restarts > 1 });
    board.give(good);
    await board.run(5);
    expect([board.answer?.state, board.otherAnswer?.state]).toEqual(["OnTrial", "Busy"]);
    await board.run(300);
    expect(board.answer?.state).toBe("Applied");
    expect(board.system.read("etc/bramble/config.yaml")).toContain("keptLogsMaxAge: 3d");
  });

  it("ends a trial whose file can be neither changed nor restored", async () => {
    const { board } = await tried(harmless, ({ system }) => system.write("etc/localtime.new/obstacle", ""));
    expect(board.answer).toMatchObject({ state: "GoneBack", reason: "Refused" });
  });

  it("is unable with a read-only system, which says nothing about the change", async () => {
    const { board } = await tried(harmless, (each) => Object.assign(each, { isReadOnly: true }));
    expect([board.answer?.state, board.trials]).toEqual(["Unable", 1]);
    expect(board.answer?.message).toContain("mount the disk writable again");
    board.isReadOnly = false;
    board.give(harmless, { attempt: 1 });
    await board.run(30);
    expect(board.answer?.state).toBe("Applied");
  });

  it("goes back although its disk has filled up", async () => {
    const { board, before } = await onTrial(cutting);
    board.isDiskFull = true;
    await board.run(200);
    expect([board.values, board.readFiles()]).toEqual([{ logLevel: "warn" }, before]);
  });

  it("takes an outage for no verdict, but only twice", async () => {
    const { board, before } = await onTrial();
    const states: unknown[] = [];
    for (const trials of [1, 2, 3]) {
      await board.run(60, { isDone: () => board.trials === trials });
      board.hasUplink = false;
      await board.run(200);
      states.push(board.answer?.state);
      expect(board.readFiles()).toEqual(before);
      board.hasUplink = true;
    }
    expect(states).toEqual(["Ready", "Ready", "GoneBack"]);
  });

  it("leaves a change by hand alone until it is asked", async () => {
    const { board } = await tried(harmless);
    board.give(harmless, { attempt: 1 });
    await board.run(10);
    board.system.write("home/pi/.ssh/authorized_keys", "");
    await board.run(30);
    expect([board.answer?.state, board.trials]).toEqual(["Changed", 1]);
    board.give(harmless, { attempt: 2 });
    await board.run(30);
    expect([board.answer?.state, board.trials]).toEqual(["Applied", 2]);
  });
});

describe("an interface", () => {
  it("is applied only after its one reboot, which follows the trial of the other fields", async () => {
    const board = new TrialBoard();
    board.give({ ...good, interfaces: { i2c: true } });
    await board.run(200, { getsReboot: false });
    expect([board.answer?.state, board.system.read("boot/firmware/config.txt")]).toEqual([
      "AwaitingReboot",
      "dtparam=audio=on\n",
    ]);
    await board.run(200);
    expect([board.answer?.state, board.reboots, board.isOn("i2c")]).toEqual(["Applied", 1, true]);
    expect(board.system.read("boot/firmware/config.txt")).toContain("dtparam=i2c_arm=on");
    expect(board.system.read("etc/modules-load.d/bramble-i2c.conf")).toBe("i2c-dev\n");
  });

  it("that never reads back costs one reboot", async () => {
    const { board, before } = await tried({ interfaces: { i2c: true } }, (each) =>
      Object.assign(each, { isDeaf: true }),
    );
    expect([board.answer?.reason, board.reboots, board.readFiles()]).toEqual(["NotReadBack", 1, before]);
  });

  it("that costs the voters is undone by a second reboot", async () => {
    const { board, before } = await tried({ interfaces: { spi: true } });
    expect([board.answer?.reason, board.reboots, board.readFiles()]).toEqual(["Unreachable", 2, before]);
  });

  it("gets no verdict from an outage, and no further reboot until it is asked", async () => {
    const board = new TrialBoard();
    const before = board.readFiles();
    board.give({ interfaces: { i2c: true } });
    await board.run(60, { isDone: () => board.reboots > 0 });
    board.hasUplink = false;
    await board.run(300);
    board.hasUplink = true;
    await board.run(300);
    expect([board.answer?.state, board.reboots, board.readFiles()]).toEqual(["Unable", 2, before]);
    board.give({ interfaces: { i2c: true } }, { attempt: 1 });
    await board.run(300);
    expect([board.answer?.state, board.reboots]).toEqual(["Applied", 3]);
  });

  it("that the system has already costs none", async () => {
    const { board, before } = await tried({ interfaces: { spi: false } });
    expect([board.answer?.state, board.reboots, board.readFiles()]).toEqual(["Applied", 0, before]);
  });

  it("is taken back if the order ends before the reboot", async () => {
    const board = new TrialBoard();
    const before = board.readFiles();
    board.give({ interfaces: { i2c: true } });
    await board.run(20, { getsReboot: false });
    board.order = undefined;
    await board.run(20, { getsReboot: false });
    expect(board.readFiles()).toEqual(before);
  });
});

it.each<[string, Settings]>([
  ["a good change", good],
  ["a change that costs the voters", cutting],
  ["a good interface", { interfaces: { i2c: true } }],
  ["an interface that costs the voters", { interfaces: { spi: true } }],
])(
  "a power cut at any step of %s leaves all of it or none, after one trial",
  { timeout: 120_000 },
  async (_, settings) => {
    const { board: whole } = await tried(settings);
    expect(whole.steps).toBeGreaterThan(10);
    for (let step = 1; step <= whole.steps; step += 1) {
      const { board, before } = await tried(settings, (each) => Object.assign(each, { cutAtStep: step }));
      const isKept = board.answer?.state !== "GoneBack";
      // A cut between the verdict and the write of config.txt: the interface comes with the next boot, and is not called applied.
      const isLate = settings.interfaces?.i2c === true && !board.isOn("i2c");
      const observed = {
        step,
        state: board.answer?.state,
        trials: board.trials,
        files: board.readFiles(),
        values: board.values,
      };
      expect(observed).toEqual({
        step,
        state: isKept ? (isLate ? "Changed" : "Applied") : "GoneBack",
        trials: 1,
        files: isKept ? whole.readFiles() : before,
        values: isKept ? whole.values : { logLevel: "warn" },
      });
      expect([board.isOn("spi"), isKept && whole.answer?.state === "GoneBack"]).toEqual([false, false]);
      expect(board.reboots).toBeLessThanOrEqual(whole.reboots);
    }
  },
);
