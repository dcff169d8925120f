import { describe, expect, it } from "vitest";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { type AddressQuestion, waitForNewAddress } from "./watch-address.ts";

/** A board at 192.168.1.11 whose interface `eth0` changes as a test says. */
function watched(question: Partial<AddressQuestion> = {}, uptimeSeconds = 10_000) {
  const clock = new VirtualClock();
  const stopping = new AbortController();
  let addresses = ["192.168.1.11"];
  const found: (string | undefined)[] = [];
  const source = {
    interfaces: () => ({ eth0: addresses.map((address) => ({ address, family: "IPv4" as const, internal: false })) }),
    routes: () => "",
    uptimeSeconds: () => uptimeSeconds,
  };
  const asked = {
    identity: { address: "192.168.1.11" },
    isWaiting: false,
    changes: () => 0,
    onSeen: () => {},
    ...question,
  };
  void waitForNewAddress(source, clock, asked, stopping.signal).then((address) => found.push(address));
  const pass = async (seconds: number) => {
    for (let second = 0; second < seconds; second += 1) {
      for (let turns = 0; turns < 5; turns += 1) await new Promise((resolve) => setImmediate(resolve));
      clock.advance(1_000);
    }
  };
  const have = (...present: string[]) => {
    addresses = present;
  };
  return { found, pass, have, stopping };
}

describe("a board that watches its address", () => {
  it("goes on at a new one within seconds", async () => {
    const { found, pass, have } = watched();
    await pass(60);
    have("192.168.1.23");
    await pass(10);
    expect(found).toEqual(["192.168.1.23"]);
  });

  it("stays while its link is down, and when the former address comes back", async () => {
    const { found, pass, have, stopping } = watched();
    for (const addresses of [[], ["192.168.1.23"], ["192.168.1.11"], [], ["192.168.1.24"], ["192.168.1.11"]]) {
      have(...addresses);
      await pass(4);
    }
    expect(found).toEqual([]);
    stopping.abort();
    await pass(1);
    expect(found).toEqual([undefined]);
  });

  it("returns to its own address once that has lasted, and stores nothing while nothing changes", async () => {
    const stored: unknown[] = [];
    const { found, pass, have } = watched({
      known: [{ address: "192.168.1.5", link: "eth0" }],
      onKnown: async (known) => void stored.push(known),
    });
    for (let flap = 0; flap < 5; flap += 1) {
      have("192.168.1.11", "192.168.1.5");
      await pass(4);
      have("192.168.1.11");
      await pass(4);
    }
    expect(found).toEqual([]);
    have("192.168.1.11", "192.168.1.5");
    await pass(10);
    expect([found, stored.length]).toEqual([["192.168.1.5"], 1]);
  });

  it("is patient while the board boots, and the more so the oftener its address has changed", async () => {
    for (const { found, pass, have } of [watched({}, 20), watched({ changes: () => 3 })]) {
      have("192.168.1.23");
      await pass(25);
      expect(found).toEqual([]);
      await pass(25);
      expect(found).toEqual(["192.168.1.23"]);
    }
  });

  it("takes the former one as soon as it is there, where it waited for one", async () => {
    const { found, pass, have } = watched({ isWaiting: true }, 20);
    have();
    await pass(60);
    have("192.168.1.11");
    await pass(3);
    expect(found).toEqual(["192.168.1.11"]);
  });

  it("keeps a public address that leads to it, but no voter's, which must have it", async () => {
    const identity = { address: "203.0.113.5", voterId: undefined };
    const board = watched({ identity: { address: identity.address } });
    const voter = watched({ identity: { address: identity.address, voterId: "b1.00000001" as never } });
    await board.pass(60);
    await voter.pass(60);
    expect(board.found).toEqual([]);
    expect(voter.found).toEqual(["192.168.1.11"]);
  });
});
