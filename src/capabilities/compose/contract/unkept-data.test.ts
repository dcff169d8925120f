import { expect, it } from "vitest";
import { describeUnkeptData } from "./unkept-data.ts";

it("warns of a pod that has data outside a claim, while that pod runs", () => {
  const conditions = [
    { type: "bramble.io/ImageVolumesKept", status: "False", message: "the data in /data is in no claim" },
  ];
  const pod = { metadata: {}, status: { phase: "Running", conditions } };
  expect(describeUnkeptData([{ metadata: {}, status: {} }, pod])).toBe("The data in /data is in no claim.");
  expect(describeUnkeptData([{ ...pod, metadata: { deletionTimestamp: "2027-01-01T00:00:00Z" } }])).toBeUndefined();
});
