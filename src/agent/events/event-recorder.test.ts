import { describe, expect, it } from "vitest";
import { podSchema } from "#api/kinds/pod.ts";
import type { ReportItem } from "#protocol/board-link.ts";
import { podObject } from "#test/support/agent/test-board.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { EventRecorder } from "./event-recorder.ts";

describe("EventRecorder", () => {
  const pod = podSchema.parse(podObject("web"));
  const make = () => {
    const clock = new VirtualClock(1_767_225_600_000);
    const items: ReportItem[] = [];
    return { clock, items, recorder: new EventRecorder("b1", clock, (item) => items.push(item)) };
  };

  it("counts repetitions in one event, reported at the 1st, 2nd, 4th, 8th", () => {
    const { clock, items, recorder } = make();
    for (let n = 0; n < 10; n += 1) {
      recorder.record(pod, "Warning", "BackOff", "restarting", "main");
      clock.advance(1_000);
    }
    const events = items.map((item) => (item.type === "event" ? item.event : {}));
    expect(events.map((event) => event["count"])).toEqual([1, 2, 4, 8]);
    expect(new Set(events.map((event) => JSON.stringify(event["metadata"]))).size).toBe(1);
    expect(events.at(-1)).toMatchObject({
      involvedObject: { name: "web", uid: "uid-web", fieldPath: "spec.containers{main}" },
      firstTimestamp: "2026-01-01T00:00:00Z",
      lastTimestamp: "2026-01-01T00:00:07Z",
      source: { component: "kubelet", host: "b1" },
    });
  });

  it("names no namespace for an object without one, so that `kubectl describe node` shows the event", () => {
    const { items, recorder } = make();
    recorder.recordForSubject({ kind: "Node", name: "b1", uid: "b1" }, "Warning", "InvalidStaticPod", "a mistake");
    const [item] = items;
    const involvedObject = { apiVersion: "v1", kind: "Node", name: "b1", uid: "b1" };
    expect(item?.type === "event" && item.event).toMatchObject({ metadata: { namespace: "default" } });
    expect(item?.type === "event" && item.event["involvedObject"]).toEqual(involvedObject);
  });

  it("names events in the order in which they happened, as clients list those of one second by name", () => {
    const { items, recorder } = make();
    const reasons = ["Unhealthy", "Killing", "Pulled", "Created", "Started"];
    for (const reason of reasons) recorder.record(pod, "Normal", reason, "happened");
    const events = items.flatMap((item) => (item.type === "event" ? [item.event] : []));
    const byName = events.toSorted((a, b) => (JSON.stringify(a["metadata"]) < JSON.stringify(b["metadata"]) ? -1 : 1));
    expect(byName.map((event) => event["reason"])).toEqual(reasons);
  });

  it("lets no pod talk without end", () => {
    const { clock, items, recorder } = make();
    for (let n = 0; n < 100; n += 1) recorder.record(pod, "Normal", "Pulled", `image ${n}`);
    expect(items).toHaveLength(25);
    clock.advance(120_000);
    for (let n = 0; n < 100; n += 1) recorder.record(pod, "Normal", "Pulled", `later ${n}`);
    expect(items).toHaveLength(27);
  });
});
