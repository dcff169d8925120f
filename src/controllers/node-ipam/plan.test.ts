import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { type Prefix, parsePrefix } from "#lib/ipv4.ts";
import { makeNode } from "#test/support/client/objects.ts";
import { planNodeIpam } from "./plan.ts";

/** 10.42.0.0/16 */
const fleet: Prefix = { base: 0x0a_2a_00_00, bits: 16 };

const node = (name: string, index?: number) =>
  makeNode(name, { ...(index !== undefined && { spec: { podCIDR: `10.42.${index}.0/24` } }) });

const fresh = (count: number) =>
  Array.from({ length: count }, (_, index) => node(`new${String(index).padStart(4, "0")}`));

describe("planNodeIpam", () => {
  it.each([
    {
      story: "the first boards leave the range of hotspots free",
      nodes: [node("b2"), node("b1")],
      assigned: { b1: "10.42.1.0/24", b2: "10.42.2.0/24" },
    },
    {
      story: "behind the highest, not into the gap of a board just deleted",
      nodes: [node("b1", 0), node("b3", 2), node("b4")],
      assigned: { b4: "10.42.3.0/24" },
    },
    {
      story: "into a gap once the end is reached",
      nodes: [node("b1", 0), node("b2", 255), node("b3")],
      assigned: { b3: "10.42.1.0/24" },
    },
    {
      story: "past the range of hotspots, when it is the first gap",
      nodes: [node("b2", 255), node("b3")],
      assigned: { b3: "10.42.1.0/24" },
    },
    { story: "a board keeps the range of hotspots", nodes: [node("b1", 0)], assigned: {} },
    { story: "nothing for boards that have one", nodes: [node("b1", 7)], assigned: {} },
  ])("$story", ({ nodes, assigned }) => {
    const plan = planNodeIpam(fleet, nodes);
    expect(Object.fromEntries(plan.assign.map((one) => [one.node.metadata.name, one.podCIDR]))).toEqual(assigned);
  });

  it("gives smaller ranges as the fleet's fills: 110 pods on each of 256 boards, and 1,024 boards at all", () => {
    const plan = planNodeIpam(fleet, fresh(1025));
    const sizes = Map.groupBy(plan.assign, ({ podCIDR }) => podCIDR.split("/")[1]);
    expect(Array.from(sizes, ([bits, { length }]) => [bits, length])).toEqual([
      ["24", 32],
      ["25", 224],
      ["26", 128],
      ["27", 640],
    ]);
    expect(plan.assign.findIndex(({ podCIDR }) => podCIDR.startsWith("10.42.0."))).toBe(1016);
    expect(plan.conditions.map(({ node }) => node.metadata.name)).toEqual(["new1024"]);
  });

  it("leaves the boards of a fleet that has a /24 for each alone, and fits others in behind them", () => {
    const old = Array.from({ length: 250 }, (_, index) => node(`old${index}`, index));
    const plan = planNodeIpam(fleet, [...old, ...fresh(48)]);
    expect(plan.assign[0]?.podCIDR).toBe("10.42.250.0/27");
    expect([plan.assign.length, plan.conditions]).toEqual([48, []]);
  });

  it("says once that nothing is left and what to do, and once that there is again", () => {
    const full = Array.from({ length: 256 }, (_, index) => node(`old${index}`, index));
    const [told] = planNodeIpam(fleet, [...full, node("late")]).conditions;
    expect(told?.condition).toMatchObject({ type: "NetworkUnavailable", status: "True", reason: "CIDRNotAvailable" });
    expect(told?.condition.message).toContain("left in 10.42.0.0/16: delete the Nodes of boards that are gone");
    const late = makeNode("late", { status: { conditions: [told?.condition] } });
    expect(planNodeIpam(fleet, [...full, late]).conditions).toEqual([]);

    const served = makeNode("late", { spec: { podCIDR: "10.42.3.0/27" }, status: late.status });
    const [over] = planNodeIpam(fleet, [...full.slice(4), served]).conditions;
    expect(over?.condition).toMatchObject({ status: "False", message: "the board's pods have 10.42.3.0/27" });
  });

  it("gives no address twice, serves whoever fits, and has nothing left to do", async () => {
    const boards = fc.tuple(
      fc.uniqueArray(fc.integer({ min: 0, max: 255 }), { maxLength: 256 }),
      fc.integer({ min: 0, max: 100 }),
    );
    await fc.assert(
      fc.property(boards, ([used, newcomers]) => {
        const old = used.map((index) => node(`old${index}`, index));
        const plan = planNodeIpam(fleet, [...old, ...fresh(newcomers)]);
        const after = [
          ...old,
          ...plan.assign.map((one) => makeNode(one.node.metadata.name, { spec: { podCIDR: one.podCIDR } })),
        ];
        const ranges = after
          .map(({ spec }) => parsePrefix(spec.podCIDR ?? "") ?? fleet)
          .sort((one, other) => one.base - other.base);
        for (const [index, range] of ranges.entries())
          expect(range.base + 2 ** (32 - range.bits)).toBeLessThanOrEqual(ranges[index + 1]?.base ?? 0x0a_2b_00_00);
        const leftOver = 8 * (256 - used.length);
        if (newcomers <= leftOver) expect(plan.assign).toHaveLength(newcomers);
        expect(planNodeIpam(fleet, after).assign).toEqual([]);
      }),
      { numRuns: 50 },
    );
  });
});
