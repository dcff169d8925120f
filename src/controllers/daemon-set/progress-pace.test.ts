import { expect, it } from "vitest";
import type { DaemonSetStatus } from "#api/kinds/apps/daemon-set-spec.ts";
import { ProgressPace, progressEveryMs } from "./progress-pace.ts";

const statusWith = (updated: number, more: Partial<DaemonSetStatus> = {}): DaemonSetStatus => ({
  observedGeneration: 2,
  desiredNumberScheduled: 5,
  currentNumberScheduled: 5,
  numberMisscheduled: 0,
  numberReady: 5,
  numberAvailable: 5,
  updatedNumberScheduled: updated,
  ...more,
});

function beginRollout(): ProgressPace {
  const pace = new ProgressPace();
  expect(pace.waitMs("web", statusWith(5, { observedGeneration: 1 }), statusWith(0), 0)).toBe(0);
  return pace;
}

it("lets progress wait for a time that further progress does not extend", () => {
  const pace = beginRollout();
  expect(pace.waitMs("web", statusWith(0), statusWith(1), 100)).toBe(progressEveryMs - 100);
  expect(pace.waitMs("other", statusWith(0), statusWith(1), 100)).toBe(0);
  expect(pace.waitMs("web", statusWith(0), statusWith(2), progressEveryMs)).toBe(0);
  expect(pace.waitMs("web", statusWith(2), statusWith(3), progressEveryMs)).toBe(progressEveryMs);
});

it.each<[string, DaemonSetStatus]>([
  ["the end", statusWith(5)],
  ["a further version", statusWith(0, { observedGeneration: 3 })],
  ["a lost board", statusWith(0, { desiredNumberScheduled: 4 })],
  ["a condition", statusWith(0, { conditions: [{ type: "SuccessorReady", status: "False" }] })],
])("does not let %s wait", (_, next) => {
  expect(beginRollout().waitMs("web", statusWith(0), next, 1)).toBe(0);
});
