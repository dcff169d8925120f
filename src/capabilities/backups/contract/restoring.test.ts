import { expect, it } from "vitest";
import { holdEntries, holdReasons } from "#capabilities/volumes/contract/claim-holds.ts";
import { readRestoreRequest, restoreAnnotations } from "./restoring.ts";

const request = { schedule: "nightly", backup: "0000000a" };
const order = { "bramble.io/restore-from": '{"schedule":"nightly","backup":"0000000a"}' };
const hold = holdEntries(holdReasons.restoreBackup(request));

it("writes the order, and the hold", () => {
  expect(restoreAnnotations(request)).toEqual({ ...order, ...hold });
});

it.each([
  ["a request", { ...order, ...hold }, request],
  ["a request without details", hold, request],
  ["a damaged order", { "bramble.io/restore-from": "{", ...hold }, request],
  [
    "a request that was ended",
    { ...order, "bramble.io/hold-purpose": hold["bramble.io/hold-purpose"] ?? "" },
    undefined,
  ],
  ["a claim that is now held for a move", { ...order, ...hold, "bramble.io/copying": "moving to b2" }, undefined],
  [
    "a request whose details are those of another",
    { ...order, ...holdEntries(holdReasons.restoreBackup({ ...request, backup: "0000000b" })) },
    { schedule: "nightly", backup: "0000000b" },
  ],
])("reads %s", (_, annotations, expected) => {
  expect(readRestoreRequest({ metadata: { annotations } })).toEqual(expected);
});
