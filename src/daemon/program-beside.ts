/** The entry point in a Git checkout and in the npm package. Loads the code from `bramble.parts` in the same folder. */
import { openSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { rangeReader } from "#platform/host/range-reader.ts";
import { runParts } from "./program-parts.ts";

const [, entryPoint = ""] = process.argv;
const path = join(dirname(entryPoint), "bramble.parts");
// Keep the file open, so that it stays readable if an update replaces it while the program runs.
const file = openSync(path, "r");

runParts(rangeReader(file, path), createRequire(entryPoint));
