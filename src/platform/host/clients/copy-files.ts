/** `bramble cp`: as kubectl does, it runs `tar` in the container, and sends the archive through that command's streams. */
import { lstat } from "node:fs/promises";
import { basename, posix, resolve } from "node:path";
import { PassThrough, Readable, Writable } from "node:stream";
import tarStream from "tar-stream";
import type { AdministratorFiles, CopyRequest } from "#cli/cli-actions.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { findStreamVoter } from "./administrator.ts";
import { executeInPod, type Terminal } from "./exec-client.ts";
import { packPath, unpackToPath } from "./path-archive.ts";

/** Runs a command in the container. Resolves with its error output if it fails, and otherwise with undefined. */
type Run = (command: readonly string[], streams?: Partial<Terminal>) => Promise<string | undefined>;

const errorLengthMax = 2_000;

/** Throws `UsageError` and `ApiError`. */
export async function copyFiles(
  files: AdministratorFiles,
  { direction, localPath, remote }: CopyRequest,
  warn: (line: string) => void,
): Promise<void> {
  const user = await findStreamVoter(files);
  const place = { ...remote, namespace: remote.namespace ?? user.namespace ?? "default", tty: false };
  const run: Run = async (command, streams = {}) => {
    let errors = "";
    const stderr = new Writable({
      write(chunk: Buffer, _, done) {
        errors = `${errors}${chunk}`.slice(0, errorLengthMax);
        done();
      },
    });
    const terminal = { stdin: Readable.from([]), stdout: stderr, stderr, ...streams };
    const code = await executeInPod(user, { ...place, command, stdin: streams.stdin !== undefined }, terminal);
    const advice = code === 126 || code === 127 ? "; the container's image must have the program tar" : "";
    return code === 0 ? undefined : `${errors.trim() || `exit code ${code}`}${advice}`;
  };
  const failure = await (direction === "toPod"
    ? copyToPod(run, localPath, remote.path, warn)
    : copyFromPod(run, remote.path, localPath, warn));
  if (failure !== undefined) throw new UsageError(`the copy has failed in the pod ${remote.pod}: ${failure}`);
}

async function copyToPod(run: Run, localPath: string, remotePath: string, warn: (line: string) => void) {
  await lstat(localPath).catch((cause: unknown) => {
    throw new UsageError(`${localPath} cannot be read (${messageOf(cause)})`, { cause });
  });
  // An image without `test` makes this fail too. The path then counts as the new name.
  const isFolder = remotePath.endsWith("/") || (await run(["test", "-d", remotePath]).catch(String)) === undefined;
  const target = isFolder ? posix.join(remotePath, basename(resolve(localPath))) : remotePath;
  const archive = tarStream.pack();
  const stdin = Readable.from(archive, { objectMode: false });
  const unreadable = new Promise<never>((_, reject) => {
    stdin.on("error", () => {});
    packPath(archive, localPath, posix.basename(target), warn).catch((cause: unknown) => {
      // If tar has ended early, its own message is the cause.
      if (!stdin.destroyed) reject(new UsageError(`${localPath} cannot be read (${messageOf(cause)})`, { cause }));
    });
  });
  return Promise.race([run(["tar", "-xmf", "-", "-C", posix.dirname(target)], { stdin }), unreadable]);
}

async function copyFromPod(run: Run, remotePath: string, localPath: string, warn: (line: string) => void) {
  const name = posix.basename(remotePath) || ".";
  const stdout = new PassThrough();
  const unpacking = unpackToPath(stdout, name, localPath, warn).then(
    () => undefined,
    (cause: unknown) => {
      stdout.destroy(new Error("the archive is no longer read"));
      return new UsageError(`the copy to ${localPath} is incomplete (${messageOf(cause)})`, { cause });
    },
  );
  const command = ["tar", "-cf", "-", "-C", posix.dirname(remotePath), `./${name}`];
  const failure = await run(command, { stdout }).finally(() => stdout.end());
  const error = await unpacking;
  if (failure === undefined && error !== undefined) throw error;
  return failure;
}
