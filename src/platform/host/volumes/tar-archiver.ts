/** Packs and unpacks directories with GNU tar. */
import type { Readable, Writable } from "node:stream";
import type { Archiver } from "#agent/ports/files.ts";
import { OperationalError } from "#lib/errors.ts";
import { type Command, finishProcess, type ProcessEnd, startProcess } from "../child-process.ts";
import { searchPath } from "../run-command.ts";
import { withStandardUmask } from "./usual-umask.ts";

/** The tar options that preserve metadata. Owners are numeric, because user names differ between boards. */
const keepsAll = ["--numeric-owner", "--acls", "--xattrs", "--xattrs-include=*"];
/** The archive format. Omits access and change times, which a copy cannot preserve. */
const format = ["--format=posix", "--pax-option=delete=atime,delete=ctime", "--sparse", "--one-file-system"];
/** Suppresses tar's warning about skipped sockets, which hold no data. */
const quiet = "--warning=no-file-ignored";
const lineLengthMax = 4_096;

export const tarArchiver: Archiver = {
  async sizeOf(directory) {
    const text = await runForOutput("du", ["--summarize", "--block-size=1", "--one-file-system", directory]);
    return Number(text.split("\t")[0]) || 0;
  },

  async *pack(directory, signal, onProblem) {
    const command: Command = [
      "tar",
      "--create",
      "--file=-",
      `--directory=${directory}`,
      quiet,
      ...format,
      ...keepsAll,
      ".",
    ];
    const { child, ended, stop } = startProcess(command, { env, signal });
    if (onProblem !== undefined) forwardProblems(child.stderr, onProblem);
    let isRead = false;
    try {
      yield* child.stdout;
      isRead = true;
    } finally {
      if (!isRead) stop();
    }
    const end = await ended;
    signal.throwIfAborted();
    if (end.status !== 0 && onProblem === undefined)
      throw new OperationalError(`cannot read the volume: ${firstErrorMessage(end)}`);
  },

  async unpack(archive, directory, signal) {
    const args = ["--extract", "--file=-", `--directory=${directory}`, "--same-owner", "--preserve-permissions"];
    // The umask applies to directories that have files in the archive, but no entry of their own.
    const { child, ended, stop } = startProcess(withStandardUmask(["tar", ...args, ...keepsAll]), { env, signal });
    const requireSuccess = async () => {
      const end = await ended;
      signal.throwIfAborted();
      if (end.status !== 0) throw new OperationalError(`cannot unpack the archive: ${firstErrorMessage(end)}`);
    };
    try {
      for await (const chunk of archive) {
        // tar may exit before the archive's trailing zeros. The rest of the input is still consumed.
        if (child.stdin.writable) await writeToStdin(child.stdin, chunk);
        else await requireSuccess();
      }
    } catch (thrown) {
      stop();
      throw thrown;
    }
    child.stdin.end();
    await requireSuccess();
    // Flush to disk, so that a finished copy survives a power cut.
    await runForOutput("sync", ["--file-system", directory]);
  },
};

const env = { PATH: searchPath(), LC_ALL: "C" };

/** Writes a chunk. Resolves when it is written or the program's input is closed. */
function writeToStdin(stdin: Writable, chunk: Uint8Array): Promise<void> {
  return new Promise((resolve) => {
    const done = () => {
      stdin.off("close", done);
      resolve();
    };
    stdin.once("close", done);
    stdin.write(chunk, done);
  });
}

function forwardProblems(stderr: Readable, onProblem: (line: string) => void): void {
  let unfinished = "";
  stderr.on("data", (text: string) => {
    const lines = (unfinished + text).split("\n");
    unfinished = lines.pop()?.slice(0, lineLengthMax) ?? "";
    for (const line of lines) if (!isErrorSummaryLine(line)) onProblem(line.replace(/^tar: /, ""));
  });
}

/** Whether the line is tar's closing message, which only repeats that there were errors. */
function isErrorSummaryLine(line: string): boolean {
  return /: Exiting with failure status|: Error is not recoverable/.test(line);
}

/** The program's first message about its failure. */
function firstErrorMessage({ error, stderr }: ProcessEnd): string {
  if (error !== undefined) return error.message;
  const reasons = stderr.split("\n").filter((line) => line !== "" && !isErrorSummaryLine(line));
  return (reasons[0] ?? stderr).replace(/^tar: /, "");
}

/** Runs a program and returns its output. Has no time limit, because a directory may hold any number of files. */
async function runForOutput(file: string, args: readonly string[]): Promise<string> {
  const end = await finishProcess(startProcess([file, ...args], { env }));
  // Accept a failed program that has printed a result: vanished or unreadable files do not matter for an estimate.
  if (end.status !== 0 && end.output.length === 0)
    throw new OperationalError(`${file} failed: ${firstErrorMessage(end)}`);
  return end.output.toString();
}
