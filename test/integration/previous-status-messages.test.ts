import { expect, it } from "vitest";
import { podSchema } from "#api/kinds/pod.ts";
import {
  needsClaimsMessage,
  needsClaimsReason,
  volumesAwaitingClaims,
} from "#capabilities/compose/contract/image-volumes.ts";
import { buildReadinessCondition, readNextVersionReadiness } from "#capabilities/rollouts/contract/next-version.ts";

const podWith = (status: object) =>
  podSchema.parse({
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "db" },
    spec: { containers: [{ name: "main", image: "db" }] },
    status,
  });

it.each([{ nextVersion: undefined }, { message: "no link" }])(
  "reads an answer to an announcement with %o",
  (change) => {
    const readiness = { reason: "FetchDelayed", message: "no link" } as const;
    const pod = podWith({ conditions: [{ ...buildReadinessCondition("two", readiness), ...change }] });
    expect(readNextVersionReadiness(pod, "two")).toEqual(readiness);
    expect(readNextVersionReadiness(pod, "three")).toBeUndefined();
  },
);

it.each([{ message: needsClaimsMessage(["/data"]) }, { volumePaths: ["/data"] }])(
  "finds the VOLUMEs in %o",
  (facts) => {
    const state = { waiting: { reason: needsClaimsReason, ...facts } };
    const containerStatuses = [{ name: "main", state, ready: false, restartCount: 0, image: "", imageID: "" }];
    expect(volumesAwaitingClaims(podWith({ containerStatuses }))).toEqual([{ container: "main", path: "/data" }]);
  },
);
