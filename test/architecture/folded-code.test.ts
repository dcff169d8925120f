/** Refuses two ways of saving lines at the reader's cost. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";

const root = join(import.meta.dirname, "../..");

const folds: readonly { readonly pattern: RegExp; readonly remedy: string }[] = [
  { pattern: /\.\.\.\{/, remedy: "write each property on a line of its own" },
  { pattern: /\b(const|let) \[[^\]\n]*\] = \[(?!\.\.\.)[^\n]*\];$/m, remedy: "write one declaration a line" },
];

const remediesFor = (code: string) => folds.filter(({ pattern }) => pattern.test(code)).map(({ remedy }) => remedy);

it("no code is folded", () => {
  const files = globSync("{scripts,src,test}/**/*.{ts,tsx}", { cwd: root });
  expect(files.length).toBeGreaterThan(1_000);
  const faults = files
    .filter((path) => join(root, path) !== import.meta.filename)
    .flatMap((path) => remediesFor(readFileSync(join(root, path), "utf8")).map((remedy) => `${path}: ${remedy}`));
  expect(faults).toEqual([]);
});

it.each([
  ["const options = { ...{ clock, log }, name };", 1],
  ["const [width, height] = [box.width, sizes[1]];", 1],
  ["const [first] = [...names].sort();", 0],
  ["const [before, after] = [old, object].map(nameOf);", 0],
])("%s has %i folds", (code, count) => {
  expect(remediesFor(code)).toHaveLength(count);
});
