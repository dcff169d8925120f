import { expect, it } from "vitest";
import { makePod } from "#test/support/client/objects.ts";
import { podDemand } from "./resource-demand.ts";

const container = (name: string, memory: string, more: object = {}) => ({
  name,
  image: "a:1",
  resources: { requests: { memory, cpu: "100m" } },
  ...more,
});

it("adds sidecars to the containers that they run beside", () => {
  const initContainers = [container("sidecar", "64Mi", { restartPolicy: "Always" }), container("init", "32Mi")];
  const pod = makePod("a", { spec: { initContainers, containers: [container("main", "128Mi")] } });
  expect(podDemand(pod)).toEqual({ cpuMilli: 200, memoryBytes: 192 * 1024 ** 2, pods: 1, others: new Map() });
});
