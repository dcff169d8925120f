import { expect, it } from "vitest";
import { defaultUpkeep } from "#api/rules/node-pressure/upkeep-settings.ts";
import { testFacts } from "#test/support/agent/test-board.ts";
import { buildNode } from "./board-node.ts";

const state = {
  node: "b1",
  facts: testFacts,
  address: undefined,
  podCidr: undefined,
  version: "test",
  engine: undefined,
  health: [],
  upkeep: defaultUpkeep,
  images: undefined,
  annotations: {},
};

it.each([
  [undefined, "110"],
  ["10.42.1.0/24", "110"],
  ["10.42.1.128/25", "110"],
  ["10.42.1.64/26", "61"],
  ["10.42.1.32/27", "29"],
])("a board with %s has room for %s pods", (podCidr, pods) => {
  expect(buildNode({ ...state, podCidr }, [], 0).status.allocatable).toMatchObject({ pods });
});

it("pods can request all memory but 128 MiB, as in every release", () => {
  const memory = `${(testFacts.memoryBytes - 128 * 1024 ** 2) / 1024}Ki`;
  expect(buildNode(state, [], 0).status.allocatable).toMatchObject({ memory });
});

it("a board is found by the former names of its labels, too, as older manifests select it", () => {
  expect(buildNode(state, [], 0).metadata.labels).toMatchObject({
    "beta.kubernetes.io/arch": testFacts.arch,
    "beta.kubernetes.io/os": "linux",
  });
});

it("a condition has the time of its last change, so that nothing is written while nothing changes", () => {
  const { conditions: first = [] } = buildNode(state, [], 0).status;
  expect(first).toHaveLength(5);
  for (const { lastHeartbeatTime } of first) expect(lastHeartbeatTime).toBe("1970-01-01T00:00:00Z");
  expect(buildNode(state, first, 3_600_000).status.conditions).toEqual(first);
});
