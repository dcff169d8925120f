/** The two output formats of commands: text for people, and JSON for programs. */

import { Option } from "commander";
import { UsageError } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";

const outputFormats = ["text", "json"] as const;
export type OutputFormat = (typeof outputFormats)[number];

function parseOutputFormat(text: string): OutputFormat {
  const format = outputFormats.find((known) => known === text);
  if (format !== undefined) return format;
  throw new UsageError(`--output ${JSON.stringify(text)} is unknown: use one of ${outputFormats.join(", ")}`);
}

export function formatOption(): Option {
  return new Option("-o, --output <format>", "text or json").argParser(parseOutputFormat).default("text");
}

/** Formats rows as a table. Each column is as wide as its widest cell. Line breaks in cells are removed. */
export function textTable(cells: readonly (readonly string[])[]): string {
  const rows = cells.map((row) => row.map((cell) => toOneLine(cell)));
  const widths = (rows[0] ?? []).map((_, column) => Math.max(...rows.map((row) => row[column]?.length ?? 0)));
  const line = (row: readonly string[]) => row.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join("   ");
  return rows.map((row) => `${line(row).trimEnd()}\n`).join("");
}
