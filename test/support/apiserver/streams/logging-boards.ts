/** Boards with one container each, whose logs behave as an engine's do, and which can lose their power. */

import { EventEmitter, once } from "node:events";
import { readLogPart } from "#agent/logs/read-log-part.ts";
import type { RuntimeLogOptions } from "#agent/ports/runtime.ts";
import { fleetDate } from "#lib/dates.ts";
import {
  type BoardStream,
  BoardStreamError,
  type BoardStreams,
  type StreamEnd,
  type StreamRequest,
} from "#protocol/board-stream.ts";

type LogRequest = Extract<StreamRequest, { readonly type: "log" }>;

interface Entry {
  readonly timeMs: number;
  readonly text: string;
}

export class LoggingBoards implements BoardStreams {
  /** The boards' clock, which a test moves. */
  nowMs = Date.parse("2026-05-01T08:00:00Z");
  openCount = 0;
  openCountMax = 0;
  /** The pods whose logs are being followed on an open stream. */
  readonly followed = new Set<string>();
  /** For each pod, the lines of each of its containers so far. */
  readonly #runs = new Map<string, Entry[][]>();
  /** For each board without power: resolves when the voter notices the silence. */
  readonly #unplugged = new Map<string, Promise<void>>();
  readonly #changes = new EventEmitter().setMaxListeners(0);

  /** All lines get the same time. */
  print(pod: string, ...lines: readonly string[]): void {
    const runs = this.#runs.get(pod) ?? [[]];
    this.#runs.set(pod, runs);
    this.nowMs += 1_000;
    for (const text of lines) runs.at(-1)?.push({ timeMs: this.nowMs, text });
    this.#changes.emit("change");
  }

  restart(pod: string): void {
    this.#runs.get(pod)?.push([]);
    this.#changes.emit("change");
  }

  unplug(board: string, noticed = Promise.resolve()): void {
    this.#unplugged.set(board, noticed);
    this.#changes.emit("change");
  }

  plugIn(board: string): void {
    this.#unplugged.delete(board);
  }

  async open(board: string, request: StreamRequest): Promise<BoardStream> {
    if (this.#unplugged.has(board)) {
      await this.#unplugged.get(board);
      throw new BoardStreamError("Unavailable", `board ${board} is not connected to the fleet: try again`);
    }
    const entries = request.type === "log" ? this.#runs.get(request.pod)?.at(request.previous ? -2 : -1) : undefined;
    if (request.type !== "log" || entries === undefined) throw new BoardStreamError("BadRequest", "no such container");
    this.openCount += 1;
    this.openCountMax = Math.max(this.openCountMax, this.openCount);
    if (request.follow) this.followed.add(request.pod);
    const ended = Promise.withResolvers<StreamEnd>();
    let isOpen = true;
    const end = (how: StreamEnd) => {
      if (!isOpen) return;
      isOpen = false;
      this.openCount -= 1;
      if (request.follow) this.followed.delete(request.pod);
      ended.resolve(how);
      this.#changes.emit("change");
    };
    const read = () => this.#serve(board, request, entries, { end, isOpen: () => isOpen });
    const close = () => end({ type: "closed" });
    return { read, close, ended: ended.promise, write: async () => {}, finish() {}, resize() {} };
  }

  /** Chooses the lines with a board's own code. */
  async *#serve(
    board: string,
    request: LogRequest,
    entries: readonly Entry[],
    stream: { end(how: StreamEnd): void; isOpen(): boolean },
  ) {
    const { pod, follow, timestamps, tailLines, sinceMs, sinceSeconds, fromLine } = request;
    const part = { follow, timestamps, tailLines, sinceMs, fromLine, sinceAgeMs: sinceSeconds && sinceSeconds * 1_000 };
    const clock = { now: () => fleetDate(this.nowMs), monotonicMs: () => 0, after: () => () => {} };
    const isOn = () => stream.isOpen() && !this.#unplugged.has(board);
    yield* readLogPart((options) => this.#read(pod, entries, options, isOn), part, clock);
    if (!this.#unplugged.has(board)) return stream.end({ type: "closed" });
    // The link breaks within a line.
    yield Buffer.from(`${stampOf(this.nowMs)}tor`);
    stream.end({ type: "failed", reason: "Unavailable", message: `board ${board} lost its connection` });
  }

  async *#read(pod: string, entries: readonly Entry[], options: RuntimeLogOptions, isOn: () => boolean) {
    const { tailLines = entries.length, sinceMs = 0, timestamps, follow } = options;
    for (let next = Math.max(0, entries.length - tailLines); isOn();) {
      const some = entries.slice(next, next + 500);
      next += some.length;
      const lines = some
        .filter(({ timeMs }) => timeMs >= sinceMs)
        .map(({ timeMs, text }) => `${timestamps ? stampOf(timeMs) : ""}${text}\n`);
      if (some.length > 0) yield Buffer.from(lines.join(""));
      else if (follow && this.#runs.get(pod)?.at(-1) === entries) await once(this.#changes, "change");
      else return;
    }
  }
}

function stampOf(timeMs: number): string {
  return new Date(timeMs).toISOString().replace("Z", "000000Z ");
}
