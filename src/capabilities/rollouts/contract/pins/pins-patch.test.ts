import { expect, it } from "vitest";
import { pinnedBoards, readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import { unreadablePinsWarnings } from "./describe-pins.ts";
import { pinsPatch } from "./pins-patch.ts";

const since = "2026-03-01T10:00:00Z";
const workload = {
  metadata: { resourceVersion: "7", annotations: pinnedBoards.entry([{ boards: ["a", "b"], version: "one", since }]) },
};
const patchWith = (entries: readonly object[] | null) => ({
  metadata: { resourceVersion: "7", annotations: { [pinnedBoards.key]: entries && JSON.stringify(entries) } },
});

it("changes only the named boards, and keeps the age of a pin that stays", () => {
  const changes = new Map(Object.entries({ a: "one", b: "two", c: "two" }));
  expect(pinsPatch(workload, changes)).toEqual(
    patchWith([
      { boards: ["a"], version: "one", since },
      { boards: ["b", "c"], version: "two" },
    ]),
  );
});

it("removes the annotation with the last pin", () => {
  expect(pinsPatch(workload, new Map(Object.entries({ a: undefined, b: undefined })))).toEqual(patchWith(null));
});

it("reads no pins from an unreadable annotation, and warns of it", () => {
  const damaged = { metadata: { name: "till", namespace: "shop", annotations: { [pinnedBoards.key]: "b1=3" } } };
  expect(readBoardPins(damaged).size).toBe(0);
  expect(unreadablePinsWarnings(damaged)).toEqual([
    expect.stringContaining("`bramble rollout unpin daemonset/till -n shop --all-boards`"),
  ]);
  expect(unreadablePinsWarnings({ metadata: { ...workload.metadata, name: "till" } })).toEqual([]);
});
