/** The C libraries that a lab's boards preload. */
import { createHash, randomUUID } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync } from "node:fs";
import { join } from "node:path";
import { messageOf } from "#lib/errors.ts";
import { runLongCommand } from "#platform/host/run-command.ts";
import { buildsDirectory } from "./lab-builds.ts";

/** Compiles `name`.c, unless the machine has done so. Returns the library's path. Several processes may ask at once. */
export async function makeLibrary(name: "board-clock" | "board-core"): Promise<string> {
  const source = join(import.meta.dirname, `${name}.c`);
  const digest = createHash("sha256").update(readFileSync(source)).digest("hex");
  const library = join(buildsDirectory, `${name}-${digest.slice(0, 12)}.so`);
  if (existsSync(library)) return library;
  mkdirSync(buildsDirectory, { recursive: true });
  const unfinished = `${library}.${randomUUID()}`;
  try {
    await runLongCommand(["gcc", "-O2", "-shared", "-fPIC", "-Wl,-Bsymbolic", "-o", unfinished, source]);
  } catch (cause) {
    throw new Error(`cannot compile ${name}.c, which needs gcc and libc6-dev: ${messageOf(cause)}`, { cause });
  }
  renameSync(unfinished, library);
  return library;
}
