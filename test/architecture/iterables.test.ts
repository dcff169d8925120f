/** An `Iterable` may be an iterator, which is empty for its second reader. So none is kept where several can read it. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";

const source = join(import.meta.dirname, "../../src");

it("no field is an Iterable: it is an array, or a function that returns one", () => {
  const files = readdirSync(source, { recursive: true, encoding: "utf8" }).filter((file) => /\.tsx?$/.test(file));
  const field = /(?:readonly #?|#)\w+\??: (?:Iterable|IterableIterator|Generator)<.*/g;
  const found = files.flatMap((file) =>
    Array.from(readFileSync(join(source, file), "utf8").matchAll(field), ([text]) => `${file}: ${text}`),
  );
  expect(files.length).toBeGreaterThan(100);
  expect(found).toEqual([]);
});
