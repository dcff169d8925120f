import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { SliceObject } from "#protocol/board-link.ts";
import { FleetDigest } from "#protocol/fleet-digest.ts";
import { fleetMessageBytesMax } from "#protocol/fleet-part.ts";
import { FleetWires, type WiredBoard, type WiredVoter, wholeView } from "#test/support/boards/fleet-wires.ts";

const entry = (kind: string, name: string, version: number, size = 0): SliceObject => ({
  apiVersion: "v1",
  kind,
  metadata: { name, namespace: "default", resourceVersion: `${version}` },
  spec: { padding: "x".repeat(size) },
});
const service = (name: string, version = 1, size = 0) => entry("Service", name, version, size);
const many = (count: number, size = 0) => Array.from({ length: count }, (_, at) => service(`s${at}`, 1, size));

function expectInStep(board: WiredBoard, { stream }: WiredVoter): void {
  const digest = new FleetDigest();
  for (const [key, version] of board.held) digest.toggleEntry(key, version);
  expect(digest.whole).toBe(stream.digestFor(wholeView));
}

describe("the fleet part between voters and boards", () => {
  it("comes whole, then change by change, in the same bytes for all", async () => {
    const wires = new FleetWires();
    const voter = wires.voter("e1");
    voter.put(service("a"), service("b"));
    const boards = ["b1", "b2"].map((name) => wires.board(name));
    for (const board of boards) board.connect(voter);
    await wires.pass();
    voter.put(service("a", 2));
    voter.remove("Service default/b");
    await wires.pass();
    for (const board of boards) expect(Object.fromEntries(board.held)).toEqual({ "Service default/a": "2" });
    expect(wires.sent.map(({ type }) => type)).toEqual(["arcs", "arcs", "ranges", "ranges", "change", "change"]);
    expect(wires.sent.at(-1)).toEqual(wires.sent.at(-2));
  });

  it("tells a board that returns what it missed, and nothing where it missed nothing", async () => {
    const wires = new FleetWires();
    const voter = wires.voter("e1");
    const board = wires.board("b1");
    voter.put(...many(50));
    board.connect(voter);
    await wires.pass();
    wires.sent.length = 0;
    board.connect(voter);
    await wires.pass();
    board.disconnect();
    voter.put(service("s7", 2));
    board.connect(voter);
    await wires.pass();
    expect(wires.sent).toMatchObject([{ type: "current" }, { type: "change", upserts: [service("s7", 2)] }]);
    expectInStep(board, voter);
  });

  it("compares with another voter, be it the same one in a new life, and sends what differs alone", async () => {
    const wires = new FleetWires();
    const first = wires.voter("e1");
    const second = wires.voter("e2");
    const third = wires.voter("e3");
    for (const voter of [first, second, third]) voter.put(...many(1000));
    const board = wires.board("b1");
    board.connect(first);
    await wires.pass();
    wires.sent.length = 0;
    board.connect(second);
    await wires.pass();
    expect(wires.sent.map(({ type }) => type)).toEqual(["current"]);
    third.remove("Service default/s1");
    third.put(service("s2", 2));
    board.connect(third);
    await wires.pass();
    const [, arcs, ranges, ...rest] = wires.sent;
    expect(arcs?.type).toBe("arcs");
    expect(ranges?.type === "ranges" && ranges.objects.length).toBeLessThan(100);
    expect(rest).toEqual([]);
    expectInStep(board, third);
  });

  it("takes nothing away while the new voter is behind", async () => {
    const wires = new FleetWires();
    const first = wires.voter("e1");
    const second = wires.voter("e2");
    first.put(...many(3));
    const board = wires.board("b1");
    board.connect(first);
    await wires.pass();
    const { promise, resolve } = Promise.withResolvers<void>();
    second.caughtUp = promise;
    wires.sent.length = 0;
    board.connect(second);
    second.put(service("s0"));
    await wires.pass();
    expect(wires.sent).toEqual([]);
    expectInStep(board, first);
    second.put(service("s1"), service("s2"));
    resolve();
    await wires.pass();
    expect(wires.sent.map(({ type }) => type)).toEqual(["current"]);
  });

  it("asks when a change was lost, and once alone", async () => {
    const wires = new FleetWires();
    const voter = wires.voter("e1");
    const board = wires.board("b1");
    voter.put(...many(3));
    board.connect(voter);
    await wires.pass();
    wires.loses = () => true;
    voter.put(service("s0", 2));
    await wires.pass();
    wires.loses = () => false;
    wires.sent.length = 0;
    voter.put(service("s1", 2));
    await wires.pass();
    expect(wires.sent.map(({ type }) => type)).toEqual(["change", "change"]);
    expectInStep(board, voter);
  });

  it("sends no message that brokers would refuse, however much there is and however it came", async () => {
    const wires = new FleetWires();
    const voter = wires.voter("e1");
    const early = wires.board("b1");
    const late = wires.board("b2");
    early.connect(voter);
    await wires.pass();
    voter.put(...many(3000, 500));
    await wires.pass();
    late.connect(voter);
    await wires.pass();
    for (const board of [early, late]) expectInStep(board, voter);
    expect(wires.sizes.length).toBeGreaterThan(12);
    expect(Math.max(...wires.sizes)).toBeLessThan(fleetMessageBytesMax + 1000);
  });

  it("writes Services to the disk, and endpoints with the next of them", async () => {
    const wires = new FleetWires();
    const voter = wires.voter("e1");
    const board = wires.board("b1");
    voter.put(service("web"), entry("EndpointSlice", "web-1", 1));
    board.connect(voter);
    await wires.pass();
    const { writes } = board.store;
    for (let version = 2; version < 10; version += 1) {
      voter.put(entry("EndpointSlice", "web-1", version));
      await wires.pass();
    }
    expect(board.store.writes).toBe(writes);
    expect(board.held.get("EndpointSlice default/web-1")).toBe("9");
    voter.put(service("web", 2));
    await wires.pass();
    expect(board.store.writes).toBe(writes + 1);

    const restarted = wires.board("b1", { store: board.store });
    await restarted.load();
    expect(Object.fromEntries(restarted.held)).toEqual({
      "Service default/web": "2",
      "EndpointSlice default/web-1": "9",
    });
    wires.sent.length = 0;
    restarted.connect(voter);
    await wires.pass();
    expect(wires.sent.map(({ type }) => type)).toEqual(["current"]);
  });

  it("gathers for a minute what does not concern the pods of a metered board", async () => {
    const wires = new FleetWires();
    const voter = wires.voter("e1");
    const board = wires.board("b1", { isMetered: true });
    board.connect(voter);
    await wires.pass();
    wires.sent.length = 0;
    const elsewhere = (version: number): SliceObject => {
      const { metadata, ...rest } = service("far", version);
      return { ...rest, metadata: { ...metadata, namespace: "elsewhere" } };
    };
    for (let version = 1; version < 20; version += 1) {
      voter.put(elsewhere(version));
      await wires.pass(2_000);
    }
    expect(wires.sent).toEqual([]);
    await wires.pass(30_000);
    expect(wires.sent).toMatchObject([{ type: "change", upserts: [elsewhere(19)] }]);
    voter.put(service("near"));
    await wires.pass();
    expect(wires.sent).toHaveLength(2);
    voter.put(elsewhere(20));
    await wires.pass();
    expect(wires.sent).toHaveLength(2);
    voter.namespaces.add("elsewhere");
    voter.sender.podsChanged("b1");
    await wires.pass();
    expect(wires.sent).toHaveLength(3);
    await wires.pass(60_000);
    expect(wires.sent).toHaveLength(3);
  });

  it("ends with the same entries on both sides, whatever changes, is lost, restarts and moves", async () => {
    const step = fc.oneof(
      fc.record({ type: fc.constant("put" as const), name: fc.nat(20), version: fc.nat(1000) }),
      fc.record({ type: fc.constant("remove" as const), name: fc.nat(20) }),
      fc.record({ type: fc.constantFrom("pass", "lose", "keep", "disconnect", "restart" as const) }),
      fc.record({ type: fc.constant("connect" as const), voter: fc.nat(1) }),
    );
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 40 }), async (steps) => {
        const wires = new FleetWires();
        const voters = [wires.voter("e1"), wires.voter("e2")];
        let board = wires.board("b1");
        for (const next of steps) {
          if (next.type === "put")
            for (const voter of voters) voter.put(service(`s${next.name}`, next.version, 30_000));
          else if (next.type === "remove") for (const voter of voters) voter.remove(`Service default/s${next.name}`);
          else if (next.type === "connect") board.connect(voters[next.voter] ?? wires.voter("e3"));
          else if (next.type === "pass") await wires.pass();
          else if (next.type === "disconnect") board.disconnect();
          else if (next.type === "restart") {
            board.disconnect();
            board = wires.board("b1", { store: board.store });
            await board.load();
          } else wires.loses = () => next.type === "lose";
        }
        wires.loses = () => false;
        const [voter] = voters;
        if (voter === undefined) throw new Error("no voter");
        board.connect(voter);
        await wires.pass();
        expectInStep(board, voter);
        wires.sent.length = 0;
        board.connect(voter);
        await wires.pass();
        expect(wires.sent.map(({ type }) => type)).toEqual(["current"]);
      }),
      { numRuns: 200 },
    );
  });
});
