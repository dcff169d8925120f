import { expect, it } from "vitest";
import { refusalOf } from "./trial-runner.ts";

it("names the card, if a change has failed because that is read-only", () => {
  const error = Object.assign(new Error("EROFS: read-only file system, symlink '/etc/localtime.new'"), {
    code: "EROFS",
  });
  expect(refusalOf(error).message).toMatch(/localtime.*mount the disk writable again or replace it$/);
});
