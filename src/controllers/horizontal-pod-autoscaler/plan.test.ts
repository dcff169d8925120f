import { describe, expect, it } from "vitest";
import { autoscalerResource, type HorizontalPodAutoscaler } from "#api/kinds/autoscaling/horizontal-pod-autoscaler.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { findCondition } from "#api/meta/condition.ts";
import { makePod, readyConditions } from "#test/support/client/objects.ts";
import { type AutoscalerSnapshot, needsMetrics, planAfterFailedRescale, planAutoscaler } from "./plan.ts";
import type { Reading } from "./proposals.ts";
import { noHistory } from "./scaling-limits.ts";

const nowMs = Date.UTC(2026, 0, 1, 1);
const startTime = "2026-01-01T00:00:00Z";
const cpu = (averageUtilization: number) => ({
  type: "Resource",
  resource: { name: "cpu", target: { type: "Utilization", averageUtilization } },
});

function autoscalerOf(spec: object = {}, status: object = {}): HorizontalPodAutoscaler {
  return autoscalerResource.schema.parse({
    apiVersion: "autoscaling/v2",
    kind: "HorizontalPodAutoscaler",
    metadata: { name: "web", namespace: "default", generation: 1 },
    spec: { scaleTargetRef: { kind: "Deployment", name: "web" }, maxReplicas: 10, metrics: [cpu(50)], ...spec },
    status,
  });
}

/** Requests 100m, and has run for an hour. */
function podOf(name: string, status: object = {}, resources: object = { requests: { cpu: "100m" } }): Pod {
  return makePod(name, {
    spec: { containers: [{ name: "main", image: "hello:1", resources }] },
    status: { phase: "Running", startTime, conditions: readyConditions, ...status },
  });
}

/** Thousandths of a CPU by pod; `undefined` of a pod that says nothing. */
function usage(...milli: readonly (number | undefined)[]): Reading {
  const values = milli.flatMap((value, index) =>
    value === undefined ? [] : [[`p${index}`, { milli: value, measuredMs: nowMs, windowMs: 1000 }] as const],
  );
  return { type: "pods", values: new Map(values) };
}

function snapshotOf(replicas: number, reading: Reading, rest: Partial<AutoscalerSnapshot> = {}): AutoscalerSnapshot {
  return {
    autoscaler: autoscalerOf(),
    target: { type: "found", desired: replicas, observed: replicas, selector: "app=web" },
    pods: Array.from({ length: replicas }, (_, index) => podOf(`p${index}`)),
    autoscalers: ["default/web"],
    readings: [reading],
    history: noHistory,
    nowMs,
    monotonicMs: 10_000_000,
    ...rest,
  };
}

const factOf = (snapshot: AutoscalerSnapshot, type: string) => {
  const { status, reason, message } = findCondition(planAutoscaler(snapshot).status.conditions, type) ?? {};
  return [status, reason, message];
};
/** Without looking back, so that each case shows what the metrics alone ask for. */
const atOnce = autoscalerOf({ behavior: { scaleDown: { stabilizationWindowSeconds: 0 } } });

describe("by what pods use, an autoscaler", () => {
  const unready = [{ ...readyConditions[1], status: "False", lastTransitionTime: startTime }];
  it.each<[string, number, Reading, (number | undefined)?, Pod[]?]>([
    ["adds pods in proportion", 3, usage(100, 100, 100), 6],
    ["leaves them within a tenth of the target", 3, usage(54, 55, 54)],
    ["removes them in proportion", 4, usage(20, 20, 20, 20), 2],
    ["counts a silent pod as idle before it adds any", 3, usage(100, 100, undefined), 4],
    ["counts a silent pod as busy before it removes any", 3, usage(10, 10, undefined), undefined],
    ["does nothing where the silent pods would turn the decision", 2, usage(60, undefined), undefined],
    [
      "counts a pod that starts as idle",
      2,
      usage(100, 900),
      undefined,
      [podOf("p0"), podOf("p1", { phase: "Pending" })],
    ],
    [
      "takes no notice of the CPU of a pod that was never ready",
      2,
      usage(50, 900),
      undefined,
      [podOf("p0"), podOf("p1", { conditions: unready })],
    ],
    ["takes no notice of a failed pod", 1, usage(100, 900), 2, [podOf("p0"), podOf("p1", { phase: "Failed" })]],
  ])("%s", (_, replicas, reading, expected, pods) => {
    const snapshot = snapshotOf(replicas, reading, { autoscaler: atOnce, ...(pods && { pods }) });
    expect(planAutoscaler(snapshot).scaleTo).toBe(expected);
  });

  it("says which container requests nothing", () => {
    const snapshot = snapshotOf(1, usage(10), { pods: [podOf("p0", {}, {})] });
    const why = "failed to get cpu utilization: missing request for cpu in container main of Pod p0";
    expect(factOf(snapshot, "ScalingActive")).toEqual([
      ...["False", "FailedGetResourceMetric", `the HPA was unable to compute the replica count: ${why}`],
    ]);
    expect(planAutoscaler(snapshot).events).toEqual([
      { type: "Warning", reason: "FailedGetResourceMetric", message: why },
      {
        type: "Warning",
        reason: "FailedComputeMetricsReplicas",
        message: `invalid metrics (1 invalid out of 1), first error is: failed to get cpu resource metric value: ${why}`,
      },
    ]);
  });

  it("shows the figures, and the words of kubectl describe", () => {
    const { status, events, scaleTo } = planAutoscaler(snapshotOf(2, usage(100, 100)));
    expect([scaleTo, events.map(({ message }) => message)]).toEqual([
      ...[4, ["New size: 4; reason: cpu resource utilization (percentage of request) above target"]],
    ]);
    expect(status).toMatchObject({
      currentReplicas: 2,
      desiredReplicas: 4,
      lastScaleTime: "2026-01-01T01:00:00Z",
      observedGeneration: 1,
      currentMetrics: [{ resource: { name: "cpu", current: { averageUtilization: 100, averageValue: "100m" } } }],
    });
    expect(status.conditions?.map(({ type, status: is, reason }) => `${type} ${is} ${reason}`)).toEqual([
      "AbleToScale True SucceededRescale",
      "ScalingActive True ValidMetricFound",
      "ScalingLimited False DesiredWithinRange",
    ]);
  });
});

describe("by other metrics, an autoscaler", () => {
  const metric = { name: "qps" };
  const describedObject = { kind: "Ingress", name: "front" };
  const total = (milli: number): Reading => ({ type: "total", milli });
  const value = { type: "Value", value: "10" };
  const averageValue = { type: "AverageValue", averageValue: "10" };
  it.each<[string, object, Reading, number | undefined, string]>([
    ["of each pod", { type: "Pods", pods: { metric, target: averageValue } }, usage(20_000, 20_000), 4, "20"],
    ["of an object", { type: "Object", object: { metric, describedObject, target: value } }, total(15_000), 3, "15"],
    [
      "of an object for each pod",
      { type: "Object", object: { metric, describedObject, target: averageValue } },
      ...([total(45_000), 5, "22500m"] as const),
    ],
    ["from elsewhere", { type: "External", external: { metric, target: value } }, total(10_500), undefined, "10500m"],
    [
      "from elsewhere for each pod",
      { type: "External", external: { metric, target: averageValue } },
      total(25_000),
      3,
      "12500m",
    ],
  ])("goes by one %s", (_, spec, reading, expected, shown) => {
    const autoscaler = autoscalerOf({ metrics: [spec] });
    const { scaleTo, status } = planAutoscaler(snapshotOf(2, reading, { autoscaler }));
    expect(scaleTo).toBe(expected);
    expect(JSON.stringify(status.currentMetrics)).toContain(`"${shown}"`);
  });

  const failed: Reading = { type: "failed", why: "the fleet does not serve external.metrics.k8s.io" };
  const external = { type: "External", external: { metric, target: value } };
  it("adds pods though one of them is missing, and removes none", () => {
    const autoscaler = autoscalerOf({ metrics: [external, cpu(50)] });
    const busy = { autoscaler, readings: [failed, usage(100, 100)] };
    expect(planAutoscaler(snapshotOf(2, failed, busy)).scaleTo).toBe(4);
    const calm = planAutoscaler(snapshotOf(2, failed, { autoscaler, readings: [failed, usage(1, 1)] }));
    expect([calm.scaleTo, calm.events[0]?.reason]).toEqual([undefined, "FailedGetExternalMetric"]);
  });
});

describe("whatever the metrics say, an autoscaler", () => {
  it("brings its target within its bounds without measuring", () => {
    for (const [replicas, expected] of [
      [12, 10],
      [1, 2],
    ] as const) {
      const snapshot = snapshotOf(replicas, usage(), { autoscaler: autoscalerOf({ minReplicas: 2 }), readings: [] });
      expect(needsMetrics(snapshot.autoscaler, snapshot.target)).toBe(false);
      expect(planAutoscaler(snapshot).scaleTo).toBe(expected);
    }
  });

  it.each<[string, Partial<AutoscalerSnapshot>, string, string]>([
    [
      "is told to rest by 0 replicas",
      { target: { type: "found", desired: 0, observed: 0, selector: "a=b" } },
      "ScalingActive",
      "ScalingDisabled",
    ],
    ["needs a target", { target: { type: "missing", why: "not there" } }, "AbleToScale", "FailedGetScale"],
    [
      "needs a selector",
      { target: { type: "found", desired: 1, observed: 1, selector: undefined } },
      "ScalingActive",
      "InvalidSelector",
    ],
    [
      "shares no pods with another",
      { autoscalers: ["default/b", "default/web"] },
      "ScalingActive",
      "AmbiguousSelector",
    ],
  ])("%s", (_, rest, type, reason) => {
    const snapshot = snapshotOf(1, usage(900), rest);
    expect(planAutoscaler(snapshot).scaleTo).toBeUndefined();
    expect(factOf(snapshot, type).slice(0, 2)).toEqual(["False", reason]);
  });

  it("says why its target could not be scaled", () => {
    const snapshot = snapshotOf(1, usage(100));
    const { status, events } = planAfterFailedRescale(snapshot, planAutoscaler(snapshot), "no");
    expect(findCondition(status.conditions, "AbleToScale")).toMatchObject({
      status: "False",
      reason: "FailedUpdateScale",
    });
    expect(events.map(({ message }) => message)).toEqual([
      "New size: 2; reason: cpu resource utilization (percentage of request) above target; error: no",
    ]);
  });

  it("keeps its stored figures while they hardly move, so that nothing is written", () => {
    const { status } = planAutoscaler(snapshotOf(2, usage(50, 50)));
    const next = (milli: number) =>
      planAutoscaler(snapshotOf(2, usage(milli, milli), { autoscaler: autoscalerOf({}, status) }));
    expect(next(51).status).toEqual(status);
    expect(next(54).status.currentMetrics).not.toEqual(status.currentMetrics);
  });
});

/** Replicas after each 15 s, while each pod uses what `load` says. */
function replicasOver(behavior: object | undefined, first: number, load: readonly number[]): number[] {
  let replicas = first;
  let history = noHistory;
  return load.map((milli, period) => {
    const autoscaler = autoscalerOf({ maxReplicas: 100, behavior });
    const monotonicMs = 10_000_000 + period * 15_000;
    const reading = usage(...Array.from({ length: replicas }, () => milli));
    const plan = planAutoscaler(snapshotOf(replicas, reading, { autoscaler, history, monotonicMs }));
    history = plan.history;
    replicas = plan.scaleTo ?? replicas;
    return replicas;
  });
}

describe("the pace of an autoscaler", () => {
  const calm = (periods: number) => Array.from({ length: periods }, () => 0);
  it.each<[string, object | undefined, number, readonly number[], readonly number[]]>([
    ["doubles, or adds four, every 15 s", undefined, 1, [900, 900, 900], [5, 10, 20]],
    [
      "waits for as long as the window says before it adds",
      { scaleUp: { stabilizationWindowSeconds: 30 } },
      2,
      [100, 100, 100],
      [2, 2, 4],
    ],
    [
      "follows the policy that allows least where it is told to",
      {
        scaleUp: {
          selectPolicy: "Min",
          policies: [
            { type: "Pods", value: 1, periodSeconds: 30 },
            { type: "Percent", value: 100, periodSeconds: 15 },
          ],
        },
      },
      ...([4, [900, 900, 900], [5, 5, 6]] as const),
    ],
    [
      "removes nothing where that is disabled",
      { scaleDown: { selectPolicy: "Disabled" } },
      4,
      calm(30),
      Array(30).fill(4),
    ],
    [
      "removes a share at a time",
      { scaleDown: { stabilizationWindowSeconds: 0, policies: [{ type: "Percent", value: 50, periodSeconds: 30 }] } },
      ...([8, calm(5), [4, 4, 2, 2, 1]] as const),
    ],
  ])("%s", (_, behavior, first, load, expected) => {
    expect(replicasOver(behavior, first, load)).toEqual(expected);
  });

  it("keeps what was needed within the last five minutes", () => {
    const replicas = replicasOver(undefined, 4, calm(22));
    expect(replicas.slice(0, 20)).toEqual(Array(20).fill(4));
    expect(replicas.at(-1)).toBe(1);
  });
});
