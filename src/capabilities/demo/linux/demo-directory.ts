/** The one directory in which a demo keeps everything. Its name has the process id, which tells whether it is in use. */
import { lstatSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { hasErrorCode, messageOf, UsageError } from "#lib/errors.ts";

const namePattern = /^bramble-demo-(\d+)-\w{6}$/;

/** Also removes the directories of this user's demos that were killed. Throws `UsageError`. */
export function makeDemoDirectory(): Disposable & { readonly path: string } {
  const parent = tmpdir();
  const path = makeDirectory(parent);
  // A bug ends the process without unwinding.
  const remove = () => removeDirectory(path);
  process.once("exit", remove);
  for (const name of readdirSync(parent)) if (isAbandoned(parent, name)) removeDirectory(join(parent, name));
  return { path, [Symbol.dispose]: remove };
}

function makeDirectory(parent: string): string {
  try {
    return mkdtempSync(join(parent, `bramble-demo-${process.pid}-`));
  } catch (cause) {
    throw new UsageError(`${parent} cannot be written (${messageOf(cause)}): set TMPDIR to another directory`, {
      cause,
    });
  }
}

function removeDirectory(path: string): void {
  rmSync(path, { recursive: true, force: true, maxRetries: 3 });
}

function isAbandoned(parent: string, name: string): boolean {
  const [, pid] = namePattern.exec(name) ?? [];
  if (pid === undefined) return false;
  const found = lstatSync(join(parent, name), { throwIfNoEntry: false });
  // Windows has no user ids, and a temporary directory for each user.
  return found?.isDirectory() === true && found.uid === (process.getuid?.() ?? found.uid) && hasEnded(Number(pid));
}

function hasEnded(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return false;
  } catch (thrown) {
    return hasErrorCode(thrown, "ESRCH");
  }
}
