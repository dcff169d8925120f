/** The two places of the manual that show figures: docs/benchmarks.md, and a table of the README. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { benchmarksDocument } from "./benchmarks-document.ts";
import { withReadmeFigures } from "./readme-figures.ts";
import { readRecord } from "./record-file.ts";

const root = join(import.meta.dirname, "../../..");

/** The text that each file should have, by its path. */
export function pages(): ReadonlyMap<string, string> {
  const records = {
    main: readRecord("main"),
    working: readRecord("working"),
    fleet: readRecord("fleet"),
    images: readRecord("images"),
    demo: readRecord("demo"),
  };
  const readme = join(root, "README.md");
  return new Map([
    [join(root, "docs/benchmarks.md"), benchmarksDocument(records)],
    [readme, withReadmeFigures(readFileSync(readme, "utf8"), records)],
  ]);
}

export function writePages(): void {
  for (const [path, text] of pages()) writeFileSync(path, text);
}
