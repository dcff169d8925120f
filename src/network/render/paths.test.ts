/** Both ends of every pair choose the same path, whatever their Nodes say. */
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { siteLabel } from "#api/board-labels.ts";
import { type Place, placeReport } from "#api/board-place.ts";
import { endpointAnnotation, placeAnnotation, publicKeyAnnotation } from "#api/mesh-annotations.ts";
import { type MeshNode, type MeshVoter, planMesh } from "./mesh.ts";

const key = (index: number) => `${String(index).padStart(42, "A")}A=`;

function node(index: number, annotations: Record<string, string>, site?: string): MeshNode {
  const own = { [publicKeyAnnotation]: key(index), [endpointAnnotation]: `192.168.1.${index + 2}:51820` };
  const labels = site === undefined ? {} : { [siteLabel]: site };
  return {
    metadata: { name: `b${index}`, labels, annotations: { ...own, ...annotations } },
    spec: { podCIDR: `10.42.${index}.0/24` },
  };
}

function findPeer(from: number, to: number, nodes: readonly MeshNode[], voters: readonly MeshVoter[]) {
  const mesh = planMesh({ self: `b${from}`, ownPublicKey: key(from), fleetCidr: "10.42.0.0/16", nodes, voters });
  return mesh.peers.find((peer) => peer.node === `b${to}`);
}

const behind = (router: string) => placeReport.entry({ lan: "192.168.1.0/24", router });
const oneVoter = [{ node: "b0" }];

it("both boards choose the same relay, and agree which of them must be called", async () => {
  const names = fc.subarray(["b0", "b1", "b2", "b3", "b4"]);
  const lans = fc.subarray(["a r", "a s", "b r"]);
  const place: fc.Arbitrary<Place> = fc.record(
    {
      lan: fc.constantFrom("a", "b"),
      router: fc.constantFrom("r", "s"),
      missedVoters: names,
      seenBy: names,
      relayed: names,
      reachedLans: lans,
    },
    { requiredKeys: ["lan"] },
  );
  const board = fc.record({
    place: fc.option(place),
    site: fc.constantFrom(undefined, "x", "y"),
  });
  const boards = fc.array(board, { minLength: 5, maxLength: 5 });
  await fc.assert(
    fc.property(boards, fc.array(fc.boolean(), { minLength: 1, maxLength: 3 }), (all, offline) => {
      const nodes = all.map(({ place, site }, index) => node(index, place ? placeReport.entry(place) : {}, site));
      const voters = offline.map((isOffline, index) => ({ node: `b${index}`, isOffline }));
      for (const [one, other] of [
        [0, 1],
        [0, 4],
        [2, 3],
        [3, 4],
      ] as const) {
        const [there, back] = [findPeer(one, other, nodes, voters), findPeer(other, one, nodes, voters)];
        expect(there?.via).toBe(back?.via);
        expect(there?.quiet.isDirect).toBe(back?.quiet.isDirect);
        expect(there?.quiet.shielded === "self").toBe(back?.quiet.shielded === "peer");
      }
    }),
  );
});

it("routers tell two sites with the same addresses apart, and so do labels", () => {
  const relayOf = (...pair: MeshNode[]) => findPeer(1, 2, [node(0, behind("home")), ...pair], oneVoter)?.via;
  expect(relayOf(node(1, behind("a")), node(2, behind("a")))).toBeUndefined();
  expect(relayOf(node(1, behind("a")), node(2, behind("b")))).toBe("b0");
  expect(relayOf(node(1, behind("a"), "barn"), node(2, behind("a"), "mill"))).toBe("b0");
});

it("labels tell two sites apart also if the voter stands at one of them", () => {
  const nodes = [node(0, behind("a"), "barn"), node(1, behind("a"), "barn"), node(2, behind("a"), "mill")];
  expect(findPeer(1, 2, nodes, oneVoter)?.via).toBe("b0");
  expect(findPeer(0, 2, nodes, oneVoter)?.quiet.shielded).toBe("peer");
});

it.each([
  ["has no place", {}],
  ["has a damaged place", { [placeAnnotation]: "{" }],
])("both boards try the direct path if one %s", (_, annotations) => {
  const nodes = [node(0, behind("home")), node(1, behind("a")), node(2, annotations)];
  for (const peer of [findPeer(1, 2, nodes, oneVoter), findPeer(2, 1, nodes, oneVoter)])
    expect(peer?.quiet).toMatchObject({ isDirect: true, shielded: undefined });
});
