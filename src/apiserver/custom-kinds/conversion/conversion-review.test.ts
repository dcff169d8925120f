import { expect, it } from "vitest";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { parseConversionResponse } from "./conversion-review.ts";

const before = {
  apiVersion: "example.com/v1",
  kind: "Site",
  metadata: {
    name: "one",
    namespace: "default",
    uid: "u",
    generation: 3,
    creationTimestamp: "2026-01-02T03:04:05Z",
    labels: { a: "b" },
    annotations: { c: "d" },
    finalizers: ["example.com/site"],
    ownerReferences: [{ apiVersion: "v1", kind: "ConfigMap", name: "owner", uid: "o" }],
  },
  spec: { host: "a", port: 80 },
};

function convert(after: object): ApiObject | undefined {
  const response = { uid: "r", result: { status: "Success" }, convertedObjects: [after] };
  const answer = JSON.stringify({ kind: "ConversionReview", apiVersion: "apiextensions.k8s.io/v1", response });
  return parseConversionResponse(answer, { uid: "r", desiredAPIVersion: "example.com/v2", objects: [before] })[0];
}

it("what a conversion loses of the metadata is kept, but for labels and annotations; other fields are its own matter", () => {
  const { name, namespace, uid } = before.metadata;
  const after = { apiVersion: "example.com/v2", kind: "Site", metadata: { name, namespace, uid }, spec: { host: "a" } };
  const { labels: _, annotations: __, ...kept } = before.metadata;
  expect(convert(after)).toEqual({ ...after, metadata: kept });
  const labels = { a: "c" };
  const changed = { ...after.metadata, labels, generation: 1, finalizers: ["example.com/other"] };
  expect(convert({ ...after, metadata: changed })).toEqual({ ...after, metadata: { ...kept, labels } });
});

it("a conversion that loses the metadata as a whole, or the name, is refused", () => {
  const after = { apiVersion: "example.com/v2", kind: "Site", spec: {} };
  expect(() => convert(after)).toThrow("metadata is missing");
  expect(() => convert({ ...after, metadata: {} })).toThrow("must have the same name: one != ");
});
