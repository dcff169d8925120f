import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { SilentPeers } from "./silent-peers.ts";

const names = ["b1", "b2", "b3", "b4"];
const stepMs = 50;

/** Boards that ping every 4 s, and a kernel that repeats what no machine acknowledges after 0.4 s, 0.8 s, 1.6 s … */
class Fleet {
  readonly clock = new VirtualClock();
  readonly withoutPower = new Set<string>();
  readonly standingStill = new Set<string>();
  readonly told: string[] = [];
  readonly found: string[] = [];
  readonly #unansweredSinceMs = new Map<string, number>();
  readonly #silent = new SilentPeers({
    everyMs: 4_000,
    probe: (node) => {
      this.told.push(node);
      if (this.withoutPower.has(node)) this.#unansweredSinceMs.set(node, this.clock.monotonicMs());
    },
    repeats: async (nodes) => new Map(nodes.map((node) => [node, this.#repeats(node)])),
    onSilent: (nodes) => this.found.push(nodes.toSorted().join(" ")),
    clock: this.clock,
  });

  #repeats(node: string): number {
    const forMs = this.clock.monotonicMs() - (this.#unansweredSinceMs.get(node) ?? Number.POSITIVE_INFINITY);
    return forMs < 400 ? 0 : Math.floor(Math.log2(forMs / 400)) + 1;
  }

  /** Each board's pings come at a moment of its own. */
  async pass(ms: number): Promise<void> {
    for (let passed = 0; passed < ms; passed += stepMs) {
      this.clock.advance(stepMs);
      for (const [index, node] of names.entries()) {
        const isDue = (this.clock.monotonicMs() + index * 1_000) % 4_000 === 0;
        if (isDue && !this.withoutPower.has(node) && !this.standingStill.has(node)) this.#silent.recordHeard(node);
      }
      for (let turn = 0; turn < 5; turn += 1) await Promise.resolve();
    }
  }

  close(): void {
    this.#silent.close();
  }
}

describe("boards that should be heard every 4 s", () => {
  let fleet: Fleet;
  beforeEach(() => {
    fleet = new Fleet();
  });
  afterEach(() => {
    fleet.close();
    expect(fleet.clock.pending).toBe(0);
  });

  it("are told nothing while they are", async () => {
    await fleet.pass(60_000);
    expect([fleet.told, fleet.found]).toEqual([[], []]);
  });

  it("are found silent within 6 s of their last ping when they lose their power", async () => {
    await fleet.pass(8_000);
    fleet.withoutPower.add("b1");
    await fleet.pass(5_950);
    expect(fleet.found).toEqual(["b1"]);
  });

  it("are found together when they lose it together, whenever their pings were due", async () => {
    await fleet.pass(8_000);
    for (const node of ["b1", "b2", "b4"]) fleet.withoutPower.add(node);
    await fleet.pass(6_000);
    expect(fleet.found).toEqual(["b1 b2 b4"]);
  });

  it("are left to their keep-alive while their machines answer for processes that stand still", async () => {
    await fleet.pass(8_000);
    fleet.standingStill.add("b1");
    await fleet.pass(20_000);
    expect([fleet.told, fleet.found]).toEqual([["b1"], []]);
  });
});
