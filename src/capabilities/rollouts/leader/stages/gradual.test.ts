import { expect, it } from "vitest";
import { templateHash } from "#api/rules/daemon-set/template-hash.ts";
import { planDaemonSet } from "#controllers/daemon-set/plan.ts";
import { podForBoard } from "#controllers/daemon-set/pod-for-board.ts";
import { makeDaemonSet, makeNode, makePod, readyConditions } from "#test/support/client/objects.ts";
import { resolvePolicy } from "../../contract/gradual-policy.ts";
import { buildReadinessCondition } from "../../contract/next-version.ts";
import { type RolloutPolicy, rolloutPolicyResource } from "../../contract/rollout-policy.ts";
import { readRolloutSettings } from "../../contract/stages/terms.ts";
import { daemonSetRules } from "../daemon-set/fetch-first.ts";
import { buildRolloutLimits } from "./rollout-limits.ts";

const metadata = { annotations: { "bramble.io/rollout-policy": "gradual" } };

/** How many of 48 boards switch at once when all stages have begun. */
function countTurns(rollingUpdate: object | undefined, stored?: RolloutPolicy): number {
  const updateStrategy = { type: "RollingUpdate", rollingUpdate };
  const set = makeDaemonSet("till", { metadata, spec: rollingUpdate ? { updateStrategy } : {} });
  const version = templateHash(set);
  const names = Array.from({ length: 48 }, (_, index) => `b${index}`);
  const fetched = buildReadinessCondition(version, { reason: "Ready", message: "" });
  const pods = names.map((board) => {
    const pod = podForBoard(set, board, "older", board);
    const status = { phase: "Running", conditions: [...readyConditions, fetched] };
    return makePod(board, { metadata: pod.metadata, spec: { ...pod.spec, nodeName: board }, status });
  });
  const limits = buildRolloutLimits(
    { version, attempt: 1, good: "older", phase: "Progressing", stages: [{ name: "rest", members: names }] },
    readRolloutSettings(set, () => stored),
  );
  const { remove, create } = planDaemonSet({
    set,
    nodes: names.map((name) => makeNode(name)),
    pods,
    failedPodsWaitMs: new Map(),
    nowMs: Date.parse("2026-01-02T00:00:00Z"),
    awayMs: new Map(),
    gate: daemonSetRules(version, { ...limits, closedFor: () => undefined }, () => true),
  });
  return remove.length + create.length;
}

it.each<[object | undefined, number]>([
  [undefined, 12],
  [{ maxUnavailable: 2 }, 2],
  [{ maxUnavailable: "100%" }, 12],
  [{ maxUnavailable: 0, maxSurge: 1 }, 1],
])("switches a quarter at a time, or fewer if the DaemonSet says so (%j)", (rollingUpdate, turns) => {
  expect(countTurns(rollingUpdate)).toBe(turns);
});

it("gives way to an object of its name", () => {
  const own = { apiVersion: "bramble.io/v1", kind: "RolloutPolicy", metadata: { name: "gradual" } };
  expect(countTurns(undefined, rolloutPolicyResource.schema.parse(own))).toBe(1);
});

it("is a valid policy, and stands in for no other name", () => {
  const policy = rolloutPolicyResource.schema.parse(resolvePolicy("gradual", undefined));
  expect([...rolloutPolicyResource.validate(policy), ...(rolloutPolicyResource.warnings?.(policy) ?? [])]).toEqual([]);
  expect(resolvePolicy("careful", undefined)).toBeUndefined();
});
