import { expect, it } from "vitest";
import { projectVersionLabel } from "#capabilities/rollouts/contract/projects/membership.ts";
import { globalServices } from "#capabilities/rollouts/contract/projects/revisions.ts";
import { appNameLabel } from "../../contract/annotations.ts";
import { type ProjectFacts, planOwnedObjects } from "./plan.ts";

const nowMs = Date.parse("2027-01-01T01:00:00Z");
const legacy = {
  apiVersion: "apps/v1",
  kind: "DaemonSet",
  metadata: { name: "legacy", labels: { [appNameLabel]: "legacy" } },
  spec: { template: { spec: { nodeName: "retired.bramble.io" } } },
};
const revision = (number: number, name: string) => ({
  number,
  version: `v${number}`,
  applied: {},
  replicated: [],
  template: { metadata: { annotations: globalServices.entry([{ name, version: "a" }]) } },
});

/** The fate of the service that revision 2 has renamed, when the last board has a pod of that revision. */
function decide(ready: string, lastTransitionTime: string, changing: object[] = []) {
  const pod = {
    metadata: { labels: { [projectVersionLabel]: "v2" } },
    spec: {},
    status: { conditions: [{ type: "Ready", status: ready, lastTransitionTime }] },
  };
  const facts: unknown = {
    project: { metadata: {}, spec: { services: [], current: { revision: 2 } }, status: { boards: { changing } } },
    revisions: [revision(1, "legacy"), revision(2, "modern")],
    status: { version: "v2", good: "v2", earlier: "v1" },
    pods: [pod],
    jobs: [],
    nowMs,
  };
  return planOwnedObjects(facts as ProjectFacts, [legacy]).get(legacy);
}

it("keeps a removed service while a board may still return to its revision", () => {
  expect({
    away: decide("False", "2027-01-01T00:00:00Z"),
    justBack: decide("True", "2027-01-01T00:59:59Z"),
    inItsTurn: decide("True", "2027-01-01T00:00:00Z", [{ name: "b2", workedWith: "v1" }]),
    settled: decide("True", "2027-01-01T00:00:00Z"),
  }).toEqual({ away: "keep", justBack: "keep", inItsTurn: "keep", settled: "delete" });
});
