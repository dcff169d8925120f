/** Endpoints travel one by one, and an entry goes only to the boards that can use it. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { endpointSliceResource } from "#api/kinds/discovery/endpoint-slice.ts";
import { assert } from "#lib/assert.ts";
import { type SliceObject, sliceKey } from "#protocol/board-link.ts";
import { FleetDigest } from "#protocol/fleet-digest.ts";
import { FleetWires, viewWith } from "#test/support/boards/fleet-wires.ts";
import { endpointSliceForBoards } from "./reductions.ts";

type State = "starting" | "ready" | "ending";
/** The number of a pod's address, and its state. */
type Place = readonly [number, State];

const key = "EndpointSlice default/web-1";
const allReady = (count: number) => Array.from({ length: count }, (_, at): Place => [at, "ready"]);

function slice(places: readonly Place[], port = 80): SliceObject {
  const endpoints = places.map(([at, state]) => ({
    addresses: [`10.42.${at}.2`],
    nodeName: `b${at}`,
    conditions: { ready: state === "ready", serving: state !== "starting", terminating: state === "ending" },
  }));
  const metadata = { namespace: "default", name: "web-1", labels: { "kubernetes.io/service-name": "web" } };
  const stored = { apiVersion: "discovery.k8s.io/v1", kind: "EndpointSlice", metadata, addressType: "IPv4", endpoints };
  const reduced = endpointSliceForBoards(endpointSliceResource.schema.parse({ ...stored, ports: [{ port }] }));
  assert(reduced !== undefined, "the slice belongs to a Service");
  return JSON.parse(JSON.stringify(reduced));
}

function peer(name: string, version = 1): SliceObject {
  const metadata = { namespace: "default", name, resourceVersion: `${version}` };
  return { apiVersion: "bramble.io/v1", kind: "PolicyPeer", metadata };
}

async function connectBoard(first: SliceObject, options = {}) {
  const wires = new FleetWires();
  const voter = wires.voter("e1");
  const board = wires.board("b1", options);
  voter.put(first);
  board.connect(voter);
  await wires.pass();
  wires.sent.length = 0;
  return { wires, voter, board };
}

it("a board loses an entry that it got by a comparison, and that ended before its change was sent", async () => {
  const wires = new FleetWires();
  const [voter, board] = [wires.voter("e1"), wires.board("b1")];
  const names = Array.from({ length: 500 }, (_, at) => `p${at}`);
  voter.put(...names.map((name) => peer(name)));
  wires.loses = (message) => {
    if (message.type === "ranges" && !("objects" in message)) voter.put(peer("brief"));
    return false;
  };
  board.connect(voter);
  await wires.pass(0);
  expect(board.held.has(sliceKey(peer("brief")))).toBe(true);
  voter.remove(sliceKey(peer("brief")));
  await wires.pass(3_000);
  expect(board.held.has(sliceKey(peer("brief")))).toBe(false);
});

describe("a large EndpointSlice", () => {
  const oneEnding = slice([...allReady(99), [99, "ending"]]);

  it("changes by the one endpoint that differs", async () => {
    const { wires, voter, board } = await connectBoard(slice(allReady(100)));
    voter.put(oneEnding);
    await wires.pass();
    const patches = [{ key, gone: [], endpoints: [{ addresses: ["10.42.99.2"], conditions: { terminating: true } }] }];
    expect(wires.sent).toMatchObject([{ upserts: [], patches }]);
    expect(board.objects.get(key)).toEqual(oneEnding);
  });

  it.each([
    ["an address", (text: string) => text.replace("10.42.99.2", "10.42.98.2")],
    ["the slice's name", (text: string) => text.replace("web-1", "web-2")],
    ["its JSON", (text: string) => text.slice(0, 40)],
  ])("is fetched again after a change with damage to %s", async (_, damage) => {
    const { wires, voter, board } = await connectBoard(slice(allReady(100)));
    wires.damages = (text) => (wires.sent.length === 1 ? damage(text) : text);
    voter.put(oneEnding);
    await wires.pass();
    expect(wires.sent.length).toBeGreaterThan(1);
    expect(board.objects.get(key)).toEqual(oneEnding);
  });

  it("loses an endpoint at once, and gains one among many with the next message", async () => {
    const { wires, voter, board } = await connectBoard(slice(allReady(20)));
    voter.put(slice(allReady(21)));
    await wires.pass(1_000);
    expect(wires.sent).toEqual([]);
    const next = slice([[0, "ending"], ...allReady(21).slice(1)]);
    voter.put(next);
    await wires.pass();
    expect(board.objects.get(key)).toEqual(next);
    voter.put(slice(allReady(21).slice(1)));
    await wires.pass(2_000);
    expect(board.objects.get(key)).toEqual(slice(allReady(21).slice(1)));
    expect(wires.sent).toHaveLength(2);
  });

  it("gains an endpoint at once if it has few that are ready", async () => {
    const { wires, voter, board } = await connectBoard(slice(allReady(5)));
    voter.put(slice(allReady(6)));
    await wires.pass();
    expect(board.objects.get(key)).toEqual(slice(allReady(6)));
  });

  it("costs two messages a second in a storm of changes, and none waits for more than half a second", async () => {
    const { wires, voter, board } = await connectBoard(slice(allReady(100)));
    for (let count = 99; count >= 0; count -= 1) {
      voter.put(slice(allReady(count)));
      await wires.pass(50);
      expect(board.objects.get(key)?.["endpoints"]).toSatisfy((held: unknown[]) => held.length <= count + 10);
    }
    expect(wires.sent.length).toBeLessThanOrEqual(10 + 2 * 5);
  });
});

describe("an entry with an audience", () => {
  it("goes to a board while it wants one of its topics, and for ten minutes more", async () => {
    const { wires, voter, board } = await connectBoard(slice([]));
    voter.putFor(["shop", "till"], peer("db"));
    await wires.pass();
    expect(wires.sent).toEqual([]);
    voter.setTopics("b1", ["till"]);
    await wires.pass();
    expect(wires.sent).toMatchObject([{ type: "change", upserts: [peer("db")] }]);
    voter.setTopics("b1", []);
    await wires.pass();
    await wires.pass(590_000);
    voter.putFor(["shop", "till"], peer("db", 2));
    await wires.pass();
    expect(board.held.get("PolicyPeer default/db")).toBe("2");
    await wires.pass(20_000);
    voter.putFor(["shop", "till"], peer("db", 3));
    await wires.pass();
    expect(Array.from(board.held.keys())).toEqual([key]);
    expect(wires.sent).toHaveLength(3);
  });

  it("costs other boards nothing, however often it changes", async () => {
    const { wires, voter } = await connectBoard(slice([]));
    for (let version = 0; version < 6_000; version += 1) {
      voter.putFor(["shop"], peer("db", version));
      if (version % 1_000 === 0) await wires.pass(1_000);
    }
    voter.put(slice(allReady(1)));
    await wires.pass(1_000);
    expect(wires.sent).toMatchObject([{ type: "change", upserts: [slice(allReady(1))] }]);
  });
});

describe("any run of changes", () => {
  const topics = fc.subarray(["a", "b"]);
  const place = fc.tuple(fc.nat(6), fc.constantFrom<State>("starting", "ready", "ending"));
  const change = fc.oneof(
    fc.record({ type: fc.constant("slice" as const), places: fc.array(place, { maxLength: 12 }), port: fc.nat(20) }),
    fc.record({ type: fc.constant("peer" as const), name: fc.nat(3), version: fc.nat(2), topics }),
    fc.record({ type: fc.constant("remove" as const), name: fc.nat(3) }),
    fc.record({ type: fc.constant("want" as const), topics }),
    fc.record({ type: fc.constant("pass" as const), durationMs: fc.constantFrom(20, 3_000, 700_000) }),
  );
  const accident = fc.record({ type: fc.constantFrom("lose", "keep", "disconnect", "connect" as const) });
  type Step =
    typeof change extends fc.Arbitrary<infer T>
      ? T | { readonly type: "lose" | "keep" | "disconnect" | "connect" }
      : never;

  /** Returns the messages that followed the first comparison. */
  async function playAndCompare(steps: readonly Step[]): Promise<readonly string[]> {
    const { wires, voter, board } = await connectBoard(slice(allReady(6)));
    for (const step of steps) {
      if (step.type === "slice") voter.put(slice(step.places, step.port === 0 ? 81 : 80));
      else if (step.type === "peer") voter.putFor(step.topics, peer(`p${step.name}`, step.version));
      else if (step.type === "remove") voter.remove(`PolicyPeer default/p${step.name}`);
      else if (step.type === "want") voter.setTopics("b1", step.topics);
      else if (step.type === "pass") await wires.pass(step.durationMs);
      else if (step.type === "connect") board.connect(voter);
      else if (step.type === "disconnect") board.disconnect();
      else wires.loses = () => step.type === "lose";
    }
    wires.loses = () => false;
    await wires.pass(3_000);
    await wires.pass(700_000);
    if (steps.some(({ type }) => type === "lose" || type === "disconnect")) board.connect(voter);
    voter.put(peer("last"));
    await wires.pass(3_000);
    const digest = new FleetDigest();
    for (const object of board.objects.values()) digest.toggleEntry(sliceKey(object), object.metadata.resourceVersion);
    expect(digest.whole).toBe(voter.stream.digestFor(viewWith(...(voter.topics.get("b1") ?? []))));
    return wires.sent.map(({ type }) => type);
  }

  it("reaches a connected board without any comparison", async () => {
    const property = fc.property(fc.array(change, { maxLength: 30, size: "max" }), async (steps) => {
      expect(new Set(await playAndCompare(steps))).toEqual(new Set(["change"]));
    });
    await fc.assert(property, { numRuns: 200 });
  });

  it("ends with the board's view on both sides, whatever is lost", async () => {
    const steps = fc.array(fc.oneof(change, change, accident), { maxLength: 30, size: "max" });
    await fc.assert(
      fc.property(steps, async (played) => void (await playAndCompare(played))),
      { numRuns: 200 },
    );
  });
});
