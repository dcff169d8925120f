/** Opens a LevelDB database, and distinguishes the reasons why it may not open. */
import { dirname } from "node:path";
import { Level } from "level";
import { assert } from "#lib/assert.ts";
import { messageOf, TerminalError } from "#lib/errors.ts";
import { loadNativeAddon } from "./native-part.ts";

/** The smallest `maxOpenFiles` that LevelDB accepts. */
export const leastOpenFiles = 74;

export interface LevelSettings {
  readonly writeBufferSize: number;
  readonly cacheSize: number;
  readonly maxOpenFiles: number;
  readonly compression: boolean;
}

/** Opens a database. Throws `TerminalError` if another process has locked it, or else an error with LevelDB's reason. */
export async function openLevel(directory: string, settings: LevelSettings): Promise<Level> {
  loadNativeAddon(dirname(directory));
  const level = new Level(directory, settings);
  try {
    await level.open();
    return level;
  } catch (thrown) {
    await level.close();
    const reason = thrown instanceof Error && thrown.cause instanceof Error ? thrown.cause : thrown;
    if (hasCode(reason, "LEVEL_LOCKED")) {
      throw new TerminalError(`${directory} is in use: stop the other bramble process first`, { cause: reason });
    }
    throw new Error(`cannot open ${directory}: ${messageOf(reason)}`, { cause: reason });
  }
}

/** Matches the end of a LevelDB I/O error for a file that is missing or unreadable. */
const lostFile = /: (No such file or directory|Input\/output error|Structure needs cleaning|Bad message)$/;

/**
 * Whether `openLevel` failed because the files are corrupt. After other errors (a full disk, too many open files) the
 * files are intact, and a repair would lose data that is only in LevelDB's log.
 */
export function isDamaged(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  const { cause } = error;
  return hasCode(cause, "LEVEL_CORRUPTION") || (hasCode(cause, "LEVEL_IO_ERROR") && lostFile.test(messageOf(cause)));
}

function hasCode(reason: unknown, code: string): boolean {
  return reason instanceof Error && "code" in reason && reason.code === code;
}

/** Repairs a LevelDB database that does not open. Unreadable data is dropped. */
export function repairLevel(directory: string): Promise<void> {
  loadNativeAddon(dirname(directory));
  return callUntyped(Level, "repair", [directory]);
}

/** Moves the entries between two keys from LevelDB's log to tables. */
export function compactRange(level: Level, from: string, to: string): Promise<void> {
  return callUntyped(level, "compactRange", [from, to]);
}

/** Calls a Node-only method that the types of `level` omit, because they also cover browsers. */
async function callUntyped(target: object, method: string, parameters: readonly string[]): Promise<void> {
  const member: unknown = Reflect.get(target, method);
  assert(typeof member === "function", `LevelDB has ${method}`);
  await Reflect.apply(member, target, parameters);
}
