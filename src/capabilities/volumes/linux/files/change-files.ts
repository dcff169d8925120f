/** Puts, removes and restores files in a claim's directory. Whatever was at the path goes to the trash. */
import type { BigIntStats } from "node:fs";
import { type FileHandle, opendir, rename } from "node:fs/promises";
import { dirname } from "node:path";
import { descriptorPath } from "#agent/volumes/held-path.ts";
import { UsageError } from "#lib/errors.ts";
import { withFreedBuffers } from "#platform/host/large-files.ts";
import type { VolumeDirectories } from "../../board/volume-directories.ts";
import { FileConflictError } from "../../contract/files/claim-files.ts";
import { type FileNoteOf, type FileRequestOf, noFileVersion } from "../../contract/files/file-messages.ts";
import { parseFilePath, pathText } from "../../contract/files/file-path.ts";
import type { ClaimTrash } from "./claim-trash.ts";
import {
  type LocatedName,
  locateName,
  missingError,
  reachEntry,
  syncFolder,
  versionOf,
  wrongKindError,
} from "./claim-tree.ts";
import { IncomingFile } from "./incoming-file.ts";

export interface ChangeContext {
  readonly directory: string;
  readonly directories: Pick<VolumeDirectories, "spaceFor">;
  readonly trash: ClaimTrash;
  /** Asks the client for a put's content. Throws if that breaks off. */
  receive(): AsyncIterable<Uint8Array>;
  /** Runs `change` if the claim may still be changed, and while nothing else changes or replaces its directory. */
  commit(change: () => Promise<Changed>): Promise<Changed>;
}

type Changed = FileNoteOf<"changed">;

export async function putFile(context: ChangeContext, request: FileRequestOf<"put">): Promise<Changed> {
  const { directory, trash } = context;
  const names = parseFilePath(request.path);
  const path = pathText(names);
  const requireVersion = (stats: BigIntStats | undefined) => {
    if (request.version !== undefined && versionOf(stats) !== request.version)
      throw conflictError(path, request, stats);
  };

  await using early = await locateName(directory, names);
  const before = early && (await statFile(early, path));
  requireVersion(before);
  // Without a version, the application may go on writing into the file. But of two uploads at once, the later is told.
  const requireUnchanged = (stats: BigIntStats | undefined) => {
    requireVersion(stats);
    if (stats?.ino !== before?.ino) throw conflictError(path, request, stats);
  };

  await using incoming = await receiveFile(context, request.bytes, path);
  return await context.commit(async () => {
    await using located = await locateName(directory, names, { makesFolders: true });
    if (located === undefined) throw missingError(path);
    const stats = await statFile(located, path);
    requireUnchanged(stats);
    await setOwnerAndMode(incoming.file, stats, located.folder, request.isExecutable === true);
    const version = versionOf(await incoming.file.stat({ bigint: true }));
    const check = async () => requireUnchanged(await located.stat());
    if (stats !== undefined)
      return {
        type: "changed",
        path,
        version,
        trashId: await trash.replace({ located, path, stats }, incoming.path, check),
      };
    await check();
    await moveIn(incoming.path, located);
    return { type: "changed", path, version };
  });
}

export async function removeFile(context: ChangeContext, request: FileRequestOf<"remove">): Promise<Changed> {
  const names = parseFilePath(request.path);
  const path = pathText(names);
  if (names.length === 0) throw new UsageError("the top of a claim cannot be removed: name a file or a folder in it");
  return context.commit(async () => {
    await using stack = new AsyncDisposableStack();
    const located = stack.use(await locateName(context.directory, names));
    const found = located && (await reachEntry(located, path, stack));
    if (located === undefined || found === undefined) throw missingError(path);
    if (found.stats.isDirectory() && !request.isRecursive && !(await isEmpty(found.handle)))
      throw new UsageError(`the folder ${path} is not empty: add --recursive to remove it with its content`);
    return { type: "changed", path, trashId: await context.trash.remove({ located, path, stats: found.stats }) };
  });
}

export async function restoreFile(context: ChangeContext, { id }: FileRequestOf<"restore">): Promise<Changed> {
  const { directory, trash } = context;
  const { path } = await trash.find(id);
  return context.commit(() =>
    trash.withEntry(id, async (source) => {
      await using located = await locateName(directory, parseFilePath(path), { makesFolders: true });
      if (located === undefined) throw missingError(path);
      const stats = await located.stat();
      if (stats !== undefined)
        return { type: "changed", path, trashId: await trash.replace({ located, path, stats }, source) };
      await moveIn(source, located);
      return { type: "changed", path };
    }),
  );
}

/** Undefined if there is nothing at the path. Throws `UsageError` for anything but a file. */
async function statFile(located: LocatedName, path: string): Promise<BigIntStats | undefined> {
  const stats = await located.stat();
  if (stats !== undefined && !stats.isFile()) throw await wrongKindError(located, stats, path, "file");
  return stats;
}

/** Resolves when the whole content is on the disk. */
async function receiveFile(context: ChangeContext, bytes: number | undefined, path: string): Promise<IncomingFile> {
  const { directories, directory } = context;
  const space = await directories.spaceFor(directory, path);
  await space.require(bytes ?? 0);
  await using stack = new AsyncDisposableStack();
  const incoming = stack.use(await IncomingFile.create(dirname(directory)));
  let received = 0;
  for await (const chunk of withFreedBuffers(context.receive())) {
    received += chunk.length;
    if (received > (bytes ?? received)) break;
    await space.make(chunk.length);
    await incoming.file.writeFile(chunk);
  }
  if (received !== (bytes ?? received))
    throw new UsageError(`the size of the upload has changed meanwhile, so ${path} stays as it is: try again`);
  await incoming.file.sync();
  stack.move();
  return incoming;
}

/** A file keeps its owner and mode, and a new one gets those of its folder. As with any write, setuid and setgid go. */
async function setOwnerAndMode(
  file: FileHandle,
  former: BigIntStats | undefined,
  folder: FileHandle,
  isExecutable: boolean,
): Promise<void> {
  const { uid, gid, mode } = former ?? (await folder.stat());
  await file.chown(Number(uid), Number(gid));
  await file.chmod(Number(mode) & (former !== undefined || isExecutable ? 0o777 : 0o666));
  await file.sync();
}

async function moveIn(source: string, located: LocatedName): Promise<void> {
  await rename(source, located.at);
  await syncFolder(located.folder);
}

async function isEmpty(folder: FileHandle): Promise<boolean> {
  for await (const _ of await opendir(descriptorPath(folder))) return false;
  return true;
}

function conflictError(path: string, { version }: FileRequestOf<"put">, now: BigIntStats | undefined): Error {
  if (version === noFileVersion) return new FileConflictError(`${path} exists already, and stays as it is`);
  const change = now === undefined ? "removed" : "changed";
  return new FileConflictError(
    `somebody else or the application has ${change} ${path} meanwhile, so your version was not saved: look at the file again first`,
  );
}
