import { expect, it } from "vitest";
import { parseOrRefuse } from "../parse-object.ts";
import { persistentVolumeClaimResource } from "./persistent-volume-claim.ts";

const claimOf = (storage: string) =>
  parseOrRefuse(persistentVolumeClaimResource, {
    metadata: { name: "data", namespace: "default" },
    spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage } } },
    status: { phase: "Bound" },
  });

it.each([
  ["1Gi", []],
  ["1024Mi", []],
  ["2Gi", []],
  ["512Mi", ["field can not be less than previous value"]],
])("a claim for 1Gi that asks for %s is told %j", (storage, messages) => {
  const causes = persistentVolumeClaimResource.validateUpdate(claimOf(storage), claimOf("1Gi"));
  expect(causes.map(({ message }) => message.replace(/^Forbidden: /, ""))).toEqual(messages);
});

it("a claim whose volume could not grow may ask for less again, but not for less than it has", () => {
  const stuck = { ...claimOf("9Ti"), status: { phase: "Bound" as const, capacity: { storage: "1Gi" } } };
  expect(persistentVolumeClaimResource.validateUpdate(claimOf("1Gi"), stuck)).toEqual([]);
  const [cause] = persistentVolumeClaimResource.validateUpdate(claimOf("512Mi"), stuck);
  expect(cause?.message).toMatch(/field can not be less than status\.capacity$/);
});
