/** Boards and voters on a LAN without sockets, under virtual time. */
import { describe, expect, it } from "vitest";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { answerBoards } from "./answer-boards.ts";
import type { HearPacket, OpenLan } from "./lan-socket.ts";
import { seekVoters } from "./seek-voters.ts";
import { encodeAnswer, encodeQuestion, readPacket } from "./voter-records.ts";

const service = "_0123456789abcdef0123456789abcdef._sub._bramble._tcp.local";

class TestLan {
  readonly clock = new VirtualClock();
  readonly said: string[] = [];
  readonly #hearers = new Map<string, HearPacket>();
  readonly #stopping = new AbortController();

  open(address: string): OpenLan {
    return async (hear) => {
      this.#hearers.set(address, hear);
      return {
        send: (packet) => this.say(packet, address),
        join: () => {},
        close: () => void this.#hearers.delete(address),
      };
    };
  }

  say(packet: Buffer, from: string): void {
    this.said.push(`${from} ${readPacket(service, packet, from)?.kind}`);
    for (const [address, hear] of this.#hearers) if (address !== from) hear(packet, from, 5353);
  }

  voter(address: string): void {
    void answerBoards({ ...this.#options(address), voter: `${address}:8883` }, this.#stopping.signal);
  }

  board(address: string, { isMetered = false } = {}) {
    const board = { isLost: false, found: [] as readonly string[] };
    const search = {
      isMetered,
      isLost: () => board.isLost,
      onFound: (voters: readonly string[]) => {
        board.found = voters;
        board.isLost = false;
      },
    };
    void seekVoters({ ...this.#options(address), ...search }, this.#stopping.signal);
    return board;
  }

  async pass(seconds: number, stepSeconds = 0.1): Promise<void> {
    for (let passed = 0; passed < seconds; passed += stepSeconds) {
      await new Promise((resolve) => setImmediate(resolve));
      this.clock.advance(stepSeconds * 1_000);
    }
  }

  #options(address: string) {
    const random = seededRandom(Number(address.split(".")[3]));
    return { open: this.open(address), service, clock: this.clock, random, log: silentLogger };
  }
}

describe("boards on a LAN", () => {
  it("say nothing while all is well, but for a voter that starts", async () => {
    const lan = new TestLan();
    lan.voter("192.168.1.11");
    lan.board("192.168.1.12");
    await lan.pass(600, 1);
    expect(lan.said).toEqual(["192.168.1.11 answer", "192.168.1.11 answer"]);
  });

  it("find every voter within seconds, each of which answers once", async () => {
    const lan = new TestLan();
    for (const voter of ["192.168.1.11", "192.168.1.12", "192.168.1.13"]) lan.voter(voter);
    const board = lan.board("192.168.1.14");
    await lan.pass(60);
    lan.said.length = 0;
    board.isLost = true;
    await lan.pass(8);
    expect([...board.found].sort()).toEqual(["192.168.1.11:8883", "192.168.1.12:8883", "192.168.1.13:8883"]);
    expect(lan.said.sort()).toEqual([
      "192.168.1.11 answer",
      "192.168.1.12 answer",
      "192.168.1.13 answer",
      "192.168.1.14 question",
    ]);
    await lan.pass(600, 1);
    expect(lan.said).toHaveLength(4);
  });

  it("ask ever more seldom, thirty no more than one, and hear at once of a voter that starts", async () => {
    const lan = new TestLan();
    const boards = Array.from({ length: 30 }, (_, n) => lan.board(`192.168.1.${n + 50}`));
    for (const board of boards) board.isLost = true;
    await lan.pass(10);
    lan.said.length = 0;
    await lan.pass(1_800, 1);
    expect(lan.said.length).toBeLessThan(30);
    lan.voter("192.168.1.11");
    await lan.pass(1);
    for (const { found } of boards) expect(found).toEqual(["192.168.1.11:8883"]);
  });

  it("ask less where the link is metered", async () => {
    const lan = new TestLan();
    lan.board("192.168.1.12", { isMetered: true }).isLost = true;
    await lan.pass(6 * 3_600, 1);
    expect(lan.said.length).toBeLessThan(15);
  });

  it("hear a voter answer once a second at most, however often it is asked", async () => {
    const lan = new TestLan();
    lan.voter("192.168.1.11");
    await lan.pass(10);
    lan.said.length = 0;
    for (let tenth = 0; tenth < 100; tenth += 1) {
      for (let times = 0; times < 10; times += 1) lan.say(encodeQuestion(service), "192.168.1.66");
      await lan.pass(0.1);
    }
    expect(lan.said.filter((line) => line === "192.168.1.11 answer").length).toBeLessThanOrEqual(11);
  });

  it("remember eight voters at most, whoever claims to be one", async () => {
    const lan = new TestLan();
    const board = lan.board("192.168.1.12");
    board.isLost = true;
    await lan.pass(6);
    for (let n = 100; n < 200; n += 1) lan.say(encodeAnswer(service, `192.168.1.${n}:8883`), "192.168.1.66");
    expect(board.found).toHaveLength(8);
  });
});
