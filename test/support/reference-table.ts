/** Reads the table of `docs/references.md`. */
import { readFileSync } from "node:fs";
import { join } from "node:path";

/** The row that lists kinds, and not fields. */
export const kindsRow = "Administrators' kinds";

/** Returns the fields, annotations or kinds of each row, by the row's title. */
export function readReferenceTable(): ReadonlyMap<string, readonly string[]> {
  const page = readFileSync(join(import.meta.dirname, "../../docs/references.md"), "utf8");
  const rows = page.matchAll(/^\| ([^|]+) \| (`[^|]+`) \| [^|]+ \|$/gm);
  return new Map(Array.from(rows, ([, title = "", names = ""]) => [title, names.replaceAll("`", "").split(" ")]));
}
