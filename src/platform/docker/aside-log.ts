/** Keeps the log of a container's earlier run beside the engine's file, which the engine creates anew at the next start. */
import { rename, rm, stat } from "node:fs/promises";
import { readLogFiles } from "#agent/logs/log-file.ts";
import { asideSuffix, type RuntimeLogOptions } from "#agent/ports/runtime.ts";
import { ignoreMissing } from "#lib/errors.ts";

/** The older lines come first. */
const parts = [".1", ""];

export async function setLogAside(logFile: string): Promise<void> {
  // A power cut may have come between this step and the start.
  if ((await stat(logFile).catch(ignoreMissing)) === undefined) return;
  for (const part of parts) {
    await rm(`${logFile}${asideSuffix}${part}`, { force: true });
    await rename(`${logFile}${part}`, `${logFile}${asideSuffix}${part}`).catch(ignoreMissing);
  }
}

export async function* readAsideLog(logFile: string, options: RuntimeLogOptions): AsyncGenerator<Uint8Array> {
  const paths: string[] = [];
  for (const path of parts.map((part) => `${logFile}${asideSuffix}${part}`))
    if ((await stat(path).catch(ignoreMissing)) !== undefined) paths.push(path);
  yield* readLogFiles(paths, options);
}
