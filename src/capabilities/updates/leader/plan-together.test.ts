import { expect, it } from "vitest";
import { takenAnnotation } from "#api/rules/images/template-images.ts";
import type { Loose } from "#test/support/apiserver/test-api.ts";
import { planKeeping } from "./plan-together.ts";

it("remembers the whole set, if a leader has fallen after it withdrew the first order", () => {
  const [owner, update, claims] = ["deployment.web", "u1", ["pgdata", "uploads"]];
  const taken = { container: "web", written: "web:1", image: "web:2", build: "", kept: { update, from: "web:1" } };
  const template = {
    metadata: { annotations: takenAnnotation.entry([taken]) },
    spec: { containers: [{ name: "web", image: "web:2" }] },
  };
  const reports = [{ update, round: 1, state: "kept" }];
  const snapshot: Loose = {
    workload: { kind: "Deployment", spec: { template } },
    volumes: [
      { claim: "pgdata", reports },
      { claim: "uploads", reports, order: { owner, update, together: { round: 1, stage: "resume", claims } } },
    ],
    pods: { waiting: [update], bound: [] },
  };
  expect(planKeeping(snapshot, owner)?.status.kept?.claims).toEqual(claims);
});
