/** Single faults of a destination, with the values that must hold for each. */
import { crc32 } from "node:zlib";
import { describe, expect, it } from "vitest";
import type { ForwarderSettings } from "#capabilities/bridges/board/forwarder.ts";
import { noDrops } from "#protocol/telemetry/bridge-figures.ts";
import { repetitions } from "#test/support/repetitions.ts";
import { SimulatedBridge } from "./simulated-bridge.ts";
import type { Answer } from "./simulated-destination.ts";

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;
const forbidden = { puback: 0x87 };
const count = (length: number) => Array.from({ length }, (_, index) => String(index));

/** Stores a backlog during an outage, which ends with the next `pass`. */
async function storeBacklog(publish: (bridge: SimulatedBridge) => void, more: Partial<ForwarderSettings> = {}) {
  const bridge = new SimulatedBridge(1, more);
  bridge.destination.state = "down";
  await bridge.boot();
  publish(bridge);
  await bridge.pass(5_000);
  bridge.destination.state = "up";
  await bridge.cutPower();
  return bridge;
}

const storeReadings = (length: number, more: Partial<ForwarderSettings> = {}) =>
  storeBacklog((bridge) => {
    for (const text of count(length)) bridge.publish("soil", text, 10);
  }, more);

async function expectAllSent(bridge: SimulatedBridge, limitMs: number): Promise<void> {
  await bridge.passUntil("all is sent", limitMs, ({ backlogMessages }) => backlogMessages === 0);
  expect(new Set(bridge.destination.texts)).toEqual(new Set(bridge.acknowledged));
  expect(bridge.figures.dropped).toEqual(noDrops);
}

describe("the pace", () => {
  it("is that of the arrivals plus 100 a second, and the forecast holds", async () => {
    const seconds = repetitions({ usual: 3, long: 10 });
    const bridge = await storeReadings(300 * seconds);
    for (let tenth = 0; tenth < 10 * seconds; tenth += 1) {
      for (const text of count(20)) bridge.publish("soil", `${tenth}.${text}`);
      await bridge.pass(100);
      expect(bridge.figures.clearSeconds).toBeGreaterThan(seconds);
    }
    // The board's clock may be wrong by a tenth.
    expect(Math.abs(bridge.destination.arrived.length - 300 * seconds)).toBeLessThan(50 + 10 * seconds);
    const { clearSeconds = 0 } = bridge.figures;
    await bridge.pass(clearSeconds * 800);
    expect(bridge.figures.backlogMessages).toBeGreaterThan(0);
    await expectAllSent(bridge, clearSeconds * 400);
  });

  it("does not slow live messages", async () => {
    const bridge = await storeReadings(0);
    await bridge.pass(1_000);
    for (const text of count(500)) bridge.publish("soil", text);
    await bridge.pass(1_500);
    expect(bridge.destination.texts).toEqual(count(500));
  });

  it("is replaced by the bridge's own rate", async () => {
    await expectAllSent(await storeReadings(500, { bytesPerSecond: 1e6 }), 1_000);
  });
});

describe("a rate limit", () => {
  it.each([20, 30, 60])("of %i a minute that disconnects keeps the order, with few connections", async (limit) => {
    const length = repetitions({ usual: 300, long: 1_000 });
    const bridge = await storeReadings(length);
    bridge.destination.decide = bridge.destination.makeLimit(limit, minuteMs, { disconnect: 0x83 });
    await expectAllSent(bridge, ((1.5 * length) / limit) * minuteMs);
    expect(bridge.destination.texts).toEqual(count(length));
    expect(bridge.destination.connectionCount).toBeLessThan(100);
  });

  it("that refuses the excess keeps the order and the connection", async () => {
    const length = repetitions({ usual: 600, long: 3_000 });
    const bridge = await storeReadings(length, { bytesPerSecond: 1e6 });
    bridge.destination.decide = bridge.destination.makeLimit(100, 1_000, { puback: 0x97 });
    await expectAllSent(bridge, length * 20);
    expect(bridge.destination.arrived.map(({ text }) => text)).toEqual(count(length));
    expect(bridge.destination.connectionCount).toBe(1);
  });

  it("far away lets only the messages overtake that were on their way at its first refusal", async () => {
    const bridge = await storeReadings(1_000, { bytesPerSecond: 1e6 });
    bridge.destination.latencyMs = 25;
    bridge.destination.decide = bridge.destination.makeLimit(100, 1_000, { puback: 0x97 });
    await expectAllSent(bridge, 2 * minuteMs);
    const texts = bridge.destination.arrived.map(({ text }) => text);
    expect(texts.slice(-850)).toEqual(count(1_000).slice(-850));
    // Those are sent again behind it, so that the newest value is the last one.
    expect(texts.filter((text, index) => texts.lastIndexOf(text) === index)).toEqual(count(1_000));
  });

  it.each<Answer>(["close", { puback: 0x97 }])(
    "that allows nothing for a while keeps the order (%j)",
    async (answer) => {
      const bridge = await storeReadings(300);
      bridge.destination.decide = () => answer;
      await bridge.passUntil("a message is parked", 5 * minuteMs, ({ parked }) => parked !== undefined);
      await bridge.pass(5_000);
      bridge.destination.decide = () => "accept";
      await expectAllSent(bridge, 2 * minuteMs);
      expect(bridge.destination.texts).toEqual(count(300));
    },
  );
});

it("a link that breaks every 8 s costs no picture, and the readings pass them", async () => {
  const bridge = await storeBacklog(
    (each) => {
      for (const text of count(40)) {
        each.publish("soil", `reading ${text}`, 20);
        each.publish("camera", `picture ${text}`, 100_000);
      }
    },
    { keep: { bytes: 100 * 2 ** 20, ageMs: 24 * hourMs, inMemory: false } },
  );
  const { destination } = bridge;
  destination.bytesPerSecond = 10_000;
  destination.connectionMsMax = 8_000;
  destination.disconnect();
  await bridge.passUntil("the readings arrive", 4 * minuteMs, () => destination.texts.length === 40);
  expect(bridge.figures.parked?.reason).toMatch(/^the connection ends before .* "camera": check the link/);
  destination.bytesPerSecond = Number.POSITIVE_INFINITY;
  destination.connectionMsMax = Number.POSITIVE_INFINITY;
  await expectAllSent(bridge, 5 * minuteMs);
});

describe.each<Answer>([forbidden, "close"])("an access list that answers %j", (answer) => {
  async function storeForbidden(length: number): Promise<SimulatedBridge> {
    const bridge = await storeBacklog((each) => {
      for (const text of count(length)) each.publish(Number(text) % 50 === 49 ? "status" : "temp", text, 10);
    });
    bridge.destination.decide = ({ topic }) => (topic === "status" ? "accept" : answer);
    return bridge;
  }

  it("parks 98 % through all power cuts, and they leave in order at a change", async () => {
    const length = repetitions({ usual: 500, long: 10_000 });
    const allowed = length / 50;
    const messages = length - allowed;
    const bridge = await storeForbidden(length);
    await bridge.passUntil("the others arrive", 3 * minuteMs, ({ delivered }) => delivered === allowed);
    for (let cut = 0; cut < 3; cut += 1) {
      await bridge.cutPower();
      await bridge.pass(minuteMs);
      expect(bridge.figures).toMatchObject({ backlogMessages: messages, parked: { messages }, dropped: noDrops });
    }
    await bridge.passUntil("a pause", hourMs, ({ parked }) => (parked?.retrySeconds ?? 0) > 200);
    bridge.destination.decide = () => "accept";
    bridge.change({});
    await expectAllSent(bridge, 2 * minuteMs);
    expect(bridge.destination.texts.slice(allowed)).toEqual(count(length).filter((text) => Number(text) % 50 !== 49));
  });

  it("costs no write and little traffic for hours, and is noticed when it is corrected", async () => {
    const hours = repetitions({ usual: 4, long: 24 });
    const bridge = await storeForbidden(repetitions({ usual: 500, long: 2_000 }));
    const { destination, platters } = bridge;
    const readFiles = () =>
      [...platters.values()].flatMap((files) => [...files].map(([name, bytes]) => `${name} ${crc32(bytes)}`));
    await bridge.pass(hourMs);
    const files = readFiles();
    destination.publishCount = 0;
    await bridge.pass(hours * hourMs);
    expect(readFiles()).toEqual(files);
    expect(destination.publishCount).toBeLessThan(hours * (answer === "close" ? 25 : 250));
    destination.decide = () => "accept";
    bridge.publish("temp", "new", 10);
    await expectAllSent(bridge, 2 * minuteMs);
  });
});

it("a destination that disconnects at ten topics costs a few attempts for each, however long their backlog", async () => {
  const bridge = await storeBacklog((each) => {
    for (const text of count(500)) each.publish(`temp/${Number(text) % 10}`, text, 10);
    each.publish("status", "allowed");
  });
  const { destination } = bridge;
  destination.decide = ({ topic }) => (topic === "status" ? "accept" : "close");
  await bridge.passUntil("the allowed message arrives", 30 * minuteMs, () => destination.texts.length > 0);
  expect(bridge.figures.dropped).toEqual(noDrops);
});

describe("a parked message", () => {
  async function parkOld(more: Partial<ForwarderSettings> = {}): Promise<SimulatedBridge> {
    const bridge = await storeBacklog((each) => {
      each.publish("valve", "old valve", 0, { retain: true });
      each.publish("lamp", "old lamp", 0, { retain: true });
      each.publish("soil", "old soil", 0, { properties: { messageExpiryInterval: 60 } });
    }, more);
    bridge.destination.decide = ({ payload }) => (String(payload).startsWith("old") ? forbidden : "accept");
    await bridge.passUntil("they are parked", 1_000, ({ parked }) => parked?.messages === 3);
    return bridge;
  }

  it("keeps its number, and its retained flag unless a newer message has it", async () => {
    const bridge = await parkOld();
    bridge.publish("valve", "new valve", 0, { retain: true });
    await bridge.pass(20_000);
    bridge.destination.decide = () => "accept";
    await bridge.cutPower();
    await expectAllSent(bridge, 1_000);
    expect(bridge.destination.arrived.map(({ text, number, retain }) => [text, number, retain])).toEqual([
      ["new valve", "4", true],
      ["old valve", "1", false],
      ["old lamp", "2", true],
      ["old soil", "3", false],
    ]);
  });

  it("stays retained if a power cut repeats an older message after it", async () => {
    const bridge = await storeBacklog((each) => {
      for (const text of ["closed", "open"]) each.publish("valve", text, 0, { retain: true });
    });
    bridge.destination.decide = ({ payload }) => (String(payload) === "open" ? forbidden : "accept");
    await bridge.passUntil("it is parked", 1_000, ({ parked }) => parked?.messages === 1);
    bridge.destination.decide = () => "accept";
    await bridge.cutPower();
    await expectAllSent(bridge, 5_000);
    expect(bridge.destination.arrived.findLast(({ retain }) => retain)?.text).toBe("open");
  });

  it("is not mistaken for a new message after the backlog's files were lost", async () => {
    const bridge = await parkOld();
    bridge.platters.delete("backlog");
    await bridge.cutPower();
    bridge.publish("valve", "new valve", 0, { retain: true });
    await bridge.pass(5_000);
    bridge.destination.decide = () => "accept";
    await expectAllSent(bridge, minuteMs);
    expect(bridge.destination.arrived.findLast(({ topic, retain }) => retain && topic === "valve")?.text).toBe(
      "new valve",
    );
  });

  it("is dropped at its own expiry or at keep.age", async () => {
    const bridge = await parkOld({ keep: { bytes: 2 ** 20, ageMs: hourMs, inMemory: false } });
    await bridge.pass(10 * minuteMs);
    expect(bridge.figures).toMatchObject({ parked: { messages: 2 }, dropped: { ...noDrops, age: 1 } });
    await bridge.pass(hourMs);
    expect(bridge.figures).toMatchObject({ backlogMessages: 0, dropped: { ...noDrops, age: 3 } });
    expect(bridge.figures.lastError?.message).toMatch(/^parked messages are dropped/);
  });

  it("shares keep.size with the backlog, and is dropped before newer ones", async () => {
    const bridge = await parkOld({ keep: { bytes: 2 ** 20, ageMs: hourMs, inMemory: false } });
    for (const text of count(400)) {
      bridge.publish("soil", `old ${text}`, 5_000);
      await bridge.pass(100);
    }
    const files = [...bridge.platters.values()].flatMap((platter) => [...platter.values()]);
    expect(files.reduce((sum, file) => sum + file.length, 0)).toBeLessThan(1.1 * 2 ** 20);
    await bridge.pass(10_000);
    const { backlogMessages, dropped } = bridge.figures;
    expect(backlogMessages).toBeGreaterThan(160);
    expect(backlogMessages + dropped.size + dropped.age).toBe(403);
  });

  it.each([
    { freeBytes: 0, refused: 1 },
    { freeBytes: 2 ** 20, refused: 100 },
  ])("makes way for a backlog that frees a full disk (%j)", async ({ freeBytes, refused }) => {
    const bridge = await storeBacklog(
      (each) => {
        for (const text of count(refused)) each.publish("door", `refused ${text}`, 1_000);
        for (const text of count(150)) each.publish("soil", text, 1_000);
      },
      { keep: { bytes: 2 ** 20, ageMs: hourMs, inMemory: false } },
    );
    bridge.freeBytes = freeBytes;
    bridge.destination.decide = ({ topic }) => (topic === "door" ? forbidden : "accept");
    await bridge.passUntil("the others leave", minuteMs, ({ backlogMessages }) => backlogMessages === refused);
    await bridge.pass(10_000);
    expect(bridge.destination.texts).toEqual(count(150));
    expect(bridge.platters.get("backlog")?.size).toBe(2);
    await bridge.cutPower();
    expect(bridge.figures).toMatchObject({ parked: { messages: refused }, dropped: noDrops });
  });

  it("stays in a short backlog while the disk is full, and the error says so", async () => {
    const bridge = await storeReadings(3);
    bridge.freeBytes = 0;
    bridge.destination.decide = ({ payload }) => (String(payload).startsWith("0") ? forbidden : "accept");
    await bridge.pass(5 * minuteMs + 5_000);
    expect(bridge.figures.lastError).toMatchObject({
      message: expect.stringContaining("disk is full"),
      isCurrent: true,
    });
    expect(bridge.destination.arrived.map(({ text }) => text)).toEqual(["1", "2"]);
    bridge.freeBytes = Number.POSITIVE_INFINITY;
    await bridge.pass(minuteMs);
    expect(bridge.figures).toMatchObject({ backlogMessages: 1, lastError: { isCurrent: false }, dropped: noDrops });
  });
});

it.each(["down", "refusesLogin"] as const)("a destination that is %s costs nothing at any restart", async (state) => {
  const length = repetitions({ usual: 200, long: 1_000 });
  const bridge = await storeReadings(length);
  bridge.destination.state = state;
  bridge.destination.disconnect();
  for (let cut = 0; cut < 5; cut += 1) {
    await bridge.cutPower();
    await bridge.pass(minuteMs);
  }
  const cause = state === "down" ? "nothing listens there" : "it refuses the user or the password";
  expect(bridge.figures.lastError?.message).toContain(cause);
  bridge.destination.state = "up";
  await expectAllSent(bridge, minuteMs);
  expect(bridge.destination.texts).toEqual(count(length));
});

it("is online half a minute after an access list that has forbidden the state for hours is corrected", async () => {
  const bridge = await storeReadings(0, { stateTopic: "farm/pump/state" });
  const { destination } = bridge;
  destination.decide = () => forbidden;
  await bridge.pass(2 * hourMs);
  expect(bridge.figures.lastError?.message).toContain('refuses the state on "farm/pump/state"');
  expect(destination.publishCount).toBeLessThan(300);
  destination.decide = () => "accept";
  // The board's clock may be wrong by a tenth.
  await bridge.pass(35_000);
  expect(destination.texts).toEqual(["online"]);
  expect(bridge.figures.lastError?.isCurrent).toBe(false);
});

describe("a board that does not know the date", () => {
  async function publishUndated(): Promise<SimulatedBridge> {
    const bridge = new SimulatedBridge(1);
    bridge.knowsDate = false;
    await bridge.boot();
    bridge.publish("soil", "0", 10);
    await bridge.pass(30_000);
    expect(bridge.destination.arrived).toEqual([]);
    return bridge;
  }

  it("holds a reading until it does", async () => {
    const bridge = await publishUndated();
    bridge.knowsDate = true;
    await bridge.pass(3_000);
    expect(bridge.destination.arrived).toHaveLength(1);
  });

  it("sends it after a minute anyway", async () => {
    const bridge = await publishUndated();
    await bridge.pass(45_000);
    expect(bridge.destination.arrived).toHaveLength(1);
  });
});
