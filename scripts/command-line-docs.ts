/** Writes `docs/command-line.md`. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { commandLineDocument } from "./command-line-document.ts";
import { readArguments } from "./script-arguments.ts";

readArguments(import.meta.filename, 0, {});
writeFileSync(join(import.meta.dirname, "../docs/command-line.md"), commandLineDocument());
