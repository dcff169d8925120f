import { describe, expect, it } from "vitest";
import { created, kindUnderTest, updateErrors } from "#test/support/api/kind-under-test.ts";
import { validateNewGates } from "./scheduling-gates.ts";

const pod = kindUnderTest("v1", "Pod");
const bodyOf = (spec: object) => ({
  metadata: { name: "web", namespace: "default" },
  spec: { containers: [{ name: "a", image: "hello:1" }], ...spec },
});
const schedulingGates = [{ name: "example.com/quota" }, { name: "example.com/review" }];
const terms = (...keys: string[]) => {
  const matchExpressions = keys.map((key) => ({ key, operator: "Exists" }));
  const required = { nodeSelectorTerms: [{ matchExpressions }] };
  return { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: required } };
};
const immutable = expect.stringMatching(/^spec: Forbidden: pod updates may not change fields/);

describe("scheduling gates", () => {
  it("are the status of a new pod", () => {
    expect(created(pod, bodyOf({ schedulingGates })).status.conditions).toEqual([
      {
        type: "PodScheduled",
        observedGeneration: 1,
        status: "False",
        reason: "SchedulingGated",
        message: "Scheduling is blocked due to non-empty scheduling gates",
      },
    ]);
  });

  it("have names of their own, and allow no board", () => {
    const gates = [{ name: "a b" }, { name: "ok" }, { name: "ok" }];
    const causes = validateNewGates(created(pod, bodyOf({ schedulingGates: gates, nodeName: "b1" })));
    expect(causes.map(({ field }) => field)).toEqual([
      "spec.schedulingGates[0].name",
      "spec.schedulingGates[2]",
      "spec.nodeName",
    ]);
  });

  it.each<[string, object, object, unknown[]]>([
    ["may be removed", { schedulingGates }, { schedulingGates: schedulingGates.slice(1) }, []],
    [
      "may not be added",
      { schedulingGates: schedulingGates.slice(1) },
      { schedulingGates },
      [
        "spec.schedulingGates[0].name: Forbidden: only deletion is allowed, but found new scheduling gate 'example.com/quota'",
      ],
    ],
    ["let a selector become narrower", { schedulingGates }, { schedulingGates, nodeSelector: { a: "b" } }, []],
    ["let no selector become wider", { schedulingGates, nodeSelector: { a: "b" } }, { schedulingGates }, [immutable]],
    ["let an affinity come", { schedulingGates }, { schedulingGates, affinity: terms("a") }, []],
    [
      "let an affinity become stricter",
      { schedulingGates, affinity: terms("a") },
      { schedulingGates, affinity: terms("a", "b") },
      [],
    ],
    [
      "let no affinity become looser",
      { schedulingGates, affinity: terms("a", "b") },
      { schedulingGates, affinity: terms("a") },
      [immutable],
    ],
    ["are what allows that", {}, { nodeSelector: { a: "b" } }, [immutable]],
  ])("%s", (_, before, after, errors) => {
    expect(updateErrors(pod, bodyOf(before), bodyOf(after))).toEqual(errors);
  });
});
