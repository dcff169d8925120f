import { expect, it } from "vitest";
import type { Pod } from "#api/kinds/pod.ts";
import { containerOrderAnnotation } from "#api/rules/container-order.ts";
import { makePod } from "#test/support/client/objects.ts";
import { lifecycleAnnotation } from "../contract/lifecycle.ts";
import { describeUnmetDependency } from "./starts-after.ts";

const pod = (metadata: Partial<Pod["metadata"]>, status: Partial<Pod["status"]> = {}): Pod => {
  const made = makePod("a");
  return { ...made, metadata: { ...made.metadata, ...metadata }, status: { ...made.status, ...status } };
};
const ready = { phase: "Running", conditions: [{ type: "Ready", status: "True" }] } satisfies Partial<Pod["status"]>;
const on = (day: number) => ({ creationTimestamp: `2026-01-0${day}T00:00:00Z` });

it.each([
  ["started", [], true],
  ["started", [pod({}, { phase: "Pending" })], true],
  ["started", [pod({}, { phase: "Running" })], false],
  ["healthy", [pod({}, { phase: "Running" })], true],
  ["healthy", [pod({}, ready)], false],
  ["healthy", [pod({ deletionTimestamp: "2026-01-01T00:00:00Z" }, ready)], true],
  ["completed", [pod(on(1), { phase: "Succeeded" }), pod(on(2), { phase: "Running" })], true],
  ["completed", [pod(on(1), { phase: "Failed" }), pod(on(2), { phase: "Succeeded" })], false],
  ["happy", [pod({}, ready)], true],
])("waiting for db=%s, case %#", (state, others, waits) => {
  const waiting = pod({ annotations: { "bramble.io/starts-after": `db=${state}` } });
  expect(describeUnmetDependency(waiting, (app) => (app === "default/db" ? others : [])) !== undefined).toBe(waits);
});

const ended = (exitCode: number) => ({
  phase: "Running" as const,
  containerStatuses: [
    {
      name: "setup",
      image: "",
      imageID: "",
      ready: false,
      restartCount: 0,
      lastState: {},
      state: { terminated: { exitCode } },
    },
  ],
});

it.each([
  ["db=completed", { phase: "Failed" }],
  ["db/setup=completed", ended(1)],
  ["db=healthy", { phase: "Running", conditions: [{ type: "bramble.io/Healthy", status: "False" }] }],
] satisfies [string, Partial<Pod["status"]>][])(
  "%s names a failed pod, or goes on if it is optional",
  (item, status) => {
    const describe = (optional: string[], other: Pod) => {
      const annotations = { "bramble.io/starts-after": item, ...lifecycleAnnotation.entry({ optional }) };
      return describeUnmetDependency(pod({ annotations }), () => [other]);
    };
    expect(describe([], pod({}, status))).toContain("Its pod a has failed");
    expect(describe(["db", "db/setup"], pod({}, status))).toBeUndefined();
    expect(describe(["db", "db/setup"], pod({}, { phase: "Running" }))).toContain("waiting until db");
  },
);

it("waits only for the named container of a shared pod", () => {
  const waiting = pod({ annotations: { "bramble.io/starts-after": "db/setup=completed" } });
  expect(describeUnmetDependency(waiting, () => [pod({}, ended(0))])).toBeUndefined();
});

it("says that a service is stopped, or goes on if it is optional", () => {
  const stopped = pod({ annotations: containerOrderAnnotation.entry({ action: "stop", serial: "1" }) }, ready);
  const describe = (optional: string[]) => {
    const annotations = { "bramble.io/starts-after": "db=healthy", ...lifecycleAnnotation.entry({ optional }) };
    return describeUnmetDependency(pod({ annotations }), () => [stopped]);
  };
  expect(describe([])).toContain("It is stopped");
  expect(describe(["db"])).toBeUndefined();
});
