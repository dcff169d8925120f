import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { disruptionCondition } from "#api/kinds/pod-disruption.ts";
import { ModelJob } from "#test/support/controllers/job/model-job.ts";

const exits = (...values: number[]) => ({ operator: "In" as const, values });
const indexed = (completions: number, rest = {}) => ({
  completionMode: "Indexed",
  completions,
  parallelism: completions,
  ...rest,
});

function started(spec: Readonly<Record<string, unknown>> = {}): ModelJob {
  const model = new ModelJob(spec);
  model.settle();
  return model;
}

/** Lets every running pod succeed, again and again, until none is left. */
function succeedAll(model: ModelJob): void {
  for (let pod = model.active[0]; pod !== undefined; [pod] = model.active) {
    model.end(pod, "Succeeded");
    model.settleInTime();
  }
}

describe("a Job that succeeds", () => {
  it("has one pod, is recorded in steps, and then never again", () => {
    const model = new ModelJob();
    const steps = () => Array.from({ length: 4 }, () => model.step().type);
    expect(steps()).toEqual(["create", "record", "rest", "rest"]);
    expect(model.job.status).toEqual({
      startTime: "2026-01-02T00:00:00Z",
      active: 1,
      ready: 0,
      terminating: 0,
      uncountedTerminatedPods: {},
    });
    model.nowMs += 5000;
    model.end(model.active[0], "Succeeded");
    expect(model.step()).toMatchObject({
      status: { uncountedTerminatedPods: { succeeded: ["pod-0"] }, conditions: [{ type: "SuccessCriteriaMet" }] },
    });
    expect(steps()).toEqual(["release", "record", "rest", "rest"]);
    expect(model.conditions).toEqual(["SuccessCriteriaMet", "Complete"]);
    expect(model.job.status).toMatchObject({
      succeeded: 1,
      completionTime: "2026-01-02T00:00:05Z",
      uncountedTerminatedPods: {},
    });
  });

  it.each([
    ["in turn", { completions: 5 }, 1, 5],
    ["two at a time", { completions: 5, parallelism: 2 }, 2, 5],
    ["no more at once than are missing", { completions: 2, parallelism: 4 }, 2, 2],
    ["none at all", { completions: 0 }, 0, 0],
  ])("runs its pods %s", (_, spec, atOnce, created) => {
    const model = started(spec);
    expect(model.active).toHaveLength(atOnce);
    succeedAll(model);
    expect(model.created).toBe(created);
    expect(model.conditions).toEqual(["SuccessCriteriaMet", "Complete"]);
  });

  it("of a work queue with its first success, once the others have ended", () => {
    const model = started({ parallelism: 3 });
    model.end(model.active[0], "Succeeded");
    model.settle();
    expect(model.active).toHaveLength(2);
    expect(model.conditions).toEqual([]);
    model.end(model.active[0], "Failed");
    model.settleInTime();
    model.end(model.active[0], "Succeeded");
    model.settle();
    expect(model.created).toBe(3);
    expect(model.job.status).toMatchObject({ succeeded: 2, failed: 1 });
    expect(model.conditions).toEqual(["SuccessCriteriaMet", "Complete"]);
  });

  it("does not wait for a pod on a board that is away", () => {
    const model = started();
    const [lost] = model.active;
    model.delete(lost);
    model.settleInTime();
    model.end(model.active[0], "Succeeded");
    model.settle();
    expect(model.conditions).toEqual(["SuccessCriteriaMet"]);
    expect(model.job.status.terminating).toBe(1);
    model.boardsAway.add("b1");
    model.settle();
    expect(model.conditions).toEqual(["SuccessCriteriaMet", "Complete"]);
    expect(model.job.status.terminating).toBe(0);
  });

  it("is left alone where somebody else manages it", () => {
    const model = started({ managedBy: "example.com/queue" });
    expect([model.created, model.job.status]).toEqual([0, {}]);
    expect(started({ managedBy: "kubernetes.io/job-controller" }).created).toBe(1);
  });
});

describe("an indexed Job", () => {
  it("tells each pod its number, and counts each number once", () => {
    const model = started(indexed(4));
    const pod = model.byIndex(2);
    expect(pod).toMatchObject({
      metadata: {
        labels: { "batch.kubernetes.io/job-completion-index": "2" },
        annotations: { "batch.kubernetes.io/job-completion-index": "2" },
      },
      spec: { hostname: "sum-2", containers: [{ env: [{ name: "JOB_COMPLETION_INDEX" }] }] },
    });
    for (const index of [0, 1, 3]) model.end(model.byIndex(index), "Succeeded");
    model.settle();
    expect(model.job.status).toMatchObject({ completedIndexes: "0,1,3", succeeded: 3, active: 1 });
    succeedAll(model);
    expect(model.job.status).toMatchObject({ completedIndexes: "0-3", succeeded: 4 });
    expect(model.created).toBe(4);
  });

  it("grows and shrinks with its numbers", () => {
    const model = started(indexed(2));
    model.change({ completions: 4, parallelism: 4 });
    model.settle();
    expect(model.active).toHaveLength(4);
    model.end(model.byIndex(3), "Succeeded");
    model.settle();
    model.change({ completions: 1, parallelism: 1 });
    model.settle();
    expect(model.active).toHaveLength(1);
    expect(model.job.status.failed).toBeUndefined();
    expect(model.job.status.completedIndexes).toBeUndefined();
  });

  it("tries each number as often as it may, and the others to their end", () => {
    const model = started(indexed(3, { backoffLimitPerIndex: 1 }));
    model.end(model.byIndex(1), "Failed");
    expect(model.settle()).toBe(10_000);
    expect(model.byIndex(1)).toBeUndefined();
    model.settleInTime();
    expect(model.byIndex(1)?.metadata.annotations).toMatchObject({
      "batch.kubernetes.io/job-index-failure-count": "1",
    });
    model.end(model.byIndex(1), "Failed");
    model.settleInTime();
    expect(model.job.status).toMatchObject({ failedIndexes: "1", failed: 2, active: 2 });
    succeedAll(model);
    expect(model.job.status).toMatchObject({ completedIndexes: "0,2", failedIndexes: "1", succeeded: 2 });
    expect(model.reasons).toEqual(["FailedIndexes", "FailedIndexes"]);
    expect(model.conditions).toEqual(["FailureTarget", "Failed"]);
  });

  it("fails with too many failed numbers", () => {
    const model = started(indexed(5, { backoffLimitPerIndex: 0, maxFailedIndexes: 1 }));
    model.end(model.byIndex(0), "Failed");
    model.settle();
    expect(model.conditions).toEqual([]);
    model.end(model.byIndex(4), "Failed");
    model.settle();
    expect(model.reasons).toEqual(["MaxFailedIndexesExceeded"]);
    expect(model.active).toEqual([]);
  });

  it.each([
    ["those it names", { succeededIndexes: "0,2-3" }, [0, 2, 3]],
    ["some of those it names", { succeededIndexes: "1-3", succeededCount: 1 }, [2]],
    ["as many as it says", { succeededCount: 2 }, [0, 4]],
  ])("is done early by its success policy: %s", (_, rule, indexes) => {
    const model = started(
      indexed(5, { successPolicy: { rules: [{ succeededIndexes: "4", succeededCount: 2 }, rule] } }),
    );
    for (const index of indexes) {
      expect(model.conditions).toEqual([]);
      model.end(model.byIndex(index), "Succeeded");
      model.settle();
    }
    expect(model.conditions).toEqual(["SuccessCriteriaMet"]);
    for (const pod of model.pods) model.confirmGone(pod);
    model.settle();
    expect(model.reasons).toEqual(["SuccessPolicy", "SuccessPolicy"]);
    expect(model.job.status).toMatchObject({ succeeded: indexes.length, ready: 0, terminating: 0 });
    expect(model.job.status.failed).toBeUndefined();
  });
});

describe("a Job whose pods fail", () => {
  it("replaces them after 10 s, 20 s, 40 s, and fails after its limit", () => {
    const model = started({ backoffLimit: 2 });
    const waits: (number | undefined)[] = [];
    for (let turn = 0; turn < 3; turn += 1) {
      model.end(model.active[0], "Failed");
      waits.push(model.settle());
      model.settleInTime();
    }
    expect(waits).toEqual([10_000, 20_000, undefined]);
    expect(model.created).toBe(3);
    expect(model.job.status).toMatchObject({ failed: 3 });
    expect(model.conditions).toEqual(["FailureTarget", "Failed"]);
    expect(model.reasons).toEqual(["BackoffLimitExceeded", "BackoffLimitExceeded"]);
    expect(model.job.status.completionTime).toBeUndefined();
  });

  it("does not count pods whose board lost its power, nor does it wait for their sake", () => {
    const model = started({ backoffLimit: 0 });
    for (let turn = 0; turn < 5; turn += 1) {
      model.end(model.active[0], "Failed", { exitCode: 255, conditions: [disruptionCondition("BoardRestarted", "")] });
      expect(model.settle()).toBeUndefined();
    }
    expect(model.created).toBe(6);
    succeedAll(model);
    expect(model.conditions).toEqual(["SuccessCriteriaMet", "Complete"]);
    expect(model.job.status.failed).toBeUndefined();
  });

  it("counts restarts in place, but for those that restarts of the board made necessary", () => {
    const template = { spec: { restartPolicy: "OnFailure", containers: [{ name: "main", image: "hello:1" }] } };
    const model = started({ backoffLimit: 3, template });
    const restarted = (restartCount: number, ofBoard: number) => {
      const container = { name: "main", ready: true, restartCount, image: "", imageID: "", state: {}, lastState: {} };
      const message = `${ofBoard} container restarts were caused by restarts of the board`;
      const [pod] = model.active;
      if (pod === undefined) throw new Error("there is one");
      model.report(pod, {
        phase: "Running",
        containerStatuses: [container],
        conditions: [{ type: "bramble.io/BoardRestarts", status: "True", message }],
      });
      model.settle();
      return model.reasons;
    };
    expect(restarted(12, 10)).toEqual([]);
    expect(restarted(12, 9)).toEqual(["BackoffLimitExceeded"]);
  });

  it("ends at its deadline, which counts anew when it is resumed", () => {
    const model = started({ activeDeadlineSeconds: 60 });
    model.nowMs += 50_000;
    expect(model.settle()).toBe(10_000);
    model.change({ suspend: true });
    expect(model.settle()).toBeUndefined();
    expect(model.conditions).toEqual(["Suspended"]);
    for (const pod of model.pods) model.confirmGone(pod);
    model.nowMs += 3_600_000;
    model.change({ suspend: false });
    expect(model.settle()).toBe(60_000);
    expect(model.conditions).toEqual([]);
    expect(model.job.status).toMatchObject({ startTime: "2026-01-02T01:00:50Z", active: 1 });
    model.nowMs += 60_000;
    model.settle();
    expect(model.conditions).toEqual(["FailureTarget"]);
    for (const pod of model.pods) model.confirmGone(pod);
    model.settle();
    expect(model.conditions).toEqual(["FailureTarget", "Failed"]);
    expect(model.job.status).toMatchObject({ failed: 1, terminating: 0 });
  });

  it("is no longer Suspended if its pod ends before the status says that it was resumed", () => {
    const model = new ModelJob({ suspend: true });
    model.settle();
    model.change({ suspend: false });
    expect(model.step().type).toBe("create");
    model.end(model.active[0], "Succeeded");
    model.settle();
    expect(model.conditions).toEqual(["SuccessCriteriaMet", "Complete"]);
  });

  it("has no pods and no start while it is suspended from the beginning", () => {
    const model = started({ suspend: true });
    expect([model.created, model.job.status.startTime, model.conditions]).toEqual([0, undefined, ["Suspended"]]);
  });

  it("waits with a replacement until the pod has ended, where it says so", () => {
    const model = started({ podReplacementPolicy: "Failed" });
    const [pod] = model.active;
    model.delete(pod);
    expect(model.settle()).toBeUndefined();
    expect([model.created, model.job.status.terminating]).toEqual([1, 1]);
    for (const left of model.pods) model.confirmGone(left);
    model.settleInTime();
    expect([model.created, model.job.status.failed]).toEqual([2, 1]);
  });

  it("waits after a refusal", () => {
    const model = new ModelJob();
    model.refusedWaitMs = 4000;
    expect(model.settle()).toBe(4000);
    expect(model.created).toBe(0);
  });
});

describe("a policy on failures", () => {
  const rules = [
    { action: "Ignore", onExitCodes: exits(3) },
    { action: "FailJob", onExitCodes: { ...exits(42), containerName: "main" } },
    { action: "Count", onPodConditions: [{ type: "DisruptionTarget" }] },
  ];

  it.each([
    ["ignores", { exitCode: 3 }, undefined, []],
    ["counts what no rule matches", { exitCode: 1 }, 1, []],
    ["counts lost pods too, where a rule says so", { conditions: [disruptionCondition("BoardRestarted", "")] }, 1, []],
    ["ends the Job", { exitCode: 42 }, 1, ["PodFailurePolicy", "PodFailurePolicy"]],
  ])("%s", (_, end, failed, reasons) => {
    const model = started({ podFailurePolicy: { rules } });
    model.end(model.active[0], "Failed", end);
    model.settleInTime();
    expect(model.job.status.failed).toBe(failed);
    expect(model.reasons).toEqual(reasons);
  });

  it("says which container ended the Job, and by which rule", () => {
    const model = started({ podFailurePolicy: { rules } });
    model.end(model.active[0], "Failed", { exitCode: 42 });
    model.settle();
    expect(model.job.status.conditions?.[0]?.message).toBe(
      "Container main for pod default/sum-0 failed with exit code 42 matching FailJob rule at index 1",
    );
  });

  it("gives one number up", () => {
    const model = started(
      indexed(2, {
        backoffLimitPerIndex: 5,
        podFailurePolicy: { rules: [{ action: "FailIndex", onExitCodes: exits(42) }] },
      }),
    );
    model.end(model.byIndex(0), "Failed", { exitCode: 42 });
    model.settleInTime();
    expect(model.job.status).toMatchObject({ failedIndexes: "0", active: 1 });
    expect(model.created).toBe(2);
  });
});

describe("any Job", () => {
  const turn = fc.record({
    act: fc.constantFrom("step", "succeed", "fail", "disrupt", "delete", "confirm", "wait", "suspend", "resume"),
    which: fc.nat(9),
    part: fc.constantFrom(1, 0.5, 0),
  });
  const start = fc.record({
    completions: fc.integer({ min: 1, max: 5 }),
    parallelism: fc.integer({ min: 1, max: 4 }),
    isIndexed: fc.boolean(),
    replacement: fc.constantFrom("Failed", "TerminatingOrFailed"),
    turns: fc.array(turn, { maxLength: 80, size: "max" }),
  });

  it("counts each success once wherever its leader ends, and comes to rest", async () => {
    await fc.assert(
      fc.property(start, ({ completions, parallelism, isIndexed, replacement, turns }) => {
        const model = new ModelJob({
          completions,
          parallelism,
          backoffLimit: 1000,
          podReplacementPolicy: replacement,
          ...(isIndexed && { completionMode: "Indexed" }),
        });
        let successes = 0;
        // A Job that became complete while it was suspended keeps that condition.
        const resume = () => model.conditions.includes("Complete") || model.change({ suspend: false });
        for (const { act, which, part } of turns) {
          const pod = model.active[which % Math.max(1, model.active.length)];
          const leaving = model.pods.filter(({ metadata }) => metadata.deletionTimestamp !== undefined);
          const gone = leaving[which % Math.max(1, leaving.length)];
          if (act === "step") model.step(part);
          if (act === "wait") model.nowMs += which * 10_000;
          if (act === "suspend") model.change({ suspend: true });
          if (act === "resume") resume();
          if (act === "confirm" && gone !== undefined) model.confirmGone(gone);
          if (pod === undefined) continue;
          if (act === "delete") model.delete(pod);
          if (act === "fail") model.end(pod, "Failed");
          if (act === "disrupt") model.end(pod, "Failed", { conditions: [disruptionCondition("BoardRestarted", "")] });
          // A pod that a leader began to dismiss counts nowhere.
          if (act === "succeed" && pod.metadata.finalizers?.length === 1) {
            model.end(pod, "Succeeded");
            successes += 1;
          }
          expect(model.active.length).toBeLessThanOrEqual(parallelism);
        }
        resume();
        for (let rounds = 0; rounds < 50 && !model.conditions.includes("Complete"); rounds += 1) {
          for (const pod of model.pods) if (pod.metadata.deletionTimestamp !== undefined) model.confirmGone(pod);
          model.settleInTime();
          const [pod] = model.active;
          if (pod === undefined) continue;
          model.end(pod, "Succeeded");
          successes += 1;
        }
        const conditions = model.conditions.filter((type) => type !== "Suspended" || !model.job.spec.suspend);
        expect(conditions).toEqual(["SuccessCriteriaMet", "Complete"]);
        expect(model.job.status.succeeded).toBe(isIndexed ? completions : successes);
        expect(model.job.status.uncountedTerminatedPods).toEqual({});
        expect(model.plan()).toEqual({ type: "rest", recheckMs: undefined });
      }),
      { numRuns: 300 },
    );
  });
});
