/** Prepares this process for simulated boards. It must happen before the product's code is loaded, and cannot be undone. */
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { registerHooks, syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Substitution } from "../known-faults.ts";
import { serveBoardFiles } from "./board-files.ts";
import { serveBoardPrograms } from "./board-programs.ts";

/** The modules with which the transfers of volumes reach a voter, or accept a command. */
const socketModules = /\/(administrator|voter-socket|accept-websocket)\.ts$/;
const transferModules = /\/src\/capabilities\/volumes\/(linux\/[^/]+|leader\/archives\/[^/]+)$/;

/** Returns a directory that is removed with the process. */
export function prepareProcess(substitutions: readonly Substitution[]): string {
  const directory = mkdtempSync(join(existsSync("/dev/shm") ? "/dev/shm" : tmpdir(), "bramble-rehearsal-"));
  process.on("exit", () => rmSync(directory, { recursive: true, force: true }));
  serveBoardFiles();
  serveBoardPrograms(directory);
  syncBuiltinESMExports();
  registerHooks({
    resolve(specifier, context, nextResolve) {
      const isReplaced = socketModules.test(specifier) && transferModules.test(context.parentURL ?? "");
      return nextResolve(isReplaced ? new URL("voter-sockets.ts", import.meta.url).href : specifier, context);
    },
    load(url, context, nextLoad) {
      const loaded = nextLoad(url, context);
      if (url.endsWith("/src/capabilities/volumes/linux/copier/mesh-links.ts"))
        return { ...loaded, source: `export * from "${new URL("mesh-links.ts", import.meta.url)}";` };
      const own = substitutions.filter(({ file }) => url.endsWith(`/${file}`));
      if (own.length === 0) return loaded;
      return {
        ...loaded,
        source: own.reduce((text, { from, to }) => text.replace(from, () => to), String(loaded.source)),
      };
    },
  });
  return directory;
}
