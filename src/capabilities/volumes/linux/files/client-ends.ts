/** This machine's end of `bramble volume files`: its connection to a voter, and its own files. */
import { randomBytes } from "node:crypto";
import { open, rename, stat, unlink } from "node:fs/promises";
import { dirname, join } from "node:path";
import { addAbortSignal } from "node:stream";
import type { AdministratorFiles } from "#cli/cli-actions.ts";
import { ignoreMissing, messageOf, UsageError } from "#lib/errors.ts";
import { findStreamVoter } from "#platform/host/clients/administrator.ts";
import type { KubeconfigUser } from "#platform/host/clients/read-kubeconfig.ts";
import { openVoterSocket } from "#platform/host/clients/voter-socket.ts";
import { readLargeFile, withFreedBuffers } from "#platform/host/large-files.ts";
import { requireNewFile } from "#platform/host/new-file.ts";
import type { Download, Upload } from "../../cli/volume-actions.ts";
import type { OpenFilesSocket } from "../../contract/files/claim-files.ts";
import { filesProtocol } from "../../contract/files/file-messages.ts";

export async function connectToFiles(files: AdministratorFiles, signal: AbortSignal): Promise<OpenFilesSocket> {
  return filesSocketOpener(await findStreamVoter(files), signal);
}

export function filesSocketOpener(user: KubeconfigUser, signal: AbortSignal): OpenFilesSocket {
  return (address, { onMessage, onEnd }) => {
    signal.throwIfAborted();
    let handled = Promise.resolve();
    const end = (error?: unknown) => void handled.then(() => onEnd(error));
    const socket = openVoterSocket(user, address, [filesProtocol], end);
    const interrupt = () => onEnd(signal.reason);
    signal.addEventListener("abort", interrupt);
    socket.on("message", (data: Buffer, isBinary: boolean) => {
      socket.pause();
      const own = handled.then(() => onMessage(isBinary ? data : data.toString()));
      handled = own;
      void own.then(() => handled === own && socket.resume());
    });
    socket.on("close", () => end());
    return {
      send: (data) =>
        new Promise((resolve, reject) => socket.send(data, (error) => (error ? reject(error) : resolve()))),
      close() {
        signal.removeEventListener("abort", interrupt);
        socket.terminate();
      },
    };
  };
}

export async function openUpload(path: string, signal: AbortSignal): Promise<Upload> {
  if (path === "-") return { content: withFreedBuffers<Buffer>(addAbortSignal(signal, process.stdin)) };
  const unreadable = (cause: unknown) => new UsageError(`${path} cannot be read (${messageOf(cause)})`, { cause });
  const stats = await stat(path).catch((cause: unknown) => Promise.reject(unreadable(cause)));
  if (stats.isDirectory())
    throw new UsageError(`${path} is a folder: put its files one by one, or use \`bramble volume restore\``);
  async function* read(): AsyncGenerator<Uint8Array> {
    try {
      yield* readLargeFile(path, signal);
    } catch (cause) {
      throw unreadable(cause);
    }
  }
  return stats.isFile()
    ? { content: read(), bytes: stats.size, isExecutable: (stats.mode & 0o100) !== 0 }
    : { content: read() };
}

export async function saveDownload(target: string, name: string, download: Download): Promise<string> {
  if (target === "-") {
    await download(writeToOutput);
    return target;
  }
  const isFolder = (await stat(target).catch(() => undefined))?.isDirectory() === true;
  const path = isFolder ? join(target, name) : target;
  await requireNewFile(path);
  const unwritable = (cause: unknown) =>
    Promise.reject(new UsageError(`${path} cannot be written (${messageOf(cause)})`, { cause }));
  const aside = join(dirname(path), `.bramble-${randomBytes(4).toString("hex")}.part`);
  await using file = await open(aside, "wx", 0o600).catch(unwritable);
  try {
    await download((bytes) => file.writeFile(bytes).catch(unwritable));
    await file.sync().catch(unwritable);
    await file.close();
    await rename(aside, path).catch(unwritable);
  } finally {
    await unlink(aside).catch(ignoreMissing);
  }
  return path;
}

function writeToOutput(bytes: Uint8Array): Promise<void> {
  return new Promise((resolve, reject) => process.stdout.write(bytes, (error) => (error ? reject(error) : resolve())));
}
