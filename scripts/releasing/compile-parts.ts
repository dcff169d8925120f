/**
 * Adds V8's code to a file of parts, with the Node that runs this: `compile-parts.ts PARTS COMPILED`.
 *
 * V8 compiles a function when it is first called. All parts but the program itself are therefore loaded here, so that their
 * code has the functions that are called at each start.
 */
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { setFlagsFromString } from "node:v8";
import { Script } from "node:vm";
import { partLoader, readIndex, thisV8 } from "../../src/daemon/program-parts.ts";
import { readArguments } from "../script-arguments.ts";
import { writeParts } from "./parts-file.ts";

const [source = "", compiled = ""] = readArguments(import.meta.filename, 2, {}).positionals;
const bytes = readFileSync(source);
const read = (at: number, length: number) => bytes.subarray(at, at + length);
const { index, begin } = readIndex(read);
const scripts = new Map<string, Script>();
const requirePart = partLoader({ index, begin }, read, createRequire(import.meta.url), (name, script) =>
  scripts.set(name, script),
);
for (const { name } of index.parts.slice(1)) {
  try {
    requirePart(name);
  } catch {
    // A part may need another one that the program loads before it. Its code has fewer functions then.
  }
}

// The option of `compileParts`, which boards do not have: V8 refuses code that was made under other options.
setFlagsFromString("--initial-heap-size=0");
const parts = index.parts.map(({ name, text: { at, length } }) => {
  const text = read(begin + at, length).toString("latin1");
  return { name, text, code: (scripts.get(name) ?? new Script(text)).createCachedData() };
});
writeParts(compiled, parts, thisV8);
