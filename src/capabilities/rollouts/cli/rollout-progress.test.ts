import { describe, expect, it } from "vitest";
import { describeRolloutProgress } from "./rollout-progress.ts";

describe("rolloutProgress", () => {
  const set = (status: object, generation = 2) => ({
    apiVersion: "apps/v1",
    kind: "DaemonSet",
    metadata: { name: "web", generation },
    spec: {},
    status,
  });
  it.each([
    ["not seen yet", { observedGeneration: 1 }, false, "spec update to be observed"],
    [
      "half way",
      { observedGeneration: 2, desiredNumberScheduled: 3, updatedNumberScheduled: 1 },
      false,
      "1 out of 3 new pods have been updated",
    ],
    [
      "held up by a board",
      {
        observedGeneration: 2,
        desiredNumberScheduled: 2,
        conditions: [
          { type: "AllBoardsReached", reason: "RolloutWaitsForBoards", message: "the rollout waits for b1" },
        ],
      },
      false,
      "0 out of 2 new pods have been updated... (the rollout waits for b1)",
    ],
    [
      "nearly there",
      { observedGeneration: 2, desiredNumberScheduled: 3, updatedNumberScheduled: 3, numberAvailable: 2 },
      false,
      "2 of 3 updated pods are available",
    ],
    [
      "at its end",
      { observedGeneration: 2, desiredNumberScheduled: 3, updatedNumberScheduled: 3, numberAvailable: 3 },
      true,
      'daemonset "web" successfully rolled out',
    ],
  ])("tells a rollout that is %s", (_, status, done, words) => {
    const progress = describeRolloutProgress("daemonset", "web", set(status));
    expect(progress.done).toBe(done);
    expect(progress.line).toContain(words);
  });

  const deployment = (status: object) => ({ ...set({ observedGeneration: 2, ...status }), spec: { replicas: 2 } });

  it("of a Deployment lasts until its old pods are gone", () => {
    const pods = { updatedReplicas: 2, availableReplicas: 2 };
    const line = 'Waiting for deployment "web" rollout to finish: 1 old replicas are pending termination...';
    expect(describeRolloutProgress("deployment", "web", deployment({ ...pods, replicas: 3 }))).toEqual({
      done: false,
      line,
    });
    expect(describeRolloutProgress("deployment", "web", deployment({ ...pods, replicas: 2 })).done).toBe(true);
  });

  it.each([
    ["waits for the pods above its partition", { updatedReplicas: 0 }, false],
    ["ends there", { updatedReplicas: 1 }, true],
  ])("of a StatefulSet %s", (_, pods, done) => {
    const status = { observedGeneration: 2, replicas: 3, availableReplicas: 3, ...pods };
    const spec = { replicas: 3, updateStrategy: { type: "RollingUpdate", rollingUpdate: { partition: 2 } } };
    expect(describeRolloutProgress("statefulset", "web", { ...set(status), spec }).done).toBe(done);
  });

  it.each([
    ["2", "Undo it with `bramble rollout undo deployment web`"],
    ["1", "See why with `bramble describe deployment web`"],
  ])("fails where a Deployment got stuck in revision %s", (revision, advice) => {
    const metadata = { generation: 2, annotations: { "deployment.kubernetes.io/revision": revision } };
    const conditions = [{ type: "Progressing", reason: "ProgressDeadlineExceeded", message: "It timed out." }];
    expect(() => describeRolloutProgress("deployment", "web", { ...deployment({ conditions }), metadata })).toThrow(
      `It timed out. ${advice}`,
    );
  });
});
