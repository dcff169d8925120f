import * as fc from "fast-check";
import { generate, type IConnectPacket, type Packet, parser } from "mqtt-packet";
import { describe, expect, it } from "vitest";
import { eventually } from "#test/support/lib/eventually.ts";
import type { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { connectInMemory } from "#test/support/platform/mqtt/memory-reader.ts";
import { readerLimits, type TelemetryReader } from "./telemetry-reader.ts";

const filtersMax = readerLimits.maxSubscriptions;

type Version = 4 | 5;

/** A client that says exactly what a test wants, joined to the broker's end in memory. */
class RawClient {
  readonly clock: VirtualClock;
  readonly retained = new Map<string, string>();
  readonly heard: Packet[] = [];
  readonly reader: TelemetryReader;
  hasEnded = false;
  chunkCount = 0;
  readonly #version: Version;
  readonly #end;

  constructor(version: Version = 5, connectTimeoutMs?: number) {
    const { reader, clientEnd: theirs, clock } = connectInMemory(this.retained, connectTimeoutMs);
    this.#version = version;
    this.reader = reader;
    this.clock = clock;
    this.#end = theirs;
    const parsing = parser({ protocolVersion: version });
    parsing.on("packet", (packet) => this.heard.push(packet));
    theirs.on("data", (chunk: Buffer) => {
      this.chunkCount += 1;
      parsing.parse(chunk);
    });
    theirs.on("end", () => {
      this.hasEnded = true;
      theirs.end();
    });
  }

  say(packet: Packet): void {
    this.sayBytes(generate(packet, { protocolVersion: this.#version }));
  }

  sayBytes(bytes: Uint8Array): void {
    this.#end.write(bytes);
  }

  /** The next packet that it is told. */
  async next(): Promise<Packet> {
    return eventually("an answer", () => this.heard.shift());
  }

  async ask(packet: Packet): Promise<Packet> {
    this.say(packet);
    return this.next();
  }

  connect(rest: Partial<IConnectPacket> = {}): Promise<Packet> {
    const connect = { clientId: "c", clean: true, keepalive: 0, username: "u", password: Buffer.from("good") };
    return this.ask({ cmd: "connect", protocolVersion: this.#version, ...connect, ...rest });
  }

  subscribe(subscriptions: readonly object[], subscriptionIdentifier?: number): Promise<Packet> {
    const properties = subscriptionIdentifier === undefined ? {} : { subscriptionIdentifier };
    const full = subscriptions.map((each) => ({
      topic: "a/#",
      qos: 0 as const,
      rh: 0,
      rap: false,
      nl: false,
      ...each,
    }));
    return this.ask({ cmd: "subscribe", messageId: 7, subscriptions: full, properties });
  }
}

const will = { topic: "a", payload: "gone", qos: 0, retain: false } as const;

describe("CONNECT of MQTT 5", () => {
  it("is answered with what there is: no shared subscriptions, and packets of 16 KiB", async () => {
    expect(await new RawClient().connect()).toMatchObject({
      cmd: "connack",
      reasonCode: 0,
      sessionPresent: false,
      properties: { sharedSubscriptionAvailable: false, maximumPacketSize: 16_384 },
    });
  });

  it("is given a client id where it has none", async () => {
    const { properties } = (await new RawClient().connect({ clientId: "" })) as { properties?: object };
    expect(properties).toMatchObject({ assignedClientIdentifier: expect.stringMatching(/./) });
  });

  it("without a credential is refused as not authorized", async () => {
    const packet = { cmd: "connect", protocolVersion: 5, clientId: "c", clean: true } as const;
    expect(await new RawClient().ask(packet)).toMatchObject({ reasonCode: 0x87 });
  });

  it("that asks for a session is let in, and told that it ends with the connection", async () => {
    const properties = { sessionExpiryInterval: 3_600 };
    expect(await new RawClient().connect({ clean: false, properties })).toMatchObject({
      reasonCode: 0,
      sessionPresent: false,
      properties: { sessionExpiryInterval: 0 },
    });
  });

  it.each<[string, number, Partial<IConnectPacket>]>([
    ["a last will", 0x87, { will }],
    ["a token that is not valid", 0x86, { password: Buffer.from("guessed") }],
    ["a token that nobody can judge", 0x88, { password: Buffer.from("unjudged") }],
    ["a client id with a wildcard", 0x85, { clientId: "a/#" }],
    ["another way to authenticate", 0x8c, { properties: { authenticationMethod: "SCRAM-SHA-256" } }],
  ])("with %s is refused with %i, and told why", async (_, reasonCode, rest) => {
    const client = new RawClient();
    const answer = await client.connect(rest);
    expect(answer).toMatchObject({ cmd: "connack", reasonCode, properties: { reasonString: expect.any(String) } });
    await eventually("the end", () => client.hasEnded);
    expect(client.reader.line.isAccepted).toBe(false);
  });

  it("with a receive maximum of 0 is refused", async () => {
    expect(await new RawClient().connect({ properties: { receiveMaximum: 0 } })).toMatchObject({ reasonCode: 0x82 });
  });
});

describe("SUBSCRIBE", () => {
  const filters = ["a/+", "secret/a", "a#", "$share/group/a/+"].map((topic) => ({ topic }));

  it("is answered filter by filter in MQTT 5", async () => {
    const client = new RawClient();
    await client.connect();
    expect(await client.subscribe(filters)).toMatchObject({ cmd: "suback", granted: [0, 0x87, 0x87, 0x9e] });
  });

  it("is answered with 128 for every refusal in MQTT 3.1.1", async () => {
    const client = new RawClient(4);
    expect(await client.connect()).toMatchObject({ cmd: "connack", returnCode: 0 });
    expect(await client.subscribe(filters)).toMatchObject({ granted: [0, 128, 128, 128] });
  });

  it("is granted no more filters than one reader may have", async () => {
    const client = new RawClient();
    await client.connect();
    const many = Array.from({ length: filtersMax + 1 }, (_, index) => ({ topic: `a/${index}` }));
    const { granted } = (await client.subscribe(many)) as { granted: number[] };
    expect([granted[filtersMax - 1], granted[filtersMax]]).toEqual([0, 0x97]);
  });

  it("brings what is retained as its retain handling wants it", async () => {
    const client = new RawClient();
    client.retained.set("a/b", "state");
    await client.connect();
    // 2: never. 1: of a new subscription only, which this is not. 0: always.
    for (const rh of [2, 1, 0]) await client.subscribe([{ rh }]);
    expect(await client.next()).toMatchObject({ cmd: "publish", topic: "a/b", retain: true });
    await client.subscribe([{ topic: "a/+", rh: 1 }]);
    expect(await client.next()).toMatchObject({ cmd: "publish", topic: "a/b", retain: true });
    expect(client.heard).toEqual([]);
  });

  it("brings changes marked as retained where they are wanted as published, and with the identifiers given", async () => {
    const client = new RawClient();
    await client.connect();
    await client.subscribe([{}], 5);
    client.retained.set("a/b", "state");
    client.reader.markChanged("a/b");
    expect(await client.next()).toMatchObject({ retain: false, properties: { subscriptionIdentifier: 5 } });
    await client.subscribe([{ topic: "a/b", rap: true, rh: 2 }], 6);
    client.retained.delete("a/b");
    client.reader.markChanged("a/b");
    expect(await client.next()).toMatchObject({ retain: true, properties: { subscriptionIdentifier: [5, 6] } });
  });

  it("is undone by UNSUBSCRIBE, which says what there was", async () => {
    const client = new RawClient();
    await client.connect();
    await client.subscribe([{}]);
    const answer = await client.ask({ cmd: "unsubscribe", messageId: 8, unsubscriptions: ["a/#", "b"] });
    expect(answer).toMatchObject({ cmd: "unsuback", granted: [0, 0x11] });
    expect(client.reader.subscribesTo(["a"])).toBe(false);
  });
});

describe("a connection", () => {
  it("leaves out messages that are longer than its client takes", async () => {
    const client = new RawClient();
    await client.connect({ properties: { maximumPacketSize: 100 } });
    await client.subscribe([{}]);
    client.reader.addNews("a", "x".repeat(100));
    client.reader.addNews("a", "short");
    expect(await client.next()).toMatchObject({ payload: Buffer.from("short") });
  });

  it("is told one message at a time, and of what changes meanwhile the latest state", async () => {
    const client = new RawClient();
    await client.connect();
    await client.subscribe([{}]);
    for (const state of ["first", "second", "third"]) {
      client.retained.set("a", state);
      client.reader.markChanged("a");
    }
    const told = [await client.next(), await client.next()];
    expect(told).toMatchObject([{ payload: Buffer.from("first") }, { payload: Buffer.from("third") }]);
  });

  it.each<[string, number, Packet]>([
    ["publishes", 0x87, { cmd: "publish", topic: "a", payload: "", qos: 0, dup: false, retain: false }],
    [
      "subscribes to no valid filter",
      0x82,
      { cmd: "subscribe", messageId: 1, subscriptions: [{ topic: "#/a", qos: 0 }] },
    ],
    ["sends too long a packet", 0x95, { cmd: "unsubscribe", messageId: 1, unsubscriptions: ["x".repeat(20_000)] }],
  ])("whose client %s ends with DISCONNECT %i", async (_, reasonCode, packet) => {
    const client = new RawClient();
    await client.connect();
    client.say(packet);
    expect(await client.next()).toMatchObject({
      cmd: "disconnect",
      reasonCode,
      properties: { reasonString: expect.any(String) },
    });
    await eventually("the end", () => client.hasEnded);
  });

  it.each<[string, Packet]>([
    ["authenticates again", { cmd: "auth", reasonCode: 0x19, properties: {} }],
    ["connects again", { cmd: "connect", protocolVersion: 5, clientId: "c", clean: true }],
  ])("whose client %s ends", async (_, packet) => {
    const client = new RawClient();
    await client.connect();
    client.say(packet);
    await eventually("the end", () => client.hasEnded);
  });

  it("sends each packet in a write of its own, also to a client that asks many things at once", async () => {
    const client = new RawClient();
    for (const name of "abc") client.retained.set(`a/${name}`, "state");
    const subscribe: Packet = { cmd: "subscribe", messageId: 1, subscriptions: [{ topic: "a/#", qos: 0 }] };
    const hello = { clientId: "c", username: "u", password: Buffer.from("good") };
    const packets: Packet[] = [{ cmd: "connect", protocolVersion: 5, ...hello }, subscribe];
    const pings = Array<Packet>(100).fill({ cmd: "pingreq" });
    client.sayBytes(Buffer.concat([...packets, ...pings].map((each) => generate(each, { protocolVersion: 5 }))));
    await eventually("all answers", () => client.heard.length === 105);
    expect([client.chunkCount, ...client.heard.slice(0, 2).map(({ cmd }) => cmd)]).toEqual([105, "connack", "suback"]);
  });

  it("ends with DISCONNECT when nothing is heard for one and a half keep-alives", async () => {
    const client = new RawClient();
    await client.connect({ keepalive: 2 });
    const pingedMs = performance.now();
    expect(await client.ask({ cmd: "pingreq" })).toMatchObject({ cmd: "pingresp" });
    expect(await client.next()).toMatchObject({ cmd: "disconnect", reasonCode: 0x8d });
    expect(performance.now() - pingedMs).toBeGreaterThan(2_500);
  });

  it("of MQTT 3.1.1 ends without a packet, which that version has no place for", async () => {
    const client = new RawClient(4);
    await client.connect();
    client.say({ cmd: "publish", topic: "a", payload: "", qos: 0, dup: false, retain: false });
    await eventually("the end", () => client.hasEnded);
    expect(client.heard).toEqual([]);
  });

  it("survives bytes that are no MQTT, or ends", async () => {
    const kinds = fc.constantFrom(0x10, 0x30, 0x82, 0xa2, 0xc0, 0xe0, 0xf0);
    // A fixed header whose length is right, and anything behind it.
    const packets = fc
      .tuple(kinds, fc.uint8Array({ maxLength: 60 }))
      .map(([kind, body]) => Uint8Array.of(kind, body.length, ...body));
    const said = fc.array(packets, { minLength: 1, maxLength: 4 });
    await fc.assert(
      fc.property(said, fc.boolean(), async (parts, isConnected) => {
        const client = new RawClient();
        if (isConnected) await client.connect();
        for (const part of parts) client.sayBytes(part);
        await new Promise((resolve) => setImmediate(resolve));
        client.retained.set("a", "state");
        client.reader.markChanged("a");
        client.clock.advance(5_000);
        await eventually("an end, or an answer", async () => {
          if (client.reader.line.destroyed) return true;
          client.say({ cmd: "pingreq" });
          return client.heard.some(({ cmd }) => cmd === "pingresp");
        });
      }),
      { numRuns: 100 },
    );
  });

  it("without CONNECT ends after a while, and leaves no timer", async () => {
    const client = new RawClient(5, 50);
    await eventually("the end", () => client.reader.line.destroyed);
    await eventually("no timer", () => client.clock.pending === 0);
  });
});
