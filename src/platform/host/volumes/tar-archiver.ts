/** Packs and unpacks directories with GNU tar. */
import { type ChildProcessByStdio, spawn } from "node:child_process";
import type { Readable, Writable } from "node:stream";
import type { Archiver } from "../../../agent/ports/files.ts";
import { messageOf, OperationalError } from "../../../lib/errors.ts";
import { searchPath } from "../run-command.ts";
import { underUsualUmask } from "./usual-umask.ts";

/** Numeric owners, because the boards' users differ. */
const keepsAll = ["--numeric-owner", "--acls", "--xattrs", "--xattrs-include=*"];
/** Without the times at which the source was read and changed, which no copy can have. */
const format = ["--format=posix", "--pax-option=delete=atime,delete=ctime", "--sparse", "--one-file-system"];
/** A socket is an address of a running program, and no loss. */
const quiet = "--warning=no-file-ignored";
/** So much of a program's error output is kept. */
const errorLengthMax = 4_096;

export const tarArchiver: Archiver = {
  async sizeOf(directory) {
    const text = await outputOf("du", ["--summarize", "--block-size=1", "--one-file-system", directory]);
    return Number(text.split("\t")[0]) || 0;
  },

  async *pack(directory, signal, onProblem) {
    const child = spawn(
      "tar",
      ["--create", "--file=-", `--directory=${directory}`, quiet, ...format, ...keepsAll, "."],
      {
        stdio: ["ignore", "pipe", "pipe"],
        env,
        signal,
        killSignal: "SIGKILL",
      },
    );
    const ending = endOf(child, onProblem);
    let isRead = false;
    try {
      yield* child.stdout;
      isRead = true;
    } finally {
      if (!isRead) child.kill("SIGKILL");
    }
    const { status, reason } = await ending;
    signal.throwIfAborted();
    if (status !== 0 && onProblem === undefined) throw new OperationalError(`cannot read the volume: ${reason}`);
  },

  async unpack(archive, directory, signal) {
    const args = ["--extract", "--file=-", `--directory=${directory}`, "--same-owner", "--preserve-permissions"];
    // For directories that have files in the archive, but no entry of their own.
    const [shell, ...command] = underUsualUmask(["tar", ...args, ...keepsAll]);
    const child = spawn(shell, command, {
      stdio: ["pipe", "ignore", "pipe"],
      env,
      signal,
      killSignal: "SIGKILL",
    });
    const ending = endOf(child);
    // Its status says why it no longer reads.
    child.stdin.on("error", () => {});
    const requireSuccess = () =>
      ending.then(({ status, reason }) => {
        signal.throwIfAborted();
        if (status !== 0) throw new OperationalError(`cannot unpack the archive: ${reason}`);
      });
    try {
      for await (const chunk of archive) {
        // tar may end before the last zeros of an archive, which are read all the same.
        if (child.stdin.writable) await written(child.stdin, chunk);
        else await requireSuccess();
      }
    } catch (thrown) {
      child.kill("SIGKILL");
      throw thrown;
    }
    child.stdin.end();
    await requireSuccess();
    // A copy counts only once a power cut cannot take it away.
    await outputOf("sync", ["--file-system", directory]);
  },
};

const env = { PATH: searchPath(), LC_ALL: "C" };

/** Resolves when the program takes more, or will take no more. */
function written(stdin: Writable, chunk: Uint8Array): Promise<void> {
  return new Promise((resolve) => {
    const done = () => {
      stdin.off("close", done);
      resolve();
    };
    stdin.once("close", done);
    stdin.write(chunk, done);
  });
}

type Program = ChildProcessByStdio<Writable | null, Readable | null, Readable>;

/** Never rejects. `reason` is the program's first message about its failure. */
function endOf(child: Program, onLine?: (line: string) => void): Promise<{ status: number; reason: string }> {
  let stderr = "";
  let line = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    if (stderr.length < errorLengthMax) stderr += text;
    const lines = (line + text).split("\n");
    line = lines.pop()?.slice(0, errorLengthMax) ?? "";
    for (const each of lines) if (!isHarmless(each)) onLine?.(each.replace(/^tar: /, ""));
  });
  return new Promise((resolve) => {
    child.on("error", (error) => resolve({ status: -1, reason: messageOf(error) }));
    child.on("close", (code) => resolve({ status: code ?? -1, reason: firstReason(stderr) }));
  });
}

/** The last line only repeats that there were errors. */
function isHarmless(line: string): boolean {
  return /: Exiting with failure status|: Error is not recoverable/.test(line);
}

function firstReason(stderr: string): string {
  const reasons = stderr.split("\n").filter((line) => line !== "" && !isHarmless(line));
  return (reasons[0] ?? stderr).replace(/^tar: /, "");
}

/** Without a time limit: the directory may hold any number of files. */
async function outputOf(file: string, args: readonly string[]): Promise<string> {
  const child = spawn(file, args, { stdio: ["ignore", "pipe", "pipe"], env });
  const ending = endOf(child);
  let text = "";
  for await (const chunk of child.stdout.setEncoding("utf8")) text += String(chunk);
  const { status, reason } = await ending;
  // Files that vanish or cannot be read do not matter for an estimate.
  if (status !== 0 && text === "") throw new OperationalError(`${file} failed: ${reason}`);
  return text;
}
