/** The files of `bramble report`: the journal that it reads, and the archive that it writes. */
import { writeFile } from "node:fs/promises";
import { buffer } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import { pack } from "tar-stream";
import { hasErrorCode, messageOf, UsageError } from "#lib/errors.ts";
import { runCommand } from "#platform/host/run-command.ts";

const linesMax = 5_000;

export async function readJournal(): Promise<string> {
  return runCommand([
    "journalctl",
    "--unit=bramble",
    `--lines=${linesMax}`,
    "--output=short-iso",
    "--no-pager",
    "--quiet",
  ]);
}

/** Writes the files into a new tar.gz that only its owner can read. Throws `UsageError`. */
export async function writeArchive(path: string, files: ReadonlyMap<string, string>): Promise<void> {
  const archive = pack();
  for (const [name, text] of files) archive.entry({ name, mode: 0o644 }, text);
  archive.finalize();
  try {
    await writeFile(path, gzipSync(await buffer(archive)), { flag: "wx", mode: 0o600 });
  } catch (cause) {
    const why = hasErrorCode(cause, "EEXIST") ? "exists already" : `cannot be written (${messageOf(cause)})`;
    throw new UsageError(`${path} ${why}: name another file`, { cause });
  }
}
