import { describe, expect, it } from "vitest";
import { samplePod, sampleWorkload } from "#test/support/dashboard/sample-messages.ts";
import type { PodState, WorkloadState } from "./fleet-state.ts";
import { formatAge, formatBytes, formatShare } from "./format-values.ts";
import { isRollingOut, isRolloutUrgent, ownedPods, workloadProgress } from "./workload-progress.ts";

const workload = (rest: Partial<WorkloadState> = {}): WorkloadState => ({
  ...sampleWorkload(),
  key: "default/daemonsets/hello",
  namespace: "default",
  resource: "daemonsets",
  name: "hello",
  ...rest,
});

describe("figures are spoken", () => {
  it.each([
    [400, "now"],
    [12_400, "12 s"],
    [200_000, "3 min"],
    [5 * 3_600_000, "5 h"],
    [50 * 3_600_000, "2 d"],
  ])("%i ms as %s", (ms, words) => expect(formatAge(ms)).toBe(words));
  it.each([
    [0, "0 B"],
    [640 * 1024, "640 KiB"],
    [1.5 * 1024 ** 3, "1.5 GiB"],
    [29 * 1024 ** 3, "29 GiB"],
  ])("%i bytes as %s", (bytes, words) => expect(formatBytes(bytes)).toBe(words));
  it("shares in percent", () => expect(formatShare(0.423)).toBe("42 %"));
});

describe("a rollout", () => {
  it.each<[string, Partial<WorkloadState>, number | undefined]>([
    ["complete", {}, 1],
    ["1 of 3 updated", { complete: false, updated: 1, available: 3 }, 1 / 3],
    ["2 of 3 available", { complete: false, updated: 3, available: 2 }, 2 / 3],
    [
      "1 of 2 updated, 1 offline, updated when back",
      { complete: false, desired: 2, updated: 1, available: 1, boards: [{ node: "pi-3", state: "offline" }] },
      1 / 2,
    ],
    ["0 of 3 updated, 1 failed", { complete: false, updated: 0, boards: [{ node: "pi-1", state: "failed" }] }, 0],
    [
      "1 of 2 updated, 1 pinned",
      {
        complete: false,
        updated: 2,
        available: 3,
        boards: [{ node: "pi-1", state: "updated", step: "pinned" }],
      },
      1 / 2,
    ],
    ["undone", { outcome: { result: "Undone", id: "a.3", seen: false } }, undefined],
    ["0 of 0 available", { complete: false, desired: 0, updated: 0 }, 0],
  ])("has come so far: %s", (words, rest, share) => {
    expect(workloadProgress(workload(rest))).toEqual({ words, share, tone: expect.any(String) });
  });

  it("has the colour of the verdict, however far it is", () => {
    expect(workloadProgress(workload({ verdict: { state: "Down" } })).tone).toBe("bad");
    expect(workloadProgress(workload({ complete: false, updated: 1, verdict: { state: "Updating" } })).tone).toBe(
      "busy",
    );
  });

  it("has other words for Jobs", () => {
    expect(workloadProgress(workload({ complete: false, resource: "jobs", available: 2 })).words).toBe(
      "2 of 3 completed",
    );
  });

  const old = { name: "a:1", hash: "1", images: [], builds: [], current: false, boards: 2, offline: 0 };
  it.each<[string, boolean, Partial<WorkloadState>]>([
    ["boards run an earlier version", true, { complete: false, versions: [old] }],
    ["a stage waits for approval", true, { staging: { phase: "Progressing", approval: "a.2/shops" } }],
    ["it was stopped", true, { complete: false, staging: { phase: "Stopped" }, verdict: { state: "Degraded" } }],
    ["only pinned and offline boards lag", false, { complete: false, versions: [{ ...old, offline: 1, pinned: 1 }] }],
    ["a pod crashes later", false, { complete: false, verdict: { state: "Degraded" } }],
    ["a Job runs", false, { complete: false, resource: "jobs", verdict: { state: "Updating" } }],
  ])("when %s, is under way: %s", (_, isActive, rest) => expect(isRollingOut(workload(rest))).toBe(isActive));

  it.each(["Undone", "Succeeded"] as const)(
    "stays first while the outcome %s is unseen, whatever the verdict",
    (result) => {
      const isFirst = (seen: boolean) =>
        isRolloutUrgent(workload({ outcome: { result, id: "a.3", seen }, verdict: { state: "Degraded" } }));
      expect([isFirst(false), isFirst(true)]).toEqual([true, false]);
    },
  );

  it("finds its own pods", () => {
    const pod = (name: string, owner?: PodState["owner"]): PodState => {
      const { owner: _, ...words } = samplePod();
      return { ...words, key: `default/${name}`, namespace: "default", name, ...(owner !== undefined && { owner }) };
    };
    const own = { resource: "daemonsets", name: "hello" };
    const pods = [pod("a", own), pod("x"), pod("b", own), pod("y", { resource: "deployments", name: "hello" })];
    expect(ownedPods(pods, workload()).map(({ name }) => name)).toEqual(["a", "b"]);
  });
});
