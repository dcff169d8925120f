/**
 * The list of the functions that the training has called. A build compiles them ahead. It does not train by itself, because
 * no two trainings call quite the same functions, and two builds must be identical.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Part } from "#daemon/parts-format.ts";
import type { TextRange } from "./compile-functions.ts";
import { findFunctions } from "./find-functions.ts";

/** The names of functions, by `listedName` of their part. */
export type CalledFunctions = ReadonlyMap<string, ReadonlySet<string>>;

const path = join(import.meta.dirname, "called-functions.txt");
const heading =
  "# Written by scripts/train.ts. Each line has a part of the program, and its functions that were called.";

/** Leaves out the hash in the name of code that packages share. */
export function listedName(part: string): string {
  return part.replace(/^chunk-.*/, "chunk");
}

export function readCalledFunctions(): CalledFunctions {
  const [, ...lines] = readFileSync(path, "utf8").trim().split(/\r?\n/);
  return new Map(lines.map((line) => line.split(" ")).map(([part = "", ...names]) => [part, new Set(names)]));
}

export function writeCalledFunctions(called: CalledFunctions): void {
  const lines = Array.from(called, ([part, names]) => [part, ...[...names].sort()].join(" "));
  writeFileSync(path, `${[heading, ...lines.sort()].join("\n")}\n`);
}

/**
 * Returns ranges that touch the listed functions of the part, and no others but those around them. Neighbours share a range,
 * because each range takes the debugger a millisecond. Names that the part no longer has are ignored.
 */
export function locateCalledFunctions({ name, text }: Part, called: CalledFunctions): readonly TextRange[] {
  const names = called.get(listedName(name));
  if (names === undefined) return [];
  const marks = findFunctions(text).map((each) => ({ at: each.at, isCalled: names.has(each.name) }));
  const ranges: TextRange[] = [];
  let followsCalled = false;
  for (const { at, isCalled } of marks.sort((a, b) => a.at - b.at)) {
    const start = isCalled && followsCalled ? ranges.pop()?.start : undefined;
    if (isCalled) ranges.push({ start: start ?? at, end: at + 1 });
    followsCalled = isCalled;
  }
  return ranges;
}
