/**
 * Notices that a follower of a log has missed a file. An engine that rotates a log twice while its follower waits goes on
 * with the newest file, and says nothing. So this notes the time of one line in each file, which the follower must meet.
 */
import { stat } from "node:fs/promises";
import { setTimeout as pause } from "node:timers/promises";
import { readLogFiles } from "#agent/logs/log-file.ts";

const pollMs = 200;
const marksMax = 1_000;
/** The lines of the standard output and the standard error are not exactly in the order of their times. */
const disorderMs = 20;
const everyLine = { timestamps: true, tailLines: undefined, sinceMs: undefined };

export class RotationWatch implements Disposable {
  /** The times of the lines that the follower has yet to meet, the oldest first. */
  readonly #marksMs: number[] = [];
  #lastTime = "";
  #isStopped = false;

  /** Watches the file until it is disposed of. A file that cannot be read shows no gaps. */
  constructor(path: string) {
    void this.#watch(path);
  }

  /** Call this with the time of each line. Returns whether lines are missing before it. */
  isAfterGap(time: string): boolean {
    const before = this.#lastTime;
    this.#lastTime = time;
    if (this.#marksMs.length === 0) return false;
    const timeMs = Date.parse(time);
    const passed = this.#marksMs.splice(0, this.#marksMs.findLastIndex((markMs) => markMs <= timeMs) + 1);
    return passed.some((markMs) => Date.parse(before) < markMs && markMs + disorderMs < timeMs);
  }

  [Symbol.dispose](): void {
    this.#isStopped = true;
  }

  async #watch(path: string): Promise<void> {
    for (let known = ""; !this.#isStopped; await pause(pollMs, undefined, { ref: false })) {
      const file = await stat(path).catch(() => undefined);
      const identity = `${file?.ino} ${file?.birthtimeMs}`;
      if (file === undefined || identity === known || this.#marksMs.length >= marksMax) continue;
      const markMs = await readMark(path).catch(() => undefined);
      if (markMs === undefined) continue;
      this.#marksMs.push(markMs);
      known = identity;
    }
  }
}

/** Reads the time of the second line, because the first may have begun in the file before. */
async function readMark(path: string): Promise<number | undefined> {
  let count = 0;
  for await (const chunk of readLogFiles([path], everyLine)) {
    const lines = Buffer.from(chunk).toString("latin1").split("\n").slice(0, -1);
    const second = lines[1 - count];
    if (second !== undefined) return Date.parse(second.slice(0, second.indexOf(" ")));
    count += lines.length;
  }
  return undefined;
}
