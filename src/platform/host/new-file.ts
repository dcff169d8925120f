/** Checks the name of a file that a command is about to write, before the command does anything else. */
import { lstat, rm, writeFile } from "node:fs/promises";
import { messageOf, UsageError } from "#lib/errors.ts";

/** Throws `UsageError` if the file exists or cannot be created. Leaves nothing behind. */
export async function requireNewFile(path: string): Promise<void> {
  if (path === "") throw new UsageError("the file name is empty: give a file name");
  if ((await lstat(path).catch(() => undefined)) !== undefined) {
    throw new UsageError(`${path} already exists: choose another name`);
  }
  // Creates a test file: a permission check always passes for root, even where no file can be created.
  const probe = `${path}.trying`;
  try {
    await writeFile(probe, "", { flag: "wx", mode: 0o600 });
    await rm(probe);
  } catch (cause) {
    const code = cause instanceof Error && "code" in cause ? cause.code : undefined;
    if (code === "EEXIST") return;
    const reason = messageOf(cause).replace(probe, path);
    throw new UsageError(`${path} cannot be written (${reason}): choose a writable directory that exists`, { cause });
  }
}
