import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { Toleration } from "#api/kinds/affinity.ts";
import type { Taint } from "#api/kinds/taint.ts";
import { makePod } from "#test/support/client/objects.ts";
import { planTaintEviction } from "./plan.ts";

const startMs = Date.parse("2026-01-01T00:00:00Z");
const dust: Taint = { key: "dust", value: "yes", effect: "NoExecute" };
const unreachable: Taint = { key: "node.kubernetes.io/unreachable", effect: "NoExecute" };

interface Case {
  readonly taints?: readonly Taint[];
  readonly tolerations?: readonly Toleration[];
  readonly status?: Record<string, unknown>;
  readonly metadata?: Record<string, unknown>;
  readonly tied?: boolean;
}

/** `now`, seconds to wait, or `stays`, some seconds after the taints came. */
function outcome({ taints = [dust], tolerations = [], status, metadata, tied = false }: Case, afterSeconds = 0) {
  const pod = makePod("web", {
    metadata: { creationTimestamp: "2025-12-01T00:00:00Z", ...metadata },
    spec: { nodeName: "b1", tolerations },
    status: status ?? {},
  });
  const timed = taints.map((taint) => ({ taint, sinceMs: startMs }));
  const { evict, recheckMs } = planTaintEviction(timed, [pod], () => tied, startMs + afterSeconds * 1000);
  if (evict.length > 0) return "now";
  return recheckMs === undefined ? "stays" : recheckMs / 1000;
}

const bears = (taint: Taint, tolerationSeconds?: number): Toleration => ({
  key: taint.key,
  operator: "Exists",
  effect: "NoExecute",
  ...(tolerationSeconds !== undefined && { tolerationSeconds }),
});

describe("planTaintEviction", () => {
  it.each<[string, Case, number | string, number?]>([
    ["a taint that the pod does not bear", {}, "now"],
    ["one that it bears for ever", { tolerations: [bears(dust)] }, "stays"],
    ["one that it bears for a while", { tolerations: [bears(dust, 30)] }, 20, 10],
    ["… which is over", { tolerations: [bears(dust, 30)] }, "now", 30],
    ["one that it bears for no time", { tolerations: [bears(dust, 0)] }, "now"],
    ["the first of two tolerations counts", { tolerations: [bears(dust), bears(dust, 0)] }, "stays"],
    [
      "the shorter of two taints counts",
      { taints: [dust, unreachable], tolerations: [bears(dust, 30), bears(unreachable, 60)] },
      30,
    ],
    ["a lost board", { taints: [unreachable], tolerations: [bears(unreachable, 60)] }, 60],
    ["… which the pod leaves at once", { taints: [unreachable], tolerations: [bears(unreachable, 0)] }, "now"],
    ["… which has the pod's data", { taints: [unreachable], tied: true }, "stays", 3600],
    ["data does not keep a pod from any other taint's effect", { tied: true }, "now"],
    ["a pod that has ended", { status: { phase: "Succeeded" } }, "stays"],
    ["a pod that is deleted", { metadata: { deletionTimestamp: "2026-01-01T00:00:00Z" } }, "stays"],
    [
      "a pod that came later",
      {
        tolerations: [bears(dust, 30)],
        status: { conditions: [{ type: "PodScheduled", status: "True", lastTransitionTime: "2026-01-01T00:01:00Z" }] },
      },
      25,
      65,
    ],
    ["a taint from a clock ahead of ours", { tolerations: [bears(dust, 30)] }, 30, -500],
  ])("%s", (_, how, expected, afterSeconds) => {
    expect(outcome(how, afterSeconds)).toBe(expected);
  });

  it("looks again exactly when the next pod has to go", async () => {
    const seconds = fc.option(fc.integer({ min: 0, max: 100 }), { nil: undefined });
    await fc.assert(
      fc.property(fc.array(seconds, { minLength: 1, maxLength: 8 }), (all) => {
        const pods = all.map((each, index) => makePod(`p${index}`, { spec: { tolerations: [bears(dust, each)] } }));
        const timed = [{ taint: dust, sinceMs: startMs }];
        let left = pods;
        let nowMs = startMs;
        for (let looks = 0; looks <= all.length; looks += 1) {
          const { evict, recheckMs } = planTaintEviction(timed, left, () => false, nowMs);
          left = left.filter((pod) => !evict.includes(pod));
          if (recheckMs === undefined) break;
          expect(planTaintEviction(timed, left, () => false, nowMs + recheckMs - 1).evict).toEqual([]);
          nowMs += recheckMs;
        }
        expect(left).toHaveLength(all.filter((each) => each === undefined).length);
      }),
      { numRuns: 100 },
    );
  });
});
