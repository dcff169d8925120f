import { expect, it, onTestFinished } from "vitest";
import { systemClock } from "#platform/host/system-clock.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import type { RunningBridge } from "../../board/running-bridge.ts";
import { formatWatchLine, type WatchLine } from "../../contract/watched-message.ts";
import { serveWatch } from "./serve-watch.ts";

function startWatch(topic: string) {
  const taps = new Set<Parameters<RunningBridge["tap"]>[0]>();
  const tap: RunningBridge["tap"] = (listener) => {
    taps.add(listener);
    return () => void taps.delete(listener);
  };
  const running = [{ order: { metadata: { uid: "u" } }, tap } as RunningBridge];
  const lines: WatchLine[] = [];
  const reader = Promise.withResolvers<void>();
  const write = (_: number, bytes: Uint8Array) => {
    for (const line of Buffer.from(bytes).toString().trim().split("\n")) lines.push(JSON.parse(line));
    return reader.promise;
  };
  const ending = new AbortController();
  onTestFinished(() => ending.abort());
  const sources = { node: "b1", clock: systemClock, listRunning: () => running };
  const request = { type: "bridgeMessages", uid: "u", topic } as const;
  const ended = serveWatch(sources, { accept() {}, write }, request, ending.signal).catch(String);
  const publish = (name: string, payload: Buffer) => {
    for (const listener of taps) listener({ sender: "pod", topic: name, payload, qos: 0, retain: false });
  };
  return { lines, publish, running, taps, ended, resumeReading: reader.resolve };
}

it("shows matching messages as single lines of text, and cuts large ones", async () => {
  const { lines, publish } = startWatch("sensors/+");
  publish("other/soil", Buffer.from("hidden"));
  publish("sensors/text", Buffer.from("one\n\u001b[2Jtwo"));
  publish("sensors/binary", Buffer.from([0xff, 0x00]));
  publish("sensors/large", Buffer.alloc(1_000_000, "x"));
  await eventually("the lines are sent", () => lines.length > 0);
  expect(lines.map((line) => formatWatchLine(line).replace(/^\S+ +pod +/, ""))).toEqual([
    "sensors/text  one [2Jtwo",
    "sensors/binary  (hex) ff00",
    `sensors/large  (the start of 1000000 bytes) ${"x".repeat(4_096)}`,
  ]);
});

it("counts the messages that a watcher does not read, and ends with its bridge", async () => {
  const { lines, publish, running, taps, ended, resumeReading } = startWatch("#");
  publish("first", Buffer.from("1"));
  await eventually("the watcher has stalled", () => lines.length > 0);
  for (let count = 0; count < 10_000; count += 1) publish("flood", Buffer.from("2"));
  resumeReading();
  await eventually("the skipped messages are counted", () => lines.at(-1)?.type === "skipped");
  expect(lines.length).toBeLessThan(200);
  expect(lines.at(-1)).toEqual({ type: "skipped", count: 10_002 - lines.length });
  running.pop();
  expect([await ended, taps.size]).toEqual([expect.stringContaining("the bridge has stopped on b1"), 0]);
});

it("refuses an invalid filter", async () => {
  expect(await startWatch("a/#/b").ended).toContain("the topic must be a filter");
});
