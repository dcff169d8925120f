import { expect, it } from "vitest";
import type { LogLine, LogSource } from "./log-source.ts";
import { SortedBatches } from "./sorted-batches.ts";

const timer = { nowMs: () => 0, pause: () => new Promise<void>(() => {}) };

function linesOf(board: string, ...times: readonly string[]): LogLine[] {
  const source: LogSource = { board, namespace: "", pod: "", uid: "", container: "", run: "", isRunning: true };
  return times.map((time) => ({ source, time, text: `${board}${time}` }));
}

it("sorts by time, and keeps the order of a log whose clock goes back", async () => {
  const texts: string[] = [];
  const write = (lines: readonly LogLine[]) => void texts.push(...lines.map(({ text }) => text));
  const batches = new SortedBatches({ timer, follow: false, lengthMax: 10_000, write });
  await batches.add(linesOf("a", "2", "5", "1"));
  await batches.add(linesOf("b", "1", "3", "6"));
  await batches.flush();
  expect(texts).toEqual(["b1", "a2", "b3", "a5", "a1", "b6"]);
});

it("makes a flooding log wait for a slow reader, and lets a quiet one in at once", async () => {
  const texts: string[] = [];
  const reader = Promise.withResolvers<void>();
  const write = async (lines: readonly LogLine[]) => {
    await reader.promise;
    texts.push(...lines.map(({ text }) => text));
  };
  const batches = new SortedBatches({ timer, follow: true, lengthMax: 1, write });
  let added = 0;
  const flood = async () => {
    for (; added < 1_000; added += 1) await batches.add(linesOf("a", "1"));
  };
  const all = Promise.all([flood(), batches.add(linesOf("b", "2"))]);
  await new Promise((resolve) => setImmediate(resolve));
  expect(added).toBe(0);
  reader.resolve();
  await all;
  expect(texts.indexOf("b2")).toBe(1);
});
