import { describe, expect, it } from "vitest";
import { seededRandom } from "#lib/random.ts";
import { noDrops } from "#protocol/telemetry/bridge-figures.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { MemoryDisk } from "#test/support/replication/memory-disk.ts";
import { ArrivalClock } from "../../board/arrival-clock.ts";
import type { ForwarderSettings } from "../../board/forwarder.ts";
import type { ArrivedMessage, StoredMessage } from "../../board/stored-group.ts";
import { MessageQueue } from "./message-queue.ts";

const mebibyte = 2 ** 20;
const hourMs = 3_600_000;

/** Reports a missing file as a file system does. */
class QueueDisk extends MemoryDisk {
  override async read(name: string): Promise<Uint8Array> {
    this.#requireFile(name);
    return super.read(name);
  }

  override async remove(name: string): Promise<void> {
    this.#requireFile(name);
    return super.remove(name);
  }

  #requireFile(name: string): void {
    if (!this.files.has(name)) throw Object.assign(new Error(`${name} is missing`), { code: "ENOENT" });
  }
}

/** A queue on one disk. Starting it again without closing it is a power cut. */
class Board {
  readonly disk = new QueueDisk();
  readonly #keep: ForwarderSettings["keep"];
  readonly #random = seededRandom(1);
  clock = new VirtualClock();
  /** The real time minus the board's clock; undefined while the board does not know the time. */
  clockErrorMs: number | undefined = 0;
  arrivals!: ArrivalClock;
  queue!: MessageQueue;
  diskError: unknown;

  static async start(keep: Partial<ForwarderSettings["keep"]> = {}): Promise<Board> {
    const board = new Board({ bytes: mebibyte, ageMs: 24 * hourMs, inMemory: false, ...keep });
    await board.restart();
    return board;
  }

  private constructor(keep: ForwarderSettings["keep"]) {
    this.#keep = keep;
  }

  get fileBytes(): number {
    return this.disk.files.values().reduce((sum, file) => sum + file.length, 0);
  }

  async restart(timeMs = this.clock.nowMs()): Promise<void> {
    const clock = new VirtualClock(timeMs);
    const certainMs = () => (this.clockErrorMs === undefined ? undefined : clock.nowMs() + this.clockErrorMs);
    this.clock = clock;
    this.arrivals = new ArrivalClock(clock, certainMs, this.#random);
    this.queue = await MessageQueue.open({
      disk: this.disk,
      keep: this.#keep,
      clock,
      arrivals: this.arrivals,
      onMessages: () => {},
      onDrop: () => {},
      onDiskError: (error) => {
        this.diskError = error;
      },
    });
  }

  makeMessage(text: string, more: Partial<ArrivedMessage> = {}): ArrivedMessage {
    const arrival = this.arrivals.stampArrival();
    return { topic: "a", prefix: "", payload: Buffer.from(text), qos: 1, retain: false, arrival, ...more };
  }

  /** Appends the texts in one group. Returns those that were acknowledged. */
  async publish(...texts: readonly string[]): Promise<string[]> {
    const results = Promise.allSettled(texts.map((text) => this.queue.append(this.makeMessage(text))));
    await this.pass(0);
    return (await results).flatMap(({ status }, index) => (status === "fulfilled" && texts[index]) || []);
  }

  async pass(durationMs: number): Promise<void> {
    this.clock.advance(durationMs);
    await new Promise(setImmediate);
  }

  /** Takes the whole backlog, as a destination does. */
  async drain(): Promise<StoredMessage[]> {
    const taken: StoredMessage[] = [];
    while (this.queue.length > 0) {
      const { from, messages } = await this.queue.read(this.queue.state.cursor);
      this.queue.release(from, "damaged");
      this.queue.release(from + messages.length, "delivered");
      taken.push(...messages);
    }
    return taken;
  }

  async drainTexts(): Promise<string[]> {
    return (await this.drain()).map(({ payload }) => String(payload));
  }
}

const makeTexts = (from: number, count: number) =>
  Array.from({ length: count }, (_, index) => String(from + index).padEnd(1_000));

async function publishMany(board: Board, count: number): Promise<string[]> {
  const acknowledged: string[] = [];
  for (let from = 0; from < count; from += 10) acknowledged.push(...(await board.publish(...makeTexts(from, 10))));
  return acknowledged;
}

it("keeps all of a message across a power cut", async () => {
  const board = await Board.start();
  const properties = {
    correlationData: Buffer.of(0, 255),
    contentType: "text/plain",
    userProperties: { a: ["1", "2"] },
  };
  const message = board.makeMessage("", { topic: "kühl/1", prefix: "hof/", qos: 0, retain: true, properties });
  const stored = board.queue.append(message);
  await board.pass(50);
  await stored;
  await board.restart();
  expect(await board.drain()).toEqual([{ ...message, position: 1, number: 1 }]);
});

it("writes messages that arrive together at once, and nothing while idle", async () => {
  const board = await Board.start();
  await board.pass(hourMs);
  expect(board.disk.files.size).toBe(0);
  await board.publish("1", "2", "3");
  await board.pass(hourMs);
  expect(board.disk.writes.map(({ bytes }) => bytes.length)).toEqual([512]);
  await board.drain();
  await board.pass(hourMs);
  await board.pass(hourMs);
  expect([board.disk.writes.length, board.clock.pending]).toEqual([2, 0]);
  await board.restart();
  expect(await board.drainTexts()).toEqual([]);
});

it("lets many busy clients share one write, and waits only briefly for those that have stopped", async () => {
  const board = await Board.start();
  await board.publish(...makeTexts(0, 10));
  const stored: Promise<void>[] = [];
  for (const text of makeTexts(10, 11)) {
    stored.push(board.queue.append(board.makeMessage(text)));
    await board.pass(0);
  }
  expect(board.disk.writes).toHaveLength(2);
  await board.pass(2);
  await Promise.all(stored);
  expect(board.disk.writes).toHaveLength(3);
});

it("loses no acknowledged message when a write is torn, and counts no damage", async () => {
  for (const lostSector of [0, 1, 2]) {
    const board = await Board.start();
    const before = await board.publish(...makeTexts(0, 2));
    board.disk.interruptNext = (file, { at, bytes }) => {
      const old = Buffer.from(file.subarray(at + lostSector * 512, at + (lostSector + 1) * 512));
      file.set(bytes, at);
      file.set(old, at + lostSector * 512);
    };
    expect(await board.publish(...makeTexts(2, 2))).toEqual([]);
    await board.restart();
    const after = await board.publish("after");
    expect(await board.drainTexts()).toEqual([...before, ...after]);
    expect(board.queue.state.dropped).toEqual(noDrops);
  }
});

describe("limits", () => {
  it("drops the oldest messages at the size limit, and their count survives a power cut", async () => {
    const board = await Board.start();
    const all = await publishMany(board, 2_000);
    expect(board.fileBytes).toBeLessThanOrEqual(mebibyte);
    expect(board.queue.measureBacklog().bytes).toBeGreaterThan(0.9 * mebibyte);
    await board.restart();
    expect(await board.drainTexts()).toEqual(all.slice(board.queue.state.dropped.size));
    await board.pass(hourMs);
    expect(board.disk.files.size).toBe(2);
  });

  it("refuses a message that would push out most others", async () => {
    const board = await Board.start();
    expect(await board.publish("small", "x".repeat(600_000), "y".repeat(200_000))).toHaveLength(2);
    expect((await board.drain()).map(({ payload }) => payload.length)).toEqual([5, 200_000]);
    expect(board.queue.state.dropped).toEqual({ ...noDrops, notStored: 1 });
  });

  it("drops messages at the age limit, also after a week without power", async () => {
    const board = await Board.start();
    await board.publish("old");
    await board.pass(20 * hourMs);
    await board.publish("young");
    await board.pass(5 * hourMs);
    expect([board.queue.length, board.queue.measureBacklog().oldestAgeMs]).toEqual([1, 5 * hourMs]);
    await board.restart(board.clock.nowMs() + 7 * 24 * hourMs);
    await board.pass(0);
    expect([board.queue.length, board.queue.state.dropped.age]).toEqual([0, 2]);
  });

  it("drops nothing when a clock from 1970 is set, and corrects the times of this run", async () => {
    const board = await Board.start();
    const realMs = board.clock.nowMs();
    board.clockErrorMs = undefined;
    await board.restart(0);
    await board.publish("earlier run");
    await board.restart(0);
    await board.publish("this run");
    board.clockErrorMs = realMs;
    await board.pass(hourMs);
    const [earlier, current] = (await board.drain()).map(({ arrival }) => board.arrivals.correctArrival(arrival));
    expect(earlier?.run).toBeGreaterThan(0);
    expect(current).toEqual({ timeMs: realMs, run: 0 });
  });
});

it("refuses messages on a full disk, keeps the acknowledged ones, and goes on in its own files", async () => {
  const board = await Board.start();
  board.disk.freeBytesLeft = 70_000;
  const acknowledged = await publishMany(board, 100);
  expect(acknowledged.length).toBeGreaterThan(50);
  expect(board.queue.state.dropped).toEqual({ ...noDrops, notStored: 100 - acknowledged.length });
  await board.queue.flush({ savesState: true });
  expect(board.diskError).toBeDefined();
  expect(await board.drainTexts()).toEqual(acknowledged);
  for (let from = 0; from < 200; from += 10) {
    await board.publish(...makeTexts(from, 10));
    expect(await board.drainTexts()).toEqual(makeTexts(from, 10));
  }
  expect(board.diskError).toBeUndefined();
});

describe("damage", () => {
  const damages: Record<string, (disk: QueueDisk, name: string, file: Buffer) => void> = {
    "a changed byte": (_, __, file) => file.writeUInt8(file.readUInt8(2_000) ^ 1, 2_000),
    "a zeroed first sector": (_, __, file) => file.fill(0, 0, 512),
    "a file that is cut short": (disk, name, file) => disk.files.set(name, file.subarray(0, 15_000)),
    "a file of garbage": (_, __, file) => file.fill("garbage"),
    "a missing file": (disk, name) => disk.files.delete(name),
  };

  it.each(Object.entries(damages))("%s costs only its messages, which are counted", async (_, damage) => {
    for (const index of [0, 2]) {
      const board = await Board.start();
      const all = await publishMany(board, 200);
      const [name = "", file = Buffer.alloc(0)] = [...board.disk.files][index] ?? [];
      damage(board.disk, name, file);
      await board.restart();
      const texts = await board.drainTexts();
      expect(texts).toEqual(all.filter((text) => texts.includes(text)));
      expect(texts.length).toBeGreaterThan(165);
      expect(board.queue.state.dropped).toEqual({ ...noDrops, damaged: 200 - texts.length });
      expect(board.queue.state.dropped.damaged).toBeGreaterThan(0);
    }
  });

  it("counts a damaged last write, and does not use its numbers again", async () => {
    const board = await Board.start();
    await board.publish("first");
    await board.publish(...makeTexts(0, 3));
    for (const file of board.disk.files.values()) file.writeUInt8(0xff, 2_000);
    await board.restart();
    await board.publish("next");
    expect((await board.drain()).map(({ number }) => number)).toEqual([1, 2, 4, 10_000_000_005]);
    expect(board.queue.state.dropped.damaged).toBe(1);
  });

  it("a changed byte of a record costs only that message, also among those of one write", async () => {
    const board = await Board.start();
    const texts = ["zero", "one", "two", "three", "four"];
    await board.publish("zero");
    await board.publish("one", "two", "three");
    await board.publish("four");
    const [file = Buffer.alloc(0)] = board.disk.files.values();
    const intact = Buffer.from(file);
    for (let at = file.indexOf("one") + 3; at < intact.indexOf("two") + 3; at += 1) {
      intact.copy(file);
      file.writeUInt8(file.readUInt8(at) ^ 0x41, at);
      await board.restart();
      expect(await board.drainTexts()).toEqual(texts.filter((text) => text !== "two"));
      expect(board.queue.state.dropped).toEqual({ ...noDrops, damaged: 1 });
    }
  });
});

describe("in memory", () => {
  async function startInMemory(): Promise<Board> {
    const board = await Board.start({ inMemory: true });
    board.queue.setReaderActive(true);
    await board.publish("first");
    await board.drain();
    await board.pass(hourMs);
    board.disk.writes.length = 0;
    return board;
  }

  it("writes nothing while the destination answers, and repeats no number after a power cut", async () => {
    const board = await startInMemory();
    for (const text of makeTexts(0, 50)) {
      await board.publish(text);
      expect(await board.drainTexts()).toEqual([text]);
      board.queue.setReaderActive(true);
      await board.pass(10_000);
    }
    expect(board.disk.writes).toEqual([]);
    await board.restart();
    await board.publish("next");
    expect((await board.drain())[0]?.number).toBeGreaterThan(51);
    expect(board.queue.mayHaveLostMemory).toBe(true);
  });

  it("writes its messages when the destination has been silent for two seconds", async () => {
    const board = await startInMemory();
    await board.publish("1", "2");
    expect(board.disk.writes).toEqual([]);
    await board.pass(2_000);
    await board.publish("3");
    await board.restart();
    expect(await board.drainTexts()).toEqual(["1", "2", "3"]);
  });

  it("writes its messages when it is closed", async () => {
    const board = await startInMemory();
    await board.publish("1");
    await board.queue.close();
    await board.restart();
    expect([await board.drainTexts(), board.queue.mayHaveLostMemory]).toEqual([["1"], false]);
  });
});
