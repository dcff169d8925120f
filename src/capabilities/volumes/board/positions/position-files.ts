/** Stores the position of a directory in a file of its own. */
import { readFile, stat, unlink } from "node:fs/promises";
import { basename, join } from "node:path";
import { siblingPath } from "#agent/volumes/make-path.ts";
import { hasErrorCode, ignoreMissingPath } from "#lib/errors.ts";
import { parseJsonOrUndefined } from "#lib/parse-json.ts";
import { copyPrefix } from "../../contract/directory-names.ts";
import type { DiskCalls } from "../disk-calls.ts";
import { type PositionFiles, storedPositionSchema } from "./data-positions.ts";

export const positionPrefix = ".position-";

export function createPositionFiles(calls: DiskCalls): PositionFiles {
  return {
    async read(directory) {
      try {
        const text = await readFile(positionPath(directory), "utf8").catch(ignoreMissingPath);
        return storedPositionSchema.safeParse(parseJsonOrUndefined(text ?? "")).data ?? {};
      } catch (thrown) {
        if (hasErrorCode(thrown, "EIO")) return { isUnreadable: true };
        throw thrown;
      }
    },
    write: (directory, stored) => calls.writeDurably(positionPath(directory), JSON.stringify(stored)),
    remove: (directory) => unlink(positionPath(directory)).catch(ignoreMissingPath),
    inodeOf: async (directory) => (await stat(directory, { bigint: true }).catch(ignoreMissingPath))?.ino.toString(),
  };
}

/** A copy has the file inside, so that it goes with the copy. A volume has only its users' files. */
function positionPath(directory: string): string {
  const isCopy = basename(directory).startsWith(copyPrefix);
  return isCopy ? join(directory, "position") : siblingPath(directory, positionPrefix);
}
