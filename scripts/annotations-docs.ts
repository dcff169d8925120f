/** Writes `docs/annotations.md`. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { annotationsDocument } from "./annotations-document.ts";
import { readArguments } from "./script-arguments.ts";

readArguments(import.meta.filename, 0, {});
writeFileSync(join(import.meta.dirname, "../docs/annotations.md"), annotationsDocument());
