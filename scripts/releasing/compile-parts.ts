/**
 * Adds V8's code to a file of parts, with the Node that runs this: `compile-parts.ts PARTS RANGES COMPILED`.
 *
 * V8 compiles a function when it is first called. All parts but the program itself are therefore loaded here, so that their
 * code has the functions that loading calls. RANGES is a JSON file that lists further functions for each part.
 */
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { setFlagsFromString } from "node:v8";
import type { Script } from "node:vm";
import { openParts, thisV8 } from "#daemon/parts-format.ts";
import { partCompiler, partLoader } from "#daemon/program-parts.ts";
import { assert } from "#lib/assert.ts";
import { readArguments } from "../script-arguments.ts";
import { compileFunctions, type TextRange } from "../training/compile-functions.ts";
import { writeParts } from "./parts-file.ts";

/** The parts that most commands run. All their functions are compiled. */
const commandParts = /^yaml$|^src\/(cli|api-machinery\/yaml|platform\/host\/clients)\//;

const [source = "", rangesPath = "", compiled = ""] = readArguments(import.meta.filename, 3, {}).positionals;
const ranges = JSON.parse(readFileSync(rangesPath, "utf8")) as readonly (readonly TextRange[])[];
const bytes = readFileSync(source);
const file = openParts((at, length) => bytes.subarray(at, at + length));
const compile = partCompiler();
// The debugger would search the whole heap for each function that Sparkplug has compiled.
setFlagsFromString("--no-sparkplug");
const parts = Array.from({ length: file.count }, (_, number) => {
  const part = file.read(number);
  setFlagsFromString(commandParts.test(part.name) ? "--no-lazy" : "--lazy");
  return { ...part, script: compile(part) };
});
setFlagsFromString("--lazy");
const requirePart = partLoader(scriptOf, createRequire(import.meta.url));
for (let number = 1; number < parts.length; number += 1) {
  try {
    requirePart(number);
  } catch {
    // A package may need another one that the program loads before it. Its code has fewer functions then.
  }
}
// This only declares the program's function, which the debugger would otherwise not know.
scriptOf(0).runInThisContext();
await compileFunctions(
  parts.map(({ name, text }, number) => ({ url: `bramble/${name}`, text, ranges: ranges[number] ?? [] })),
);

// V8 refuses code that was made under other flags than a board's. The second is from `compileParts`.
setFlagsFromString("--sparkplug");
setFlagsFromString("--initial-heap-size=0");
writeParts(
  compiled,
  parts.map(({ script, ...part }) => ({ ...part, code: script.createCachedData() })),
  thisV8,
);

function scriptOf(number: number): Script {
  const part = parts[number];
  assert(part !== undefined, "parts import only parts of their file");
  return part.script;
}
