/** Each start of Podman's service writes to the disk, so an idle board's regular checks must not start it again and again. */
import { expect, it } from "vitest";
import { checkSpaceMs } from "#agent/disk/watch-disk-space.ts";
import { checkImagesMs } from "#capabilities/sites/board/board-standbys.ts";
import { idleSeconds } from "#platform/podman/podman-files.ts";

it.each([
  ["a standby's images", checkImagesMs],
  ["a disk that is nearly full", checkSpaceMs],
])("Podman's service stays between two checks of %s", (_, everyMs) => {
  expect(idleSeconds * 1_000).toBeGreaterThan(everyMs);
});
