import { expect, it } from "vitest";
import { podSchema } from "#api/kinds/pod.ts";
import { application } from "#test/support/telemetry/sample-troubles.ts";
import type { RolloutStatus } from "../contract/rollout-state.ts";
import { findRolloutTrouble } from "./staging-trouble.ts";

it.each<[Partial<RolloutStatus>, string | undefined]>([
  [{ phase: "Undone", version: "good" }, "An update of shop/till was undone"],
  [{ phase: "Stopped" }, "The rollout of shop/till was stopped"],
  [{ phase: "Stopped", good: undefined }, "shop/till has failed, and has no good version to return to"],
  [{ phase: "Complete", good: "bad" }, "shop/till has kept its earlier version on b1"],
  [{ needsAttention: true }, "The rollout of shop/till cannot go on"],
  [{ failures: [] }, undefined],
])("the problem of a staged rollout with %j", (rest, title) => {
  const failures = [{ version: "bad", revision: 2, member: "b1", node: "b1", cause: "it crashed", log: "oh" }];
  const staging = { version: "bad", good: "good", attempt: 2, phase: "Progressing", failures, ...rest } as const;
  const found = findRolloutTrouble(application({ verdict: { state: "Running" } }), staging);
  expect([found?.title, found?.log]).toEqual([title, title && !rest.needsAttention ? "oh" : undefined]);
});

it("does not offer an undone version's log as the cause of a later problem", () => {
  const failures = [{ version: "bad", member: "b1", cause: "it crashed", log: "oh" }];
  const staging = { version: "good", good: "good", attempt: 3, phase: "Undone", failures } as const;
  const found = findRolloutTrouble(application({ verdict: { state: "Down" } }), { ...staging, failures });
  expect([found?.title, found?.log]).toEqual(["An earlier update of shop/till was undone", undefined]);
});

it.each([
  ["b1", "An earlier update of shop/till was undone"],
  ["b3", "An update of shop/till was undone"],
])("blames a DaemonSet's restored version only on a board that is known to have worked: %s", (nodeName, title) => {
  const failures = [{ version: "bad", member: "b1", node: "b1", cause: "it crashed" }];
  const staging = { version: "good", good: "good", attempt: 3, phase: "Undone", failures } as const;
  const pods = [
    podSchema.parse({ apiVersion: "v1", kind: "Pod", metadata: { name: "till" }, spec: { nodeName, containers: [] } }),
  ];
  const till = application({ kind: "DaemonSet", verdict: { state: "Degraded" }, pods });
  expect(findRolloutTrouble(till, { ...staging, failures })?.title).toBe(title);
});
