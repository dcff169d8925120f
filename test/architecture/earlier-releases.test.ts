import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";

const source = join(import.meta.dirname, "../../src");
/** A version that is no part of an address, or the words for a release other than this one. */
const earlierRelease = /(?<![\d.])0\.[1-9]\.\d(?![.\d])|\b(earlier|older|old|former) releases?\b/i;

it("only the migrations and the previous release's folder name an earlier release", () => {
  const files = globSync("**/*.{ts,tsx}", { cwd: source }).filter(
    (file) => !/^(migrations|previous-release)\/|\.test\.ts$/.test(file),
  );
  const found = files.flatMap((file) =>
    readFileSync(join(source, file), "utf8")
      // A sentence may go on in the next line of a comment.
      .replaceAll(/\n\s*(\*|\/\/) /g, " ")
      .split("\n")
      .filter((line) => earlierRelease.test(line))
      .map((line) => `${file}: ${line.trim()}`),
  );
  expect(files.length).toBeGreaterThan(1_000);
  expect(found).toEqual([]);
});
