import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";

const source = join(import.meta.dirname, "../../src");
/** A package, and not one of Node's own modules or a file. Types are gone at run time. */
const latePackage = /(?<!typeof )import\("(?!node:|\.|#)[^"]+"\)/;

// In the program, a CommonJS package that is loaded late has its exports there only. In tests it has them in both places.
it("packages that are loaded late are used by their `default`", () => {
  const files = globSync("**/*.ts", { cwd: source }).filter((file) => !file.endsWith(".test.ts"));
  const lines = files.flatMap((file) => readFileSync(join(source, file), "utf8").split("\n"));
  const late = lines.filter((line) => latePackage.test(line) && !line.trim().startsWith("await import("));
  expect(late.length).toBeGreaterThan(1);
  expect(late.filter((line) => !/\bdefault\b/.test(line))).toEqual([]);
});
