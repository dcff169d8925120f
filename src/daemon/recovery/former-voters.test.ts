import { expect, it } from "vitest";
import { fleetObject } from "#boards/slice/reductions.ts";
import { dismissedVotersOfSlice, formerVotersOfSlice } from "#platform/board/read-slice.ts";
import { describeForBoards } from "./former-voters.ts";

const voters = [{ node: "b2", address: "10.99.0.2:8883" }];
const former = { id: "b1.0000000a", node: "b1", address: "10.99.0.1:8883", proof: "signed" };

it("a board learns the former voters from its slice, and other fleets' slices lack the field", () => {
  const usual = fleetObject(voters, describeForBoards([]));
  const recovered = fleetObject(voters, describeForBoards([former]));
  expect(formerVotersOfSlice([recovered])).toEqual(["b1.0000000a"]);
  expect(recovered.metadata.resourceVersion).not.toBe(usual.metadata.resourceVersion);
  expect(usual).toHaveProperty("spec", { voters: [expect.anything()] });
});

it("boards carry the proof of a dismissal until the voter's machine has returned without its vote", () => {
  const sought = fleetObject(voters, describeForBoards([former]));
  const settled = fleetObject(voters, describeForBoards([{ ...former, isSettled: true }]));
  expect(dismissedVotersOfSlice([sought])).toEqual([{ id: former.id, address: former.address, proof: "signed" }]);
  expect([dismissedVotersOfSlice([settled]), formerVotersOfSlice([settled])]).toEqual([[], [former.id]]);
  expect(settled.metadata.resourceVersion).not.toBe(sought.metadata.resourceVersion);
});
