/** A board's neighbours as its tunnel counts them, under a clock that the test moves. */

import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { delay } from "#lib/clock.ts";
import { silentLogger } from "#lib/logger.ts";
import { runPart } from "#lib/parts/part-loop.ts";
import { partContext } from "#test/support/lib/part-context.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { judgePeers, type PeerCount, type PeerStates } from "./judge-peers.ts";
import { peersPart } from "./watch-peers.ts";

/** Two neighbours: `near` and `far`. What is sent is answered by whoever is alive. */
class Neighbours {
  readonly clock = new VirtualClock();
  readonly alive = new Set(["near", "far"]);
  /** Behind a firewall that drops questions. */
  readonly mute = new Set<string>();
  readonly asked: string[] = [];
  readonly seen: string[] = [];
  readonly givenUp: string[] = [];
  /** The boards whose packets `far` relays. */
  readonly behindFar: string[] = [];
  looks = 0;
  /** How long it takes to read the counters, and to answer. */
  countMs = 0;
  answerMs = 0;
  /** Whether only each third question gets through. */
  isLossy = false;
  readonly #stopping = new AbortController();
  #packets = 0;
  readonly #counts: Map<string, { node: string; hasEndpoint: boolean; sentBytes: number; receivedBytes: number }>;
  readonly #watching: Promise<void>;

  constructor(nodes = ["near", "far"]) {
    this.#counts = new Map(nodes.map((node) => [node, { node, hasEndpoint: true, sentBytes: 0, receivedBytes: 0 }]));
    this.#watching = runPart(
      peersPart({
        packetsSent: () => this.#packets,
        count: async () => {
          this.looks += 1;
          if (this.countMs > 0) await delay(this.clock, this.countMs);
          return Array.from(this.#counts.values(), (count) => ({ ...count }));
        },
        relayedBy: (node) => (node === "far" ? this.behindFar : []),
        answers: async (node) => {
          this.asked.push(node);
          if (this.mute.has(node) || (this.isLossy && this.asked.length % 3 !== 0)) return false;
          this.send(node);
          if (this.answerMs > 0) await delay(this.clock, this.answerMs);
          return this.alive.has(node);
        },
        probeIntervalMsMax: 25_000,
        onUnreachable: (nodes) => this.seen.push(Array.from(nodes).join()),
        onGivenUp: (node) => this.givenUp.push(node),
        clock: this.clock,
        log: silentLogger,
      }),
      partContext(this.clock),
      this.#stopping.signal,
    );
  }

  /** A packet of 100 bytes there, and one back. */
  send(node: string, answers = this.alive.has(node)): void {
    const count = this.#counts.get(node);
    if (count === undefined) throw new Error(`no neighbour ${node}`);
    this.#packets += 1;
    count.sentBytes += 100;
    if (answers) count.receivedBytes += 100;
  }

  /** A packet that enters the tunnel, and that the board's own firewall does not let out. */
  refuse(): void {
    this.#packets += 1;
  }

  /** A packet that needs no answer, and that only the tunnel counts. */
  keepAlive(node: string): void {
    const count = this.#counts.get(node);
    if (count !== undefined) count.sentBytes += 32;
  }

  /** Lets time pass in steps, with `traffic` in each. */
  async pass(ms: number, traffic: () => void = () => {}): Promise<void> {
    for (let passed = 0; passed < ms; passed += 50) {
      traffic();
      this.clock.advance(50);
      // What the watch awaits between two looks.
      for (let turn = 0; turn < 10; turn += 1) await Promise.resolve();
    }
  }

  async stop(): Promise<void> {
    this.#stopping.abort(new Error("the test is over"));
    await this.#watching;
  }
}

describe("a board's neighbours", () => {
  it("are out of reach while no packet leaves the tunnel, although no counter shows that", async () => {
    const neighbours = new Neighbours();
    await neighbours.pass(3_000, () => ["near", "far"].forEach((node) => void neighbours.send(node)));
    for (const node of ["near", "far"]) neighbours.mute.add(node);
    await neighbours.pass(6_000, () => neighbours.refuse());
    expect(neighbours.seen.at(-1)).toBe("near,far");
    await neighbours.stop();
  });

  it("are not all asked because packets wait for the handshake of a dead one", async () => {
    const neighbours = new Neighbours(["near", "far", "idle"]);
    await neighbours.pass(3_000, () => neighbours.send("near"));
    neighbours.mute.add("far");
    neighbours.send("far", false);
    await neighbours.pass(20_000, () => neighbours.refuse());
    expect(neighbours.seen).toEqual(["far"]);
    expect(neighbours.asked).not.toContain("idle");
    await neighbours.stop();
  });

  it("are found out of reach within 2.5 s of their death by a board that speaks to them, and in reach at once", async () => {
    const neighbours = new Neighbours();
    const traffic = () => ["near", "far"].forEach((node) => void neighbours.send(node));
    await neighbours.pass(5_000, traffic);
    expect(neighbours.seen).toEqual([]);
    neighbours.alive.delete("far");
    await neighbours.pass(2_500, traffic);
    expect(neighbours.seen).toEqual(["far"]);
    neighbours.alive.add("far");
    await neighbours.pass(1_500, traffic);
    expect(neighbours.seen).toEqual(["far", ""]);
    expect(neighbours.givenUp).toEqual([]);
    await neighbours.stop();
  });

  it("are found just as soon if they answered a probe while the counters were read", async () => {
    const neighbours = new Neighbours();
    const traffic = () => ["near", "far"].forEach((node) => void neighbours.send(node));
    [neighbours.countMs, neighbours.answerMs] = [200, 600];
    await neighbours.pass(5_000, traffic);
    neighbours.alive.delete("far");
    await neighbours.pass(3_500, traffic);
    expect(neighbours.seen).toEqual(["far"]);
    await neighbours.stop();
  });

  it("are found just as soon if they died before the first packet, and so are the boards behind them", async () => {
    const neighbours = new Neighbours();
    neighbours.behindFar.push("beyond");
    neighbours.alive.delete("far");
    await neighbours.pass(60_000);
    await neighbours.pass(2_500, () => neighbours.send("far"));
    expect(neighbours.seen).toEqual(["far,beyond"]);
    expect(new Set(neighbours.asked)).toEqual(new Set(["far"]));
    await neighbours.stop();
  });

  it("are found just as soon if they die right after their first use, long after a handshake", async () => {
    const neighbours = new Neighbours();
    neighbours.send("far");
    await neighbours.pass(60_000);
    for (let packet = 0; packet < 3; packet += 1) neighbours.send("far");
    neighbours.alive.delete("far");
    await neighbours.pass(3_500, () => neighbours.send("far"));
    expect(neighbours.seen).toEqual(["far"]);
    await neighbours.stop();
  });

  it("stay in reach on a link that loses two questions of three", async () => {
    const neighbours = new Neighbours();
    await neighbours.pass(2_000, () => neighbours.send("far"));
    neighbours.isLossy = true;
    await neighbours.pass(60_000, () => neighbours.send("far", false));
    expect(neighbours.seen).toEqual([]);
    await neighbours.stop();
  });

  it("cost an idle board no packet and no look", async () => {
    const neighbours = new Neighbours();
    await neighbours.pass(2_000, () => neighbours.send("near"));
    await neighbours.pass(2_000);
    const { looks, asked } = neighbours;
    const before = asked.length;
    await neighbours.pass(600_000);
    expect([neighbours.looks, neighbours.asked.length]).toEqual([looks, before]);
    await neighbours.stop();
  });

  it("are asked ever more seldom while they stay away, and connections to them are given up once", async () => {
    const neighbours = new Neighbours();
    await neighbours.pass(2_000, () => neighbours.send("far"));
    neighbours.alive.delete("far");
    await neighbours.pass(2_000, () => neighbours.send("far"));
    await neighbours.pass(60_000);
    expect(neighbours.givenUp).toEqual(["far"]);
    const before = neighbours.asked.length;
    await neighbours.pass(250_000);
    expect(neighbours.asked.length - before).toBeLessThanOrEqual(10);
    await neighbours.stop();
  });

  it("that send nothing by themselves, as on a metered link, are asked before they count as unreachable", async () => {
    const neighbours = new Neighbours();
    await neighbours.pass(2_000, () => neighbours.send("far"));
    for (let round = 0; round < 10; round += 1) {
      await neighbours.pass(25_000);
      neighbours.keepAlive("far");
    }
    await neighbours.pass(5_000, () => neighbours.send("near"));
    expect(neighbours.seen).toEqual([]);
    await neighbours.stop();
  });

  it("that answer no questions are not given up for sending nothing in a while", async () => {
    const neighbours = new Neighbours();
    neighbours.mute.add("far");
    await neighbours.pass(2_000, () => neighbours.send("far"));
    // One way for 9 s, then WireGuard's own sign of life.
    for (let round = 0; round < 3; round += 1) {
      await neighbours.pass(9_000, () => neighbours.send("far", false));
      neighbours.send("far");
    }
    expect(neighbours.seen).toEqual([]);
    await neighbours.stop();
  });

  it("are in reach whenever something has just come from them", async () => {
    const growth = fc.record({ sent: fc.nat(500), received: fc.nat(500), afterMs: fc.nat(30_000) });
    await fc.assert(
      fc.property(fc.array(growth, { minLength: 1 }), (growths) => {
        let peers: PeerStates = new Map();
        let count: PeerCount = { node: "far", hasEndpoint: true, sentBytes: 0, receivedBytes: 0 };
        let nowMs = 0;
        for (const { sent, received, afterMs } of growths) {
          nowMs += afterMs;
          count = { ...count, sentBytes: count.sentBytes + sent, receivedBytes: count.receivedBytes + received };
          peers = judgePeers(peers, [count], nowMs);
          if (received > 0) expect(peers.get("far")?.isUnreachable).toBe(false);
        }
      }),
    );
  });
});
