import { expect, it } from "vitest";
import { podSchema } from "#api/kinds/pod.ts";
import { mountsData } from "./mounted-data.ts";

it.each([
  ["/var/lib/bramble-compose/shop/data", "b1", true],
  ["/var/lib/bramble-compose/shop/data/logs/", "b1", true],
  ["/var/lib/bramble-compose/shop", "b1", true],
  ["/var/lib/bramble-compose/shop/data", "b2", false],
  ["/var/lib/bramble-compose/shop/database", "b1", false],
  ["/var/lib/bramble-compose/farm/data", "b1", false],
  ["/var/lib", "b1", false],
])("the hostPath %s on %s leads to the claim shop/data.b1: %s", (path, nodeName, expected) => {
  const spec = { nodeName, containers: [{ name: "a", image: "a" }], volumes: [{ name: "v", hostPath: { path } }] };
  const pod = podSchema.parse({ apiVersion: "v1", kind: "Pod", metadata: { name: "run", namespace: "ops" }, spec });
  expect(mountsData(pod, [{ namespace: "shop", name: "data.b1" }])).toBe(expected);
});
