import { expect, it } from "vitest";
import { fleetObject } from "#boards/slice/reductions.ts";
import { hasTooOldVoter } from "./voter-abilities.ts";

it.each([
  ["0.8.0", true],
  ["0.9.0", false],
  ["0.10.0", false],
  [undefined, false],
])("a slice shows whether a voter of %s is too old", (version, isTooOld) => {
  const voters = [
    { node: "b1", address: "10.99.0.1:8883", version: "0.10.0" },
    { node: "b2", address: "10.99.0.2:8883", version },
  ];
  expect(hasTooOldVoter([fleetObject(voters)])).toBe(isTooOld);
});
