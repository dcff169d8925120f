import { expect, it } from "vitest";
import type { LeftBehind } from "../contract/left-behind.ts";
import { findEnding } from "./remaining-boards.ts";

const ending = (reason: LeftBehind["reason"], restIsDone = true) =>
  findEnding(
    { pods: [], offline: [], steps: [], unready: [], busy: [], leftBehind: [{ board: "b1", reason }], restIsDone },
    false,
  );

it("is a failure only if the version has taken down a board that worked", () => {
  expect(ending("FailedHere")?.isFailure).toBe(true);
  expect(ending("LacksValue")).toMatchObject({ isFailure: false, words: expect.stringContaining("lacks a value: b1") });
});

it("does not end while another board is on its way", () => {
  expect(ending("DidNotWork", false)).toBeUndefined();
});
