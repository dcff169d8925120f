import { stringify } from "csv-stringify/sync";
import type { FactTable } from "./answer.ts";

/** Text that a spreadsheet would run as a formula gets an apostrophe in front. Negative numbers do not. */
export function csvText({ columns, rows }: FactTable, hasHeading: boolean): string {
  const cells = rows.map((row) => columns.map((name) => row[name]));
  return stringify(hasHeading && columns.length > 0 ? [columns, ...cells] : cells, {
    escape_formulas: true,
    cast: { boolean: String, object: (list) => Object.values(list).join(", ") },
  });
}
