/** Writes `docs/kinds.md`. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { kindsDocument } from "./kinds-document.ts";
import { readArguments } from "./script-arguments.ts";

readArguments(import.meta.filename, 0, {});
writeFileSync(join(import.meta.dirname, "../docs/kinds.md"), kindsDocument());
