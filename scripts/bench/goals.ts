/** Figures that have a goal: what `npm run bench -- all` shows of every bench, beside those of its last run. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { z } from "zod";
import { type GoalRow, goalRowNames, goalRows } from "./goal-rows.ts";

export interface GoalFigure {
  readonly row: GoalRow;
  /** "create, 50 clients"; absent if the row has this figure alone. */
  readonly name?: string;
  readonly value: number;
  readonly goal: { readonly atLeast: number } | { readonly atMost: number };
}

const storedSchema = z.object({ at: z.string(), figures: z.record(z.string(), z.number()) });

export function isReached({ value, goal }: GoalFigure): boolean {
  return "atLeast" in goal ? value >= goal.atLeast : value <= goal.atMost;
}

/** Lines of a table: each row that was `wanted`, with its figures, their goals and their values of the last run. */
export function goalTable(
  wanted: ReadonlySet<GoalRow>,
  figures: readonly GoalFigure[],
  last: ReadonlyMap<string, number>,
): string[] {
  const lines: [string, ...string[]][] = [["", "now", "last time", "goal", ""]];
  for (const row of goalRowNames.filter((each) => wanted.has(each))) {
    const { title } = goalRows[row];
    const own = figures.filter((figure) => figure.row === row);
    const [first] = own;
    if (first === undefined) lines.push([title, "not measured"]);
    else if (first.name !== undefined) lines.push([title]);
    for (const figure of own) {
      const before = last.get(keyOf(figure));
      const shown = before === undefined ? "–" : short(before);
      const name = figure.name === undefined ? title : `  ${figure.name}`;
      if (Number.isFinite(figure.value))
        lines.push([name, short(figure.value), shown, limitOf(figure), isReached(figure) ? "" : "missed"]);
      else lines.push([name, "not measured", shown, limitOf(figure)]);
    }
  }
  const width = Math.max(...lines.map(([name]) => name.length));
  return lines.map(([name, ...cells]) =>
    `${name.padEnd(width)}${cells.map((cell) => cell.padStart(13)).join("")}`.trimEnd(),
  );
}

/** The figures that `path` has of earlier runs; none if there was none. Throws if the file is another one. */
export function readLast(path: string): ReadonlyMap<string, number> {
  let text: string;
  try {
    text = readFileSync(path, "utf8");
  } catch {
    return new Map();
  }
  const stored = storedSchema.safeParse(JSON.parse(text));
  if (!stored.success) throw new Error(`${path} has no figures of an earlier run; choose another file with --out`);
  return new Map(Object.entries(stored.data.figures));
}

/** Figures that were not measured this time, or came out as no number, stay as they are in `last`. */
export function writeLast(
  path: string,
  at: string,
  figures: readonly GoalFigure[],
  last: ReadonlyMap<string, number>,
): void {
  mkdirSync(dirname(path), { recursive: true });
  const measured = figures.filter(({ value }) => Number.isFinite(value));
  const values = Object.fromEntries([...last, ...measured.map((figure) => [keyOf(figure), figure.value] as const)]);
  writeFileSync(path, `${JSON.stringify({ at, figures: values }, undefined, 1)}\n`);
}

function keyOf({ row, name }: GoalFigure): string {
  return name === undefined ? row : `${row}: ${name}`;
}

function limitOf({ goal }: GoalFigure): string {
  return "atLeast" in goal ? `≥ ${goal.atLeast}` : `≤ ${goal.atMost}`;
}

function short(value: number): string {
  return value >= 100 ? value.toFixed(0) : value.toPrecision(2);
}
