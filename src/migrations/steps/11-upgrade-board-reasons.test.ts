import { expect, it } from "vitest";
import { decodeObject } from "#apiserver/storage/object-codec.ts";
import type { Revision } from "#store/types.ts";

const boards = [
  { name: "b1", state: "Skipped", message: "it is skipped on request" },
  { name: "b2", state: "Skipped", message: "no stage of the policy includes it" },
  { name: "b3", state: "Waiting", message: "busy: a sale" },
];
const read = (apiVersion: string) =>
  decodeObject(
    JSON.stringify({ kind: "Upgrade", apiVersion, metadata: { name: "fleet" }, status: { boards } }),
    1 as Revision,
  );

it("an Upgrade that 0.9.0 has stored is read with its boards' reasons", () => {
  const [first, second, third] = boards;
  const expected = [{ ...first, reason: "OnRequest" }, second, { ...third, reason: "Busy" }];
  expect(read("bramble.io/v1")).toHaveProperty("status.boards", expected);
});

it("a custom kind of the same name stays as it is", () => {
  expect(read("example.org/v1")).toHaveProperty("status.boards", boards);
});
