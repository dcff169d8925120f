import { expect, it } from "vitest";
import { findListedRoot } from "./path-key.ts";

it.each([
  [["/srv", "shed:/srv/db/"], "/srv/db"],
  [["/"], "/"],
  [["/sr", "attic:/srv", "/srv/db/below"], undefined],
])("spec.hostPaths %j has shed:/srv/db by %s", (hostPaths, root) => {
  expect(findListedRoot(hostPaths, { board: "shed", path: "/srv/db" })).toBe(root);
});
