import { lstat } from "node:fs/promises";
import { hasErrorCode } from "#lib/errors.ts";
import { runLongCommand } from "../run-command.ts";

/** Removes a tree with rm(1). Node's own `rm` keeps all names of a directory in memory, and fails on long paths. */
export async function removeTree(path: string): Promise<void> {
  const isGone = await lstat(path).then(
    () => false,
    (thrown: unknown) => hasErrorCode(thrown, "ENOENT"),
  );
  if (!isGone) await runLongCommand(["rm", "--recursive", "--force", "--one-file-system", "--", path]);
}
