/** Boards on a LAN in virtual time: how long nobody answers for a Service's address, and how long two boards do. */

import { setImmediate } from "node:timers/promises";
import { describe, expect, it } from "vitest";
import type { Clock } from "#lib/clock.ts";
import { seededRandom } from "#lib/random.ts";
import { partContext } from "#test/support/lib/part-context.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { AddressHolder } from "./address-holder.ts";
import type { LanAddress } from "./plan.ts";
import type { Advertisement, Answerer } from "./ports.ts";

const vip = "192.168.1.240";
const stepMs = 10;
const lifetimeMs = 120_000;
/** Two requests, and the rest of the time for the answers. */
const secondRequestMs = 400;
const questionMs = 900;
const gapMsMax = 3_000;

/** A board's machine, whose kernel answers also while its process is down or hangs. */
class TestBoard {
  readonly node: string;
  readonly address: string;
  hasPower = false;
  /** What its process would do while it hangs. */
  postponed: (() => void)[] | undefined;
  /** When the kernel's address ends. */
  heldUntilMs = 0;
  holder: AddressHolder | undefined;

  constructor(node: string, number: number) {
    this.node = node;
    this.address = `192.168.1.${number}`;
  }

  /** Now, or when the process goes on. */
  act(action: () => void): void {
    if (this.postponed === undefined) action();
    else this.postponed.push(action);
  }
}

class TestLan {
  readonly clock = new VirtualClock(0);
  readonly boards: readonly TestBoard[];
  readonly events: string[] = [];
  /** A machine that is no board has the address. */
  hasStranger = false;
  /** Boards on the other side of a broken cable. */
  cutOff: ReadonlySet<TestBoard> = new Set();
  isLost: (from: TestBoard, to: TestBoard) => boolean = () => false;
  /** For each side: since when nobody, or more than one board, has answered, and the longest times. */
  longestGapMs = 0;
  longestDoubleMs = 0;
  #gapMs = 0;
  #doubleMs = 0;

  constructor(count: number) {
    this.boards = Array.from({ length: count }, (_, index) => new TestBoard(`b${index + 1}`, index + 1));
  }

  board(node: string | undefined): TestBoard {
    const board = this.boards.find((each) => each.node === node);
    if (board === undefined) throw new Error(`no board ${node}`);
    return board;
  }

  answering(side = (_: TestBoard) => true): string[] {
    const nowMs = this.clock.monotonicMs();
    return this.boards
      .filter((board) => side(board) && board.hasPower && board.heldUntilMs > nowMs)
      .map(({ node }) => node);
  }

  plan(self: TestBoard): LanAddress {
    const others = this.boards.filter((board) => board !== self).map(({ node, address }) => ({ node, address }));
    const service = { namespace: "default", name: "web", uid: "1" };
    return { address: vip, service, link: "eth0", others, successors: this.boards.map(({ node }) => node) };
  }

  async start(board: TestBoard): Promise<void> {
    board.hasPower = true;
    board.postponed = undefined;
    const { clock, events } = this;
    const isHeld = () => board.heldUntilMs > clock.monotonicMs();
    const own: Clock = {
      now: () => clock.now(),
      monotonicMs: () => clock.monotonicMs(),
      after: (ms, action) => clock.after(ms, () => board.act(action)),
    };
    const opened = await AddressHolder.open({
      node: board.node,
      ...partContext(own),
      advertisements: { send: (to, advertisement) => this.#send(board, to, advertisement) },
      onHeld: () => events.push(`${board.node} holds`),
      onTaken: (_, { isBoard }) => events.push(`${board.node} finds ${isBoard ? "a board" : "a stranger"}`),
      lan: {
        held: async () => (isHeld() ? [vip] : []),
        hold: async () => {
          const added = isHeld() ? [] : [vip];
          board.heldUntilMs = clock.monotonicMs() + lifetimeMs;
          return added;
        },
        release: async () => {
          board.heldUntilMs = 0;
        },
        // Every failover must work even if conntrack fails.
        cutOlderFlows: () => Promise.reject(new Error("conntrack has failed")),
        listenOn: async () => {},
        announce: async () => {},
        whoAnswers: () => this.#whoAnswers(board),
      },
    });
    board.holder = opened;
    opened.update([this.plan(board)]);
  }

  async crash(board: TestBoard): Promise<void> {
    const { holder } = board;
    board.holder = undefined;
    await holder?.stop();
  }

  async cutPower(board: TestBoard): Promise<void> {
    board.hasPower = false;
    board.heldUntilMs = 0;
    await this.crash(board);
  }

  resume(board: TestBoard): void {
    const { postponed = [] } = board;
    board.postponed = undefined;
    for (const action of postponed) action();
  }

  async pass(durationMs: number): Promise<void> {
    for (let passedMs = 0; passedMs < durationMs; passedMs += stepMs) {
      this.clock.advance(stepMs);
      await setImmediate();
      this.#measure();
    }
  }

  /** The largest side decides about gaps: on the other one the address has to come up first. */
  #measure(): void {
    const sides = [(board: TestBoard) => !this.cutOff.has(board), (board: TestBoard) => this.cutOff.has(board)];
    const counts = sides.map((side) => this.answering(side).length);
    this.#gapMs = counts[0] === 0 ? this.#gapMs + stepMs : 0;
    this.#doubleMs = counts.some((count) => count > 1) ? this.#doubleMs + stepMs : 0;
    this.longestGapMs = Math.max(this.longestGapMs, this.#gapMs);
    this.longestDoubleMs = Math.max(this.longestDoubleMs, this.#doubleMs);
  }

  #reaches(from: TestBoard, to: TestBoard): boolean {
    return from.hasPower && to.hasPower && this.cutOff.has(from) === this.cutOff.has(to);
  }

  #send(from: TestBoard, to: string, advertisement: Advertisement): void {
    const receiver = this.boards.find(({ address }) => address === to);
    if (receiver === undefined || this.isLost(from, receiver)) return;
    this.clock.after(1, () => {
      if (this.#reaches(from, receiver))
        receiver.act(() => receiver.holder?.handleAdvertisement(from.address, advertisement));
    });
  }

  #whoAnswers(from: TestBoard): Promise<Answerer | undefined> {
    const { promise, resolve } = Promise.withResolvers<Answerer | undefined>();
    const ask = () => {
      const board = this.boards.find(
        (each) => each !== from && this.#reaches(from, each) && this.answering().includes(each.node),
      );
      if (board !== undefined || this.hasStranger)
        from.act(() => resolve({ hardwareAddress: board?.address ?? "stranger", isBoard: board !== undefined }));
    };
    ask();
    this.clock.after(secondRequestMs, ask);
    this.clock.after(questionMs, () => from.act(() => resolve(undefined)));
    return promise;
  }
}

async function startedLan(count: number): Promise<TestLan> {
  const lan = new TestLan(count);
  for (const board of lan.boards) await lan.start(board);
  await lan.pass(10_000);
  expect(lan.answering()).toHaveLength(1);
  lan.longestGapMs = 0;
  return lan;
}

describe("a Service's address", () => {
  it("is taken by the first board, and stays there", async () => {
    const lan = await startedLan(4);
    await lan.pass(100_000);
    expect(lan.events).toEqual(["b1 holds"]);
    expect(lan.longestDoubleMs).toBe(0);
  });

  it("moves within 3 s when its board loses its power, and does not move back", async () => {
    const lan = await startedLan(3);
    await lan.cutPower(lan.board("b1"));
    await lan.pass(gapMsMax);
    expect(lan.answering()).toEqual(["b2"]);
    await lan.start(lan.board("b1"));
    await lan.pass(60_000);
    expect(lan.events).toEqual(["b1 holds", "b2 holds", "b1 finds a board"]);
    expect([lan.longestDoubleMs, lan.longestGapMs <= gapMsMax]).toEqual([0, true]);
  });

  it("stays while bramble restarts, and moves if it does not come back", async () => {
    const lan = await startedLan(3);
    const first = lan.board("b1");
    await lan.crash(first);
    await lan.pass(20_000);
    await lan.start(first);
    await lan.pass(20_000);
    expect(lan.answering()).toEqual(["b1"]);
    await lan.crash(first);
    await lan.pass(lifetimeMs + 15_000);
    expect(lan.answering()).toEqual(["b2"]);
    expect(lan.longestDoubleMs).toBe(0);
  });

  it("stays on the only board of a fleet", async () => {
    const lan = await startedLan(1);
    await lan.pass(200_000);
    expect(lan.longestGapMs).toBe(0);
  });

  it("moves at once when its board may not answer any more", async () => {
    const lan = await startedLan(3);
    const successors = ["b3"];
    for (const board of lan.boards) board.holder?.update([{ ...lan.plan(board), successors }]);
    await lan.pass(1_100);
    expect(lan.answering()).toEqual(["b3"]);
    for (const board of lan.boards) board.holder?.update([]);
    await lan.pass(100);
    expect(lan.answering()).toEqual([]);
  });

  it("is not taken from a machine that is no board", async () => {
    const lan = new TestLan(2);
    lan.hasStranger = true;
    for (const board of lan.boards) await lan.start(board);
    await lan.pass(60_000);
    expect(lan.answering()).toEqual([]);
    expect(lan.events).toContain("b1 finds a stranger");
    lan.hasStranger = false;
    await lan.pass(15_000);
    expect(lan.answering()).toHaveLength(1);
  });

  it.each([
    ["both do not hear each other", () => true],
    ["only one hears the other", (from: TestBoard) => from.node === "b1"],
  ])("has one board again soon after a broken LAN is whole, even if %s", async (_, isLost) => {
    const lan = await startedLan(2);
    lan.cutOff = new Set([lan.board("b1")]);
    await lan.pass(10_000);
    expect(lan.answering()).toEqual(["b1", "b2"]);
    lan.isLost = isLost;
    lan.cutOff = new Set();
    await lan.pass(35_000);
    expect(lan.answering()).toHaveLength(1);
  });

  const faults = ["power", "cable", "hang", "restart", "loss"] as const;
  it.each(Array.from({ length: 30 }, (_, seed) => seed))(
    "has one board, whatever happens to it (seed %i)",
    async (seed) => {
      const random = seededRandom(seed);
      const lan = await startedLan(2 + random.below(4));
      for (let round = 0; round < 8; round += 1) {
        const fault = faults[random.below(faults.length)];
        const holder = lan.board(lan.answering()[0]);
        const victim = random.below(3) === 0 ? (lan.boards[random.below(lan.boards.length)] ?? holder) : holder;
        if (fault === "power") await lan.cutPower(victim);
        else if (fault === "cable") lan.cutOff = new Set([victim]);
        else if (fault === "hang") victim.postponed = [];
        else if (fault === "restart") await lan.crash(victim);
        else lan.isLost = () => random.below(3) === 0;
        await lan.pass(random.below(15_000));
        if (fault === "power" || fault === "restart") await lan.start(victim);
        lan.cutOff = new Set();
        lan.isLost = () => false;
        lan.resume(victim);
        await lan.pass(5_000 + random.below(10_000));
        expect(lan.answering()).toHaveLength(1);
      }
      expect(lan.longestDoubleMs).toBeLessThanOrEqual(gapMsMax);
      expect(lan.longestGapMs).toBeLessThanOrEqual(gapMsMax);
    },
  );
});
