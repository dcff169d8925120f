import { expect, it } from "vitest";
import { converted } from "#test/support/capabilities/compose/contract/converted.ts";

it("a build that 0.9.0 has kept by its service gives the same objects as one by its image", () => {
  const file = "services: {web: {image: shop:1, build: .}}";
  const withBuild = (key: string) => converted(file, { builds: new Map([[key, "sha256:1"]]) }).all;
  expect(withBuild("web")).toEqual(withBuild("docker.io/library/shop:1"));
  expect(withBuild("web")).not.toEqual(withBuild("other"));
});
