/**
 * The entry point of the single executable. It loads the program's parts with V8's code for them, so that a board need not
 * compile them at every start, and a dialler process loads none of them.
 */
import { assert } from "#lib/assert.ts";
import { openEmbeddedFile } from "#platform/host/embedded-files.ts";
import { diallerProgram, diallerWord } from "#platform/host/network/dialler-program.ts";
import { runParts } from "./program-parts.ts";

if (process.argv[2] === diallerWord) new Function("require", diallerProgram)(requireBuiltin);
else {
  const parts = openEmbeddedFile("bramble.parts");
  assert(parts !== undefined, "the executable carries its program");
  runParts(parts.read, requireBuiltin);
}

function requireBuiltin(name: string): unknown {
  const found = process.getBuiltinModule(name);
  if (found === undefined) throw new Error(`${name} is not part of this executable`);
  return found;
}
