import { expect, it } from "vitest";
import { builtInKinds } from "#daemon/lists/kinds.ts";
import { aggregatedDiscovery } from "./aggregated-discovery.ts";

const { resources } = builtInKinds;

it("a version that an extension has taken over is listed once, as the extension serves it", () => {
  const taken = { group: "batch", version: "v1", resources: [] };
  const { items } = aggregatedDiscovery(resources, [taken], "/apis");
  const versions = items.find(({ metadata }) => metadata.name === "batch")?.versions ?? [];
  expect(versions.filter(({ version }) => version === "v1")).toEqual([
    { version: "v1", freshness: "Current", resources: [] },
  ]);
});
