import { expect, it } from "vitest";
import type { Pod } from "#api/kinds/pod.ts";
import type { PodStatus } from "#api/kinds/pod-status.ts";
import { epochMs, kernelDate } from "#lib/dates.ts";
import { Latest } from "#lib/feed.ts";
import { FleetClock } from "#lib/fleet-clock.ts";
import { silentLogger } from "#lib/logger.ts";
import type { AgentLink, BoardLinks } from "#protocol/board-link.ts";
import { HistoryFleet, startMs } from "#test/support/history/history-fleet.ts";
import { SettableClock } from "#test/support/lib/settable-clock.ts";
import { receiveNotes } from "../leader/boards/receive-notes.ts";
import { historyExtension } from "./agent-extension.ts";
import { BoardJournal } from "./board-journal.ts";

const crash = {
  type: "crash",
  namespace: "default",
  pod: "pump",
  container: "main",
  exitCode: 3,
  outOfMemory: false,
} as const;

/** Boards whose kernels have a date in 2026, and which learn the right one from the voter. */
async function openSite() {
  const fleet = await HistoryFleet.open();
  const files = new Map<string, string>();
  const downs = new Map<string, Parameters<AgentLink["onMessage"]>[0]>();
  const counts = { writes: 0, starts: 0 };
  let up: Parameters<BoardLinks["onMessage"]>[0] = () => {};
  const links: Pick<BoardLinks, "send" | "onMessage"> = {
    send: (board, kind, payload) => downs.get(board)?.(kind, payload),
    onMessage(handler) {
      up = handler;
    },
  };
  receiveNotes(fleet.run.history, links, () => "shed", fleet.run.stopping.signal);

  async function start(board: string, bootId: string, { uptimeMs = 0, version = "1.0.0" } = {}) {
    const { time } = fleet.clock;
    const kernel = new SettableClock(Date.UTC(2026, 1, 1));
    let hasPower = true;
    const machine = {
      now: () => kernel.now(),
      kernelNow: () => kernelDate(epochMs(kernel.now()) + time.monotonicMs()),
      monotonicMs: () => time.monotonicMs(),
      after: (ms: number, action: () => void) => time.after(ms, () => hasPower && action()),
    };
    const clock = new FleetClock(machine, 0);
    const isInStep = new Latest(false, () => expect.unreachable());
    counts.starts += 1;
    const journal = await BoardJournal.open({
      clock,
      log: silentLogger,
      isInStep,
      link: {
        send: async (kind, payload) => up(board, kind, payload),
        onMessage: (handler) => downs.set(board, handler),
      },
      file: {
        read: async () => files.get(board),
        async write(text) {
          counts.writes += 1;
          files.set(board, text);
        },
      },
      start: { bootId, processId: `${counts.starts}`, version, uptimeMs, lastWriteMs: undefined },
    });
    async function connect() {
      clock.acceptVoterTime(epochMs(fleet.clock.now()));
      isInStep.send(true);
      await fleet.pass(10);
    }
    async function cutPower() {
      await fleet.pass(1);
      hasPower = false;
    }
    return { journal, isInStep, connect, cutPower };
  }
  const told = async () => (await fleet.read()).entries.map(({ title, detail }) => `${title} | ${detail ?? ""}`);
  return { fleet, files, counts, start, told };
}

it("tells the kinds of start apart, invents none at the first, and then writes nothing", async () => {
  const { fleet, counts, start, told } = await openSite();
  let board = await start("shed", "a");
  const next = async (...args: Parameters<typeof start>) => {
    await board.cutPower();
    await fleet.pass(600);
    board = await start(...args);
    await board.connect();
  };
  await board.connect();
  await board.journal.close();
  await next("shed", "a", { uptimeMs: 611_000 });
  await next("shed", "a", { uptimeMs: 1_222_000 });
  await board.journal.close();
  await next("shed", "a", { uptimeMs: 1_833_000, version: "2.0.0" });
  await board.journal.noteStop("shutDown");
  await board.journal.close();
  await next("shed", "b", { version: "2.0.0" });
  await board.journal.noteStop("upgraded");
  await next("shed", "c", { version: "2.0.0" });
  await next("shed", "d", { version: "2.0.0" });
  expect(await told()).toEqual([
    "shed restarted Bramble | ",
    "shed restarted Bramble after a crash | The board's log may have the cause.",
    "shed changed to Bramble 2.0.0 | ",
    "shed started after a shutdown | It was off for 10 minutes.",
    "shed rebooted for an upgrade of the system | It was off for 10 minutes.",
    expect.stringContaining("shed started after a loss of power | The power was off for at most 11 minutes."),
  ]);
  const { writes } = counts;
  await fleet.pass(7200);
  expect(counts.writes).toBe(writes);
});

it("tells of a power cut of many boards once", async () => {
  const { fleet, start, told } = await openSite();
  const names = Array.from({ length: 12 }, (_, index) => `b${index + 1}`);
  for (const bootId of ["a", "b"]) {
    const boards = await Promise.all(names.map((name) => start(name, bootId)));
    await Promise.all(boards.map(({ connect }) => connect()));
    await Promise.all(boards.map(({ cutPower }) => cutPower()));
  }
  expect(await told()).toEqual([
    expect.stringMatching(/^12 boards started after a loss of power \| b1, b2, .* b10 and 2 more\. The power/),
  ]);
  expect((await fleet.read({ board: "b12" })).entries).toMatchObject([{ title: "b12 started after a loss of power" }]);
});

it("keeps power cuts apart that follow each other, and gives a common one the bound that holds for all", async () => {
  const { fleet, start, told } = await openSite();
  const boot = async (name: string, bootId: string) => {
    const board = await start(name, bootId);
    await board.connect();
    return board;
  };
  for (const name of ["barn", "hall", "shed"]) await (await boot(name, "a")).cutPower();
  await fleet.pass(20);
  await boot("barn", "b");
  await boot("hall", "b");
  await fleet.pass(40);
  await boot("shed", "b");
  expect(await told()).toEqual([
    expect.stringMatching(
      /^2 boards started after a loss of power \| barn, hall. The power was off for at most 53 seconds/,
    ),
    expect.stringMatching(/^shed started after a loss of power \| The power was off for at most 91 seconds/),
  ]);
});

it("keeps the boots of a site apart if one of its boards had lost its power long before", async () => {
  const { fleet, start, told } = await openSite();
  const names = ["barn", "shed"];
  for (const name of names) {
    const board = await start(name, "a");
    await board.connect();
    await board.cutPower();
  }
  await fleet.pass(600);
  const recordOutage = (id: string, boards: string[], agoMs: number) =>
    fleet.run.history.record({ id, type: "absence", title: `${id} is offline`, boards, agoMs, lastedMs: agoMs + 5000 });
  recordOutage("shed", ["shed"], 300_000);
  recordOutage("site", names, 100_000);
  const boards = await Promise.all(names.map((name) => start(name, "b")));
  await Promise.all(boards.map(({ connect }) => connect()));
  expect((await told()).filter((line) => line.includes("loss of power"))).toHaveLength(2);
});

it.each([
  { outages: "only its own outage is recorded", ownEndedAgoMs: 20_000, absent: [] },
  { outages: "the power cut is recorded as outages too", ownEndedAgoMs: 9000, absent: ["barn", "shed"] },
])("counts a board in a power cut just after an outage of its own, if $outages", async ({ ownEndedAgoMs, absent }) => {
  const { fleet, start, told } = await openSite();
  const names = ["barn", "shed"];
  for (const name of names) {
    const board = await start(name, "a");
    await board.connect();
    await board.cutPower();
  }
  await fleet.pass(600);
  const recordOutage = (id: string, board: string, agoMs: number, lastedMs: number) =>
    fleet.run.history.record({ id, type: "absence", title: `${board} is offline`, boards: [board], agoMs, lastedMs });
  recordOutage("own", "shed", 300_000 + ownEndedAgoMs, 300_000);
  for (const name of absent) recordOutage(name, name, 8000, 8000);
  const boards = await Promise.all(names.map((name) => start(name, "b")));
  await Promise.all(boards.map(({ connect }) => connect()));
  expect((await told()).filter((line) => line.includes("loss of power"))).toEqual([
    expect.stringMatching(/^2 boards started after a loss of power \| barn, shed\./),
  ]);
});

it("hands in once what happened while it was cut off, with right times despite its clock", async () => {
  const { fleet, counts, start } = await openSite();
  const first = await start("shed", "a");
  await first.connect();
  first.isInStep.send(false);
  const crashedMs = epochMs(fleet.clock.now());
  const { writes } = counts;
  for (let turn = 0; turn < 64; turn += 1) {
    first.journal.note(crash);
    await fleet.pass(0);
  }
  await first.cutPower();
  expect(counts.writes - writes).toBe(7);
  await fleet.pass(1000);
  await (await start("shed", "b")).cutPower();
  await fleet.pass(1000);
  const bootedMs = epochMs(fleet.clock.now());
  const last = await start("shed", "c");
  await fleet.pass(1000);
  await last.connect();
  last.isInStep.send(false);
  await last.connect();
  const { entries } = await fleet.read();
  expect(entries).toMatchObject([
    { title: "default/pump crashed while shed was cut off", count: 64, namespace: "default" },
    { detail: expect.stringMatching(/for an unknown time.*may have happened earlier/) },
    { title: "shed started after a loss of power" },
  ]);
  expect([entries[0], entries[2]].map((entry) => Date.parse(entry?.startsAt ?? "") - startMs)).toEqual(
    [crashedMs, bootedMs].map((ms) => ms - startMs),
  );
});

it("writes once for the crashes of many pods at one moment", async () => {
  const { fleet, counts, start } = await openSite();
  const { journal } = await start("shed", "a");
  await fleet.pass(1);
  const { writes } = counts;
  for (let index = 0; index < 50; index += 1) journal.note({ ...crash, pod: `pump-${index}` });
  await fleet.pass(1);
  expect(counts.writes - writes).toBe(1);
});

it("keeps a board out of the history of another board's pod, and starts with a damaged file", async () => {
  const { fleet, files, start } = await openSite();
  files.set("barn", "\0{");
  const barn = await start("barn", "a");
  barn.journal.note(crash);
  await barn.connect();
  expect((await fleet.read()).entries).toMatchObject([{ boards: ["barn"] }]);
  expect((await fleet.read({ namespace: "default" })).entries).toEqual([]);
});

it("notes each crash once, and only while the board is cut off", () => {
  const notes: unknown[] = [];
  let isCutOff = true;
  const journal = { note: (happening: unknown) => void notes.push(happening), noteStop: async () => {} };
  const { podSeen } = historyExtension(journal, { bootId: "a", slice: expect.unreachable, isCutOff: () => isCutOff });
  const see = (containerID: string) =>
    podSeen?.(
      { metadata: { name: "pump", uid: "1" } } as Pod,
      {
        containerStatuses: [{ name: "main", lastState: { terminated: { containerID, exitCode: 3 } } }],
      } as PodStatus,
    );
  for (const id of ["before the start", "new", "new"]) see(id);
  isCutOff = false;
  see("seen by the fleet");
  expect(notes).toEqual([crash]);
});
