/** The option `--output`, and tables for people. */

import { Option } from "commander";
import { UsageError } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";

/** A command with `csv` can print each table of its answer alone, as in `csv=problems`. The help names these `tables`. */
export function createOutputOption(formats: readonly string[], ...tables: readonly string[]): Option {
  const words = `${formats.join(", ")}${tables.length === 0 ? "" : `; csv=TABLE for ${tables.join(", ")}`}`;
  return new Option("-o, --output <format>", `one of ${words}`).argParser((text) => {
    if (formats.includes(/^(csv|json)=\w+$/.test(text) ? "csv" : text)) return text;
    throw new UsageError(`--output ${JSON.stringify(text)} is unknown: use one of ${words}`);
  });
}

/** For a command whose answer has `items`, and perhaps these further tables. */
export function formatOption(...tables: readonly string[]): Option {
  return createOutputOption(["text", "json", "csv"], ...tables);
}

/** For a command that changes something, and has no table. */
export function resultOption(): Option {
  return createOutputOption(["text", "json"]);
}

/** Formats rows as a table. Each column is as wide as its widest cell. Line breaks in cells are removed. */
export function textTable(cells: readonly (readonly string[])[]): string {
  const rows = cells.map((row) => row.map((cell) => toOneLine(cell)));
  const widths = (rows[0] ?? []).map((_, column) => Math.max(...rows.map((row) => row[column]?.length ?? 0)));
  const line = (row: readonly string[]) => row.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join("   ");
  return rows.map((row) => `${line(row).trimEnd()}\n`).join("");
}
