import { describe, expect, it } from "vitest";
import type { BoardLinks } from "#protocol/board-link.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { FleetPresence } from "./fleet-presence.ts";
import { type PresenceChannel, reportPresence } from "./presence-reporter.ts";

/** Voters in one process whose words reach the leader unless they are cut off. */
class Voters {
  readonly clock = new VirtualClock();
  readonly cut = new Set<string>();
  /** Voters whose processes are blocked, while their machines answer. */
  readonly stalled = new Set<string>();
  readonly #heard: ((from: string, payload: Uint8Array) => void)[] = [];
  sent = 0;

  /** The leader's kernel repeats itself to who is cut off: for the third time after 1.6 s. */
  channel(voter: string): PresenceChannel {
    const repeats = async (ids: readonly string[]) => new Map(ids.map((id) => [id, this.cut.has(id) ? 3 : 0]));
    const probe = async (id: string) => this.stalled.has(id);
    return {
      others: { ids: () => ["b1.00000001", "b2.00000002"].filter((id) => id !== voter), repeats, probe },
      sendToLeader: (payload) => {
        this.sent += 1;
        if (this.cut.has(voter) || this.stalled.has(voter)) return;
        for (const handler of this.#heard) handler(voter, payload);
      },
      onMessage: (handler) => void this.#heard.push(handler),
    };
  }

  async pass(durationMs: number): Promise<void> {
    for (let passedMs = 0; passedMs < durationMs; passedMs += 100) {
      this.clock.advance(100);
      for (let turn = 0; turn < 5; turn += 1) await Promise.resolve();
    }
  }

  /** A voter and the switch that connects and disconnects its boards. */
  start(voter: string, signal: AbortSignal): (board: string, connected: boolean) => void {
    const connected = new Set<string>();
    const handlers: ((node: string, connected: boolean) => void)[] = [];
    const links: BoardLinks = {
      send() {},
      onMessage() {},
      onPresence: (handler) => void handlers.push(handler),
      connected,
    };
    reportPresence(links, this.channel(voter), this.clock, signal);
    return (board, here) => {
      if (here) connected.add(board);
      else connected.delete(board);
      for (const handler of handlers) handler(board, here);
    };
  }
}

function startFleet() {
  const voters = new Voters();
  const abort = new AbortController();
  const presence = new FleetPresence(voters.channel("b1.00000001"), voters.clock);
  const changes: string[] = [];
  presence.onChange((board) => changes.push(board === undefined ? "all" : `${board} ${presence.state(board)}`));
  const first = voters.start("b1.00000001", abort.signal);
  const second = voters.start("b2.00000002", abort.signal);
  presence.startLeaderTerm(abort.signal);
  return { voters, abort, presence, changes, first, second };
}

describe("FleetPresence", () => {
  it("notices a board that vanishes 2 s after the broker has disconnected it", () => {
    const { voters, presence, changes, first } = startFleet();
    first("x", true);
    voters.clock.advance(20_000);
    changes.length = 0;
    first("x", false);
    voters.clock.advance(2_200);
    expect(changes).toEqual(["x missing", "x lost"]);
    expect(presence.state("x")).toBe("lost");
    first("x", true);
    voters.clock.advance(200);
    expect(presence.state("x")).toBe("present");
  });

  it("declares nobody lost when a voter dies and its boards move", () => {
    const { voters, changes, first, second } = startFleet();
    for (const board of ["x", "y"]) second(board, true);
    voters.clock.advance(20_000);
    changes.length = 0;
    voters.cut.add("b2.00000002");
    voters.clock.advance(8_000);
    for (const board of ["x", "y"]) first(board, true);
    voters.clock.advance(60_000);
    expect(changes).toEqual(["x missing", "y missing", "x present", "y present"]);
  });

  it("loses a voter's own board within 4.2 s where its machine answers nothing, and not its other boards", async () => {
    const { voters, presence, changes, second } = startFleet();
    for (const board of ["b2", "x"]) second(board, true);
    voters.clock.advance(20_000);
    changes.length = 0;
    voters.cut.add("b2.00000002");
    await voters.pass(4_500);
    expect(changes).toEqual(["b2 missing", "b2 lost", "x missing"]);
    expect(["b2", "x"].map((board) => presence.isSilent(board))).toEqual([true, false]);
  });

  it("keeps the boards of a voter that stalls, but not for ever", async () => {
    const { voters, changes, second } = startFleet();
    second("b2", true);
    await voters.pass(20_000);
    changes.length = 0;
    voters.stalled.add("b2.00000002");
    await voters.pass(12_000);
    expect(changes).toEqual([]);
    await voters.pass(8_000);
    expect(changes).toEqual(["b2 missing", "b2 lost"]);
  });

  it("listens until the boards of a former leader that hangs have given it up", async () => {
    const { voters, presence, changes, first } = startFleet();
    voters.stalled.add("b2.00000002");
    // A board waits 18 s for its voter, and then tries it once more for 2 s.
    await voters.pass(20_500);
    expect(presence.state("x")).toBe("missing");
    changes.length = 0;
    first("x", true);
    await voters.pass(3_500);
    expect(changes, "more boards may follow").toEqual(["x present"]);
    await voters.pass(1_000);
    expect(changes).toEqual(["x present", "all"]);
    expect(presence.state("b2")).toBe("lost");
  });

  it("stops listening when a former leader reports after its stall", async () => {
    const { voters, presence, changes, second } = startFleet();
    second("x", true);
    voters.stalled.add("b2.00000002");
    await voters.pass(13_000);
    changes.length = 0;
    voters.stalled.clear();
    await voters.pass(2_000);
    expect(changes).toEqual(["x present", "all"]);
    expect(presence.state("unheard")).toBe("lost");
  });

  it("loses no board because the leader itself was blocked, except one that stays away", async () => {
    const { voters, changes, first, second } = startFleet();
    first("b1", true);
    for (const board of ["b2", "x"]) second(board, true);
    await voters.pass(20_000);
    second("x", false);
    await voters.pass(200);
    changes.length = 0;
    voters.clock.block(30_000);
    await voters.pass(2_500);
    expect(changes.filter((change) => change.endsWith("lost"))).toEqual(["x lost"]);
  });

  it("says once, after listening, that boards it never heard of may be lost", () => {
    const { voters, presence, changes } = startFleet();
    voters.clock.advance(9_900);
    expect(presence.state("silent")).toBe("missing");
    voters.clock.advance(100);
    expect(presence.state("silent")).toBe("lost");
    voters.clock.advance(60_000);
    expect(changes).toEqual(["all"]);
  });

  it("leaves no timer behind when the voter stops", () => {
    const { voters, abort, first } = startFleet();
    first("x", true);
    voters.clock.advance(5_000);
    abort.abort();
    expect(voters.clock.pending).toBe(0);
  });
});
