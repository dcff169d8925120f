import { expect, it } from "vitest";
import { buildOrder } from "#test/support/capabilities/sites/board/test-site.ts";
import { makeNode } from "#test/support/client/objects.ts";
import { standbyOrderSchema } from "../contract/standby-order.ts";
import { PodPlaces } from "./pod-places.ts";

const order = standbyOrderSchema.parse(buildOrder());
const adopted = standbyOrderSchema.parse(buildOrder({ epoch: 2, holder: "b2", standby: undefined }));
const findNode = (name: string) => makeNode(name, { spec: { podCIDR: `10.42.${name.slice(1)}.0/24` } });

function follow(places = new PodPlaces()) {
  return (runner: string, address: string | undefined, { given = order, isLinked = false, nowMs = 0 } = {}) => {
    const endpoint = address === undefined ? undefined : { address, isReady: true };
    const pods = places.update([{ order: given, runner, endpoint }], { node: "b3", findNode, isLinked, nowMs });
    return pods.map(({ pod, replaces }) => `${pod.status.podIP} in place of ${replaces.node}`);
  };
}

it("ignores an address that does not belong to the board that names it", () => {
  expect(follow()("b2", "10.42.3.9")).toEqual(["undefined in place of b1"]);
  expect(follow()("b1", "192.0.2.1")).toEqual([]);
});

it("takes the holder's word only while the fleet sends no endpoints", () => {
  expect(follow()("b1", "10.42.1.7")).toEqual(["10.42.1.7 in place of b1"]);
  expect(follow()("b1", "10.42.1.7", { isLinked: true })).toEqual([]);
});

it("keeps a standby's address while its bramble restarts, and for a moment after the adoption", () => {
  const update = follow();
  const moved = ["10.42.2.2 in place of b1"];
  expect(update("b2", "10.42.2.2")).toEqual(moved);
  expect(update("b2", undefined)).toEqual(moved);
  expect(update("b2", undefined, { given: adopted, isLinked: true })).toEqual(moved);
  expect(update("b2", "10.42.2.2", { given: adopted, isLinked: true, nowMs: 15_000 })).toEqual([]);
});
