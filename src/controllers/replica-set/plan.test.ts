import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodActive as isActive } from "#api/kinds/pod-state.ts";
import { formatTime } from "#api/meta/time.ts";
import { makePod, makeReplicaSet, readyConditions } from "#test/support/client/objects.ts";
import { planReplicas, type ReplicaPlan } from "./plan.ts";

const nowMs = Date.UTC(2026, 0, 2);
const boards = { away: new Set<string>(), siblings: new Map<string, number>() };

function plan(replicas: number, pods: readonly Pod[], { refusedWaitMs = 0, metadata = {} } = {}): ReplicaPlan {
  return planReplicas({
    set: makeReplicaSet("web", { metadata, spec: { replicas } }),
    pods,
    boards,
    refusedWaitMs,
    nowMs,
  });
}

const running = (name: string) => makePod(name, { status: { phase: "Running", conditions: readyConditions } });
const ended = (name: string, phase = "Failed", ageMs = 0) =>
  makePod(name, { metadata: { creationTimestamp: formatTime(nowMs - ageMs) }, status: { phase } });
const gone = { deletionTimestamp: "2026-01-01T00:00:00Z" };

describe("planReplicas", () => {
  it("creates what is missing, and counts neither pods that ended nor pods that are ending", () => {
    const pods = [running("a"), ended("b"), ended("c", "Succeeded"), makePod("d", { metadata: gone })];
    expect(plan(3, pods)).toEqual({ type: "create", count: 2 });
  });

  it("deletes what is too much, the least useful first", () => {
    const pods = [running("a"), makePod("b"), running("c")];
    expect(plan(2, pods)).toEqual({ type: "delete", pods: [pods[1]] });
    expect(plan(0, pods)).toMatchObject({ type: "delete", pods: { length: 3 } });
  });

  it("leaves everything to the garbage collector once the set is being deleted", () => {
    expect(plan(3, [running("a")], { metadata: gone })).toEqual({ type: "none" });
  });

  it("waits after a refusal, but only where something is to be done", () => {
    expect(plan(2, [running("a")], { refusedWaitMs: 500 })).toEqual({ type: "wait", waitMs: 500 });
    expect(plan(1, [running("a")], { refusedWaitMs: 500 })).toEqual({ type: "none" });
  });

  it("replaces failed pods at once, and slower where the replacements fail too", () => {
    const failures = (count: number, ageMs = 0) =>
      Array.from({ length: count }, (_, at) => ended(`f${at}`, "Failed", ageMs));
    expect(plan(3, failures(3))).toEqual({ type: "create", count: 3 });
    expect(plan(3, failures(4))).toEqual({ type: "wait", waitMs: 1000 });
    expect(plan(3, failures(7, 3000))).toEqual({ type: "wait", waitMs: 5000 });
    expect(plan(3, failures(7, 8000))).toEqual({ type: "create", count: 3 });
    expect(plan(3, failures(100))).toEqual({ type: "wait", waitMs: 300_000 });
    expect(plan(3, failures(100, 1_000_000))).toEqual({ type: "create", count: 3 });
  });

  it("has nothing left to do after one round, whatever pods there are", async () => {
    const anyPod = fc.record({
      phase: fc.constantFrom("Pending", "Running", "Unknown", "Succeeded", "Failed"),
      isEnding: fc.boolean(),
      board: fc.constantFrom(undefined, "b1", "b2"),
    });
    await fc.assert(
      fc.property(fc.array(anyPod, { maxLength: 20 }), fc.nat(20), (traits, replicas) => {
        const pods = traits.map(({ phase, isEnding, board }, at) =>
          makePod(`p${at}`, { metadata: isEnding ? gone : {}, spec: { nodeName: board }, status: { phase } }),
        );
        const after = carriedOut(plan(replicas, pods), pods);
        expect(after.filter(isActive)).toHaveLength(replicas);
        expect(plan(replicas, after)).toEqual({ type: "none" });
      }),
    );
  });
});

function carriedOut(done: ReplicaPlan, pods: readonly Pod[]): readonly Pod[] {
  if (done.type === "create") return [...pods, ...Array.from({ length: done.count }, (_, at) => makePod(`new${at}`))];
  return done.type === "delete" ? pods.filter((pod) => !done.pods.includes(pod)) : pods;
}
