import { expect, it } from "vitest";
import { configMapResource } from "#api/kinds/config-map.ts";
import { requireVersion } from "./put-rules.ts";

it("lets nobody replace a custom resource without the version that he has seen", () => {
  const custom = { ...configMapResource, isCustom: true as const };
  expect(() => requireVersion(custom, { apiVersion: "v1", kind: "Dog", metadata: { name: "a" } })).toThrow(
    "metadata.resourceVersion: Invalid value: 0: must be specified for an update",
  );
  const any = { apiVersion: "v1", kind: "Dog", metadata: { name: "a", resourceVersion: "0" } };
  expect(() => requireVersion(custom, any)).toThrow("must be specified for an update");
  const seen = { apiVersion: "v1", kind: "Dog", metadata: { name: "a", resourceVersion: "1" } };
  expect(() => requireVersion(custom, seen)).not.toThrow();
  expect(() => requireVersion(configMapResource, { ...seen, metadata: { name: "a" } })).not.toThrow();
});
