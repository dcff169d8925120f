import { describe, expect, it } from "vitest";
import { type NodeTopicName, type TelemetryTopic, telemetryTopic } from "#protocol/telemetry/topics.ts";
import {
  sampleMetrics,
  samplePod,
  sampleStatus,
  sampleSummary,
  sampleWorkload,
} from "#test/support/dashboard/sample-messages.ts";
import { applyMessages } from "./apply-messages.ts";
import { emptyFleet } from "./fleet-state.ts";
import { keepRetained } from "./keep-retained.ts";
import type { RawMessage } from "./read-message.ts";

const message = (topic: TelemetryTopic, words: unknown, isRetained = false): RawMessage => ({
  topic: telemetryTopic("home", topic),
  payload: typeof words === "string" ? words : JSON.stringify(words),
  isRetained,
});
const node = (name: string, what: NodeTopicName) => ({ about: "node", node: name, what }) as const;
const pod = (name: string) => ({ about: "pod", namespace: "default", name }) as const;
const apply = (messages: readonly RawMessage[], state = emptyFleet, nowMs = 0) =>
  applyMessages(state, "home", messages, nowMs);

describe("messages of a fleet", () => {
  it("make up its boards, pods, workloads and all else that is told", () => {
    const state = apply([
      message({ about: "fleet" }, sampleSummary()),
      message(node("pi-1", "availability"), "online"),
      message(node("pi-1", "status"), sampleStatus()),
      message(node("pi-1", "metrics"), sampleMetrics()),
      message(pod("hello-x"), samplePod()),
      message({ about: "workload", namespace: "default", resource: "daemonsets", name: "hello" }, sampleWorkload()),
      message(
        { about: "claim", namespace: "default", name: "data" },
        { phase: "Bound", created: "2026-01-01T00:00:00Z" },
      ),
      message(
        { about: "attention", id: "node.pi-1.under-voltage" },
        { severity: "warning", title: "Low power", advice: "Use another supply.", since: "2026-01-01T00:00:00Z" },
      ),
    ]);
    expect(state.summary?.leader).toBe("pi-1");
    expect(state.boards.get("pi-1")).toMatchObject({
      availability: "online",
      status: { ready: true },
      metrics: { pods: 3 },
    });
    expect(state.pods.get("default/hello-x")).toMatchObject({
      namespace: "default",
      name: "hello-x",
      phase: "Running",
    });
    expect(state.workloads.get("default/daemonsets/hello")?.desired).toBe(3);
    expect(state.claims.get("default/data")?.phase).toBe("Bound");
    expect(state.attention.get("node.pi-1.under-voltage")?.title).toBe("Low power");
    expect(state.misunderstood).toBe(0);
  });

  it("that the broker had kept are as old as the board says", () => {
    const mesh = { measured: "2026-01-01T00:00:00.000Z", peers: [] };
    const measuredMs = Date.parse(mesh.measured);
    const nowMs = measuredMs + 120_000;
    const kept = apply([message(node("pi-1", "mesh"), mesh, true)], emptyFleet, nowMs);
    expect(kept.boards.get("pi-1")?.mesh?.atMs).toBe(measuredMs);
    const fresh = apply([message(node("pi-1", "mesh"), mesh)], emptyFleet, nowMs);
    expect(fresh.boards.get("pi-1")?.mesh?.atMs).toBe(nowMs);
  });

  it("tell of the hour before the page was opened, once", () => {
    const history = {
      samples: [
        [60, 10, 20, null],
        [120, null, 30, 50],
      ],
    };
    const live = apply([message(node("pi-1", "metrics"), sampleMetrics())], emptyFleet, 150_000);
    const state = apply([message(node("pi-1", "history"), history, true)], live, 160_000);
    const told = apply([message(node("pi-1", "history"), history)], state, 170_000);
    expect(told.boards.get("pi-1")?.history.map(({ atMs }) => atMs)).toEqual([60_000, 120_000, 150_000]);
    expect(told.boards.get("pi-1")?.history[0]).toEqual({ atMs: 60_000, cpuShare: 0.1 });
  });

  it("that are empty remove the object", () => {
    const before = apply([
      message(pod("a"), samplePod()),
      message(pod("b"), samplePod()),
      message(node("pi-1", "status"), sampleStatus()),
    ]);
    const state = apply(
      [message(pod("a"), ""), message(node("pi-1", "status"), ""), message(pod("unknown"), "")],
      before,
    );
    expect([...state.pods.keys()]).toEqual(["default/b"]);
    expect(state.boards.size).toBe(0);
  });

  it("leave alone what they do not speak of", () => {
    const before = apply([message(pod("a"), samplePod()), message(node("pi-1", "status"), sampleStatus())]);
    const state = apply([message(node("pi-2", "status"), sampleStatus())], before);
    expect(state.pods).toBe(before.pods);
    expect(state.boards.get("pi-1")).toBe(before.boards.get("pi-1"));
    expect(before.boards.size).toBe(1);
  });

  it.each([
    ["no JSON", message(pod("a"), "{")],
    ["another shape", message(pod("a"), { phase: "Sleeping" })],
    ["another fleet's", { topic: "bramble/other/telemetry/v1/fleet", payload: "{}", isRetained: false }],
    ["no word of a board's availability", message(node("pi-1", "availability"), "maybe")],
  ])("that are %s change nothing and are counted", (_, message) => {
    const state = apply([message]);
    expect(state).toEqual({ ...emptyFleet, misunderstood: 1 });
  });

  it("keep names that objects inherit as names", () => {
    const state = apply([
      message(node("__proto__", "status"), sampleStatus()),
      message(pod("constructor"), samplePod()),
    ]);
    expect(state.boards.get("__proto__")?.status?.ready).toBe(true);
    expect(state.pods.get("default/constructor")?.phase).toBe("Running");
  });

  it("put the latest news first, and keep so many of them", () => {
    const pulled = { time: "2026-01-01T00:00:00Z", type: "Normal", reason: "Pulled", kind: "Pod", name: "a", count: 1 };
    const news = (text: string) => message({ about: "event", namespace: "default" }, { ...pulled, message: text });
    const state = apply(Array.from({ length: 600 }, (_, index) => news(String(index))));
    expect(state.news).toHaveLength(500);
    expect(state.news.slice(0, 2).map(({ message, number }) => [message, number])).toEqual([
      ["599", 600],
      ["598", 599],
    ]);
  });
});

describe("a board's measurements", () => {
  it("are a word of its own only when they come live, and then make its history and rhythm", () => {
    const kept = apply([message(node("pi-1", "metrics"), sampleMetrics(), true)], emptyFleet, 1_000).boards.get("pi-1");
    expect(kept?.lastMessageMs).toBeUndefined();
    expect(kept?.history).toEqual([]);
    let state = emptyFleet;
    for (const nowMs of [10_000, 20_000, 30_500])
      state = apply([message(node("pi-1", "metrics"), sampleMetrics())], state, nowMs);
    const board = state.boards.get("pi-1");
    expect(board).toMatchObject({ lastMessageMs: 30_500, rhythmMs: 10_500 });
    expect(board?.history.map(({ atMs }) => atMs)).toEqual([10_000, 20_000, 30_500]);
  });

  it("are kept within bounds", () => {
    let state = emptyFleet;
    for (let at = 0; at < 5_000; at += 1) state = apply([message(node("pi-1", "metrics"), sampleMetrics())], state, at);
    const history = state.boards.get("pi-1")?.history ?? [];
    expect(history.length).toBe(24);
    expect(history.at(-1)?.atMs).toBe(4_999);
    expect(history.every(({ atMs }, index) => index === 0 || atMs > (history[index - 1]?.atMs ?? 0))).toBe(true);
  });
});

describe("after a break", () => {
  it("what the broker keeps no longer is forgotten", () => {
    const before = apply([
      message(pod("a"), samplePod()),
      message(pod("b"), samplePod()),
      message(node("pi-1", "status"), sampleStatus()),
      message(node("pi-2", "status"), sampleStatus()),
    ]);
    const topics = [pod("b"), node("pi-1", "metrics")].map((topic) => telemetryTopic("home", topic));
    const state = keepRetained(before, "home", new Set(topics));
    expect([...state.pods.keys()]).toEqual(["default/b"]);
    expect([...state.boards.keys()]).toEqual(["pi-1"]);
  });
});
