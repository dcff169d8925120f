import { expect, it } from "vitest";
import { makeVolume } from "#test/support/client/objects.ts";
import { isTiedByUse } from "./host-path-boards.ts";
import { nodeAffinityForBoard } from "./volume-board.ts";

const shared = { accessModes: ["ReadWriteMany"] };

it.each<[string, object, Record<string, string>, boolean]>([
  ["for one board", {}, {}, true],
  ["for many boards, bound by this release", shared, { "bramble.io/used-on": "" }, true],
  ["for many boards, bound by an earlier release", shared, {}, false],
  ["that is only read", { accessModes: ["ReadOnlyMany"] }, {}, false],
  ["that names its boards", { nodeAffinity: nodeAffinityForBoard("b1") }, {}, false],
])("a host path %s", (_, more, annotations, isTied) => {
  const spec = { local: undefined, hostPath: { path: "/srv" }, ...more };
  expect(isTiedByUse(makeVolume("pv", { metadata: { annotations }, spec, status: { phase: "Bound" } }))).toBe(isTied);
});
