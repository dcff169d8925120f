import { expect, it } from "vitest";
import { readRestoreRequest, restoreAnnotations } from "./restoring.ts";

const request = { schedule: "nightly", backup: "0000000a" };
const order = { "bramble.io/restore-from": '{"schedule":"nightly","backup":"0000000a"}' };
const hold = { "bramble.io/copying": "restoring from backup nightly/0000000a" };

it("writes the order, and the sentence that an earlier leader reads", () => {
  expect(restoreAnnotations(request)).toEqual({ ...order, ...hold });
});

it.each([
  ["a request", { ...order, ...hold }, request],
  ["the request of an earlier command", hold, request],
  ["a damaged order", { "bramble.io/restore-from": "{", ...hold }, request],
  ["a request that was ended", order, undefined],
  ["a claim that is now held for a move", { ...order, "bramble.io/copying": "moving to b2" }, undefined],
  [
    "a request that an earlier command has replaced",
    { ...order, "bramble.io/copying": "restoring from backup nightly/0000000b" },
    { schedule: "nightly", backup: "0000000b" },
  ],
])("reads %s", (_, annotations, expected) => {
  expect(readRestoreRequest({ metadata: { annotations } })).toEqual(expected);
});
