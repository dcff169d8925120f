import { describe, expect, it } from "vitest";
import { boardRestartsCondition } from "#api/kinds/pod-disruption.ts";
import { formatTime } from "#api/meta/time.ts";
import { combineVerdicts, verdictText } from "#protocol/telemetry/verdict.ts";
import type { RolloutTelemetry } from "#protocol/telemetry/workload-telemetry.ts";
import { makePod } from "#test/support/client/objects.ts";
import { type JudgedWorkload, judgeWorkload } from "./judge.ts";

const nowMs = Date.UTC(2026, 0, 2);
const ago = (seconds: number) => formatTime(nowMs - seconds * 1000);
const running = (seconds: number) => ({ running: { startedAt: ago(seconds) } });
const waiting = (reason: string) => ({ waiting: { reason } });
const ended = (reason: string, ranSeconds = 1) => ({
  terminated: { exitCode: 1, reason, startedAt: ago(100 + ranSeconds), finishedAt: ago(100) },
});

const completed = { terminated: { exitCode: 0, reason: "Completed" } };

interface PodFacts {
  readonly node?: string;
  /** Ready for so many seconds, or with a minus sign not ready. */
  readonly ready?: number;
  readonly state?: object;
  readonly lastState?: object;
  readonly restartCount?: number;
  readonly boardRestarts?: number;
  readonly volumes?: object[];
}

function pod({ node = "hall", ready = 600, state = running(600), boardRestarts = 0, volumes, ...rest }: PodFacts = {}) {
  const container = { name: "a", image: "a", imageID: "", ready: ready > 0, restartCount: 0, state, ...rest };
  const conditions = [
    { type: "Ready", status: ready > 0 ? "True" : "False", lastTransitionTime: ago(Math.abs(ready)) },
    ...[boardRestartsCondition(boardRestarts) ?? []].flat(),
  ];
  return makePod("web", {
    spec: { nodeName: node, volumes },
    status: { phase: "Running", conditions, containerStatuses: [container] },
  });
}
const unscheduled = (seconds: number) =>
  makePod("web", { metadata: { creationTimestamp: ago(seconds) }, status: { phase: "Pending" } });

function judged(
  pods: JudgedWorkload["pods"],
  rollout: Partial<RolloutTelemetry> = {},
  rest: Partial<JudgedWorkload> = {},
) {
  const figures = {
    uid: "u",
    desired: 1,
    updated: 1,
    ready: 1,
    available: 1,
    complete: true,
    images: [],
    created: ago(900),
  };
  return judgeWorkload(
    { resource: "deployments", pods, rollout: { ...figures, ...rollout }, ...rest },
    (node) => node.startsWith("shed"),
    nowMs,
    (node) => (node.startsWith("shed-away") ? { since: ago(60), reason: "the site shed is away" } : undefined),
  );
}
const onBoards = (...nodes: string[]) => ({ boards: nodes.map((node) => ({ node, state: "updated" as const })) });
const crashing = pod({ ready: -20, state: waiting("CrashLoopBackOff"), lastState: ended("Error") });
const waitingForPath = (seconds: number) =>
  pod({
    ready: -seconds,
    state: { waiting: { reason: "ContainerCreating", missingPath: "/run/bus" } },
    volumes: ["/run", "/run/bus"].map((path, index) => ({ name: `v${index}`, hostPath: { path } })),
  });

describe("the verdict", () => {
  it.each<[string, ...Parameters<typeof judged>]>([
    ["Running", [pod()]],
    ["Down: shed is offline", [pod({ node: "shed" })]],
    ["Degraded: shed is offline", [pod(), pod({ node: "shed" })], { desired: 2 }],
    ["Down: shed is offline", [pod({ node: "shed" }), unscheduled(60)]],
    ["Running: on 1 of 3 boards; 2 are offline", [pod()], onBoards("hall", "shed-1", "shed-2")],
    [
      "Running: on 1 of 2 boards; shed is offline; its rollout is paused",
      [pod()],
      { ...onBoards("hall", "shed"), complete: false, staging: { phase: "Progressing", paused: true } },
    ],
    ["Updating: starting", [pod({ ready: -100, state: running(100) })], onBoards("hall", "shed")],
    ["Down: it keeps crashing", [crashing], onBoards("hall", "shed")],
    ["Down: shed-1 and shed-2 are offline", [], onBoards("shed-1", "shed-2")],
    ["Stopped: completed", [pod({ state: completed })]],
    ["Running", [pod({ state: completed }), pod({ node: "loft" })], onBoards("hall", "loft")],
    ["Down: it has ended with status 1", [pod({ ready: -100, state: ended("Error") })]],
    ["Down: it keeps crashing", [crashing]],
    ["Degraded: it keeps crashing", [pod(), crashing], { complete: false }],
    [
      "Down: it ran out of memory",
      [pod({ ready: -5, state: waiting("CrashLoopBackOff"), lastState: ended("OOMKilled") })],
    ],
    ["Down: its image cannot be downloaded", [pod({ ready: -5, state: waiting("ErrImagePull") })]],
    ["Down: no board can take it", [unscheduled(11)]],
    ["Down: it waits for /run/bus on hall", [waitingForPath(11)]],
    ["Updating: starting", [waitingForPath(5)]],
    ["Down: it is not ready", [pod({ ready: -1 })]],
    ["Down: it is not ready", [pod({ ready: -121, state: running(121) })]],
    ["Down: exceeded quota", [], { complete: false, reason: "exceeded quota" }],
    ["Updating: starting", [unscheduled(2)]],
    ["Updating: starting", [pod({ ready: -100, state: running(100) })]],
    ["Updating: 1 of 2 ready", [pod()], { desired: 2, complete: false }],
    ["Updating: 1 of 2 updated", [pod(), pod()], { desired: 2, complete: false }],
    ["Stopped: scaled to 0", [pod()], { desired: 0 }],
    ["Stopped: no board matches", [], onBoards()],
    ["Stopped", [], onBoards(), { isStopped: true }],
    ["Stopped: completed", [], {}, { resource: "jobs" }],
    ["Down: it has failed", [], { complete: false, reason: "too many attempts" }, { resource: "jobs" }],
    ["Running: waits for its next run", [], { desired: 0 }, { resource: "cronjobs" }],
    ["Degraded: 2 runs skipped", [], {}, { resource: "cronjobs", skippedRuns: { count: 2, because: "b2 is away" } }],
    [
      "Degraded: the fleet does not know the date",
      [],
      { desired: 0 },
      { resource: "cronjobs", skippedRuns: { count: 0, because: "the fleet does not know the date", awaits: "Date" } },
    ],
    ["Down: its last run failed", [], { desired: 0 }, { resource: "cronjobs", lastRun: "failed" }],
    ["Degraded: its current run is failing", [], {}, { resource: "cronjobs", lastRun: "failing" }],
    ["Stopped: suspended", [], { suspended: true }, { resource: "cronjobs" }],
  ])("is %s (%#)", (text, ...facts) => {
    expect(verdictText(judged(...facts).verdict)).toBe(text);
  });

  it("is Unknown only if no board reports", () => {
    const away = pod({ node: "shed-away" });
    expect(judged([away], onBoards("shed-away")).verdict.state).toBe("Unknown");
    expect(judged([pod(), away], onBoards("hall", "shed-away"))).toMatchObject({
      verdict: { state: "Running", reason: "on 1 of 2 boards; shed-away is offline" },
      isOutOfReach: true,
    });
    const reason = "1 of 2 ready; the site shed is away";
    expect(judged([pod(), away], { desired: 2 }).verdict).toEqual({ state: "Running", reason });
    const services = [[away], [pod()]].map((pods, index) => ({
      resource: "deployments",
      name: `s${index}`,
      ...judged(pods),
    }));
    expect(verdictText(combineVerdicts(services))).toBe("Running: s0 is out of reach: the site shed is away");
  });

  it("does not count a service that has ended as running", () => {
    expect(judged([pod({ state: completed })]).running).toBe(0);
  });

  it("is Running once a lost board's pod is replaced, and counts only the new one", () => {
    expect(judged([pod({ node: "shed" }), pod()])).toMatchObject({
      verdict: { state: "Running" },
      running: 1,
      offline: [],
    });
  });

  it.each([
    ["it keeps crashing", { restartCount: 2, lastState: ended("Error") }],
    ["it ran out of memory", { restartCount: 1, lastState: ended("OOMKilled", 9_000) }],
  ])("stays at '%s' until the container has run for 45 s", (reason, facts) => {
    expect(judged([pod({ ...facts, state: running(5) })])).toMatchObject({
      verdict: { state: "Degraded", reason },
      untilMs: nowMs + 40_000,
    });
    expect(judged([pod({ ...facts, state: running(45) })]).verdict).toEqual({ state: "Running" });
  });

  it("stays at 'it keeps crashing' between the first back-off and the next run, but not after one crash", () => {
    const verdictAt = (restartCount: number) =>
      verdictText(judged([pod({ ready: -20, restartCount, state: ended("Error") })]).verdict);
    expect(verdictAt(1)).toBe("Down: it keeps crashing");
    expect(verdictAt(0)).not.toContain("crashing");
  });

  it.each<[string, PodFacts, boolean]>([
    ["two power cuts on a board of an earlier release", { restartCount: 2, lastState: ended("Error") }, false],
    ["power cuts long after some crashes", { restartCount: 9, lastState: ended("BoardRestarted") }, false],
    [
      "a power cut during a back-off",
      { restartCount: 3, lastState: ended("BoardRestarted"), state: waiting("CrashLoopBackOff") },
      false,
    ],
    ["two crashes after two power cuts", { restartCount: 4, lastState: ended("Error") }, true],
  ])("tells power cuts from crashes: %s", (_, facts, isCrashing) => {
    const { verdict } = judged([pod({ state: running(5), boardRestarts: 2, ...facts })]);
    expect(verdict.reason === "it keeps crashing").toBe(isCrashing);
  });

  it("takes a restart after a long run, such as a power cut, for no crash", () => {
    expect(judged([pod({ restartCount: 7, lastState: ended("Error", 9_000), state: running(5) })]).verdict.state).toBe(
      "Running",
    );
  });
});
