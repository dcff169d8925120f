import { createHash, randomBytes } from "node:crypto";
import { PassThrough, Readable } from "node:stream";
import { setImmediate as nextTurn } from "node:timers/promises";
import { describe, expect, it } from "vitest";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { encodeFrame } from "./connection-frame.ts";
import { gapMinutesMax, type LocalSocket, ResumableConnection, type Route } from "./resumable-connection.ts";

const sha = (...parts: Uint8Array[]) => createHash("sha256").update(Buffer.concat(parts)).digest("hex");

/** An end whose socket sends `input` and keeps what it receives. */
function openEnd(clock: VirtualClock, input: Uint8Array[] | Readable, changes: Partial<LocalSocket> = {}) {
  const received: Uint8Array[] = [];
  const socket: LocalSocket = {
    input: Readable.from(input, { highWaterMark: 1 }),
    write: async (bytes) => void received.push(bytes),
    finish: async () => {},
    close() {},
    ...changes,
  };
  return { received, connection: new ResumableConnection(socket, clock) };
}

/** Joins two ends by a line with an unlimited queue. The line divides each write in two, so a cut can tear a frame. */
function joinEnds(clock: VirtualClock, ends: readonly ResumableConnection[], bytesPerMs: number, delayMs: number) {
  const inputs = [new PassThrough(), new PassThrough()] as const;
  const line = {
    queueMsMax: 0,
    cut() {
      for (const input of inputs) input.end();
    },
  };
  const createRoute = (input: PassThrough, output: PassThrough): Route => {
    let freeAtMs = 0;
    const send = (size: number, arrive: () => void) => {
      const nowMs = clock.monotonicMs();
      freeAtMs = Math.max(freeAtMs, nowMs) + size / bytesPerMs;
      line.queueMsMax = Math.max(line.queueMsMax, freeAtMs - nowMs);
      clock.after(freeAtMs - nowMs + delayMs, () => output.writableEnded || arrive());
    };
    return {
      input,
      async write(bytes) {
        for (const part of [bytes.subarray(0, 3), bytes.subarray(3)]) send(part.length, () => output.write(part));
      },
      close: () => send(1, () => output.end()),
    };
  };
  void ends[0]?.useRoute(createRoute(inputs[0], inputs[1]));
  void ends[1]?.useRoute(createRoute(inputs[1], inputs[0]));
  return line;
}

async function runFor(clock: VirtualClock, totalMs: number, stepMs = 10): Promise<void> {
  for (let passedMs = 0; passedMs < totalMs; passedMs += stepMs) {
    await nextTurn();
    clock.advance(stepMs);
  }
  await nextTurn();
}

describe("a resumable connection", () => {
  it("delivers every byte once and in order, wherever its routes break", async () => {
    const clock = new VirtualClock();
    const up = randomBytes(300_000);
    const down = randomBytes(200_000);
    const client = openEnd(clock, [up]);
    const board = openEnd(clock, [down]);
    let cuts = 0;
    for (; !(client.connection.isOver && board.connection.isOver); cuts += 1) {
      const line = joinEnds(clock, [client.connection, board.connection], 300, 7);
      await runFor(clock, 1 + ((cuts * 37) % 120), 1);
      line.cut();
    }
    expect(cuts).toBeGreaterThan(20);
    expect(sha(...board.received)).toBe(sha(up));
    expect(sha(...client.received)).toBe(sha(down));
  });

  it.each([
    ["64 kbit/s", 8, 40],
    ["256 kbit/s", 32, 40],
    ["2 Mbit/s by satellite", 250, 300],
  ])("uses most of a line of %s, and keeps its queue short", async (_, bytesPerMs, delayMs) => {
    const clock = new VirtualClock();
    const client = openEnd(clock, []);
    const board = openEnd(clock, [new Uint8Array(20_000_000)]);
    const line = joinEnds(clock, [client.connection, board.connection], bytesPerMs, delayMs);
    await runFor(clock, 40_000);
    expect(line.queueMsMax).toBeLessThan(600);
    expect(Buffer.concat(client.received).length).toBeGreaterThan(0.5 * bytesPerMs * 40_000);
  });

  it("stops reading its socket while the other socket takes nothing", async () => {
    const clock = new VirtualClock();
    const input = Readable.from(Array.from({ length: 100 }, () => new Uint8Array(10_000)));
    const client = openEnd(clock, input);
    const board = openEnd(clock, [], { write: () => new Promise(() => {}) });
    joinEnds(clock, [client.connection, board.connection], 10_000, 1);
    await runFor(clock, 2_000);
    expect(input.readableEnded).toBe(false);
    expect(board.connection.isOver).toBe(false);
  });

  it("ends on both sides when both have finished, and leaves no timer", async () => {
    const clock = new VirtualClock();
    const ends = [openEnd(clock, [Uint8Array.of(1)]).connection, openEnd(clock, []).connection];
    joinEnds(clock, ends, 100, 5);
    await runFor(clock, 200);
    expect(await Promise.all(ends.map(({ ended }) => ended))).toEqual(["finished", "finished"]);
    expect(clock.pending).toBe(0);
  });

  it("expires when no new route comes", async () => {
    const clock = new VirtualClock();
    const ends = [openEnd(clock, new PassThrough()).connection, openEnd(clock, new PassThrough()).connection];
    const line = joinEnds(clock, ends, 100, 5);
    await runFor(clock, 2 * gapMinutesMax * 60_000, 10_000);
    line.cut();
    await runFor(clock, gapMinutesMax * 60_000 - 20_000, 10_000);
    expect(ends.map(({ isOver }) => isOver)).toEqual([false, false]);
    await runFor(clock, 30_000, 10_000);
    expect(await Promise.all(ends.map(({ ended }) => ended))).toEqual(["expired", "expired"]);
  });

  const hello = encodeFrame({ type: "hello", count: 0 });
  const large = encodeFrame({ type: "data", bytes: new Uint8Array(30_000) });
  it.each([
    ["an unknown frame", [Uint8Array.of(99, 0, 0, 0, 0)]],
    ["a frame of 4 GB", [Uint8Array.of(3, 255, 255, 255, 255)]],
    ["a confirmation of unsent frames", [hello, encodeFrame({ type: "confirm", count: 9 })]],
    ["more data than the window", [hello, ...Array.from({ length: 20 }, () => large)]],
  ])("ends at %s", async (_, frames) => {
    const { connection } = openEnd(new VirtualClock(), [], { write: () => new Promise(() => {}) });
    await connection.useRoute({ input: Readable.from(frames), write: async () => {}, close() {} });
    await nextTurn();
    expect(connection.isOver).toBe(true);
  });
});
