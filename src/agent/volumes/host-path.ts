/** Checks and creates paths of the board according to `hostPath.type`. */
import type { Stats } from "node:fs";
import { stat } from "node:fs/promises";
import { type EngineName, engines } from "#lib/engines.ts";
import { messageOf } from "#lib/errors.ts";
import { MissingPathError } from "../pod/step-error.ts";
import type { Mounts } from "../ports/files.ts";
import { makeDirectory, makeFile } from "./make-path.ts";
import { failedMountError } from "./volume-files.ts";

/**
 * Throws `StepError` (`FailedMount`) if the path has another type than `type`, if it does not exist and may not be
 * created, or if it is on a server that does not answer.
 */
export async function prepareHostPath(
  path: string,
  type: string,
  mounts: Mounts,
  /** The volume's type in messages. */
  source: "hostPath" | "local volume" = "hostPath",
): Promise<void> {
  if (!path.startsWith("/") || path.split("/").includes("..")) {
    throw failedMountError(`${source} ${path} is not allowed: it must be absolute and without ".."`);
  }
  await requireResponsive(path, mounts);
  const found = await stat(path).catch(() => undefined);
  if (found === undefined) return createHostPath(path, type, source);
  const isRight = checks[type];
  if (isRight === undefined) throw failedMountError(`hostPath ${path}: there is no type ${type}`);
  if (!isRight(found)) throw failedMountError(`${source} type check failed: ${path} is not a ${typeNames[type]}`);
}

/** Returns the path to mount. On a board with Podman and without Docker, Podman's socket stands for Docker's. */
export async function resolveHostPath(path: string, engine: EngineName | undefined): Promise<string> {
  if (engine !== "podman" || !/^(\/var)?\/run\/docker\.sock$/.test(path)) return path;
  const found = await stat(path).catch(() => undefined);
  return found?.isSocket() ? path : engines.podman.socket;
}

/** Throws `StepError` (`FailedMount`) if `path` is on a network file system whose server does not answer. */
export async function requireResponsive(path: string, mounts: Mounts): Promise<void> {
  await mounts.requireAnswer(path).catch((thrown: unknown) => {
    throw failedMountError(messageOf(thrown), thrown);
  });
}

const checks: Readonly<Record<string, (found: Stats) => boolean>> = {
  "": () => true,
  Directory: (found) => found.isDirectory(),
  DirectoryOrCreate: (found) => found.isDirectory(),
  File: (found) => found.isFile(),
  FileOrCreate: (found) => found.isFile(),
  Socket: (found) => found.isSocket(),
  CharDevice: (found) => found.isCharacterDevice(),
  BlockDevice: (found) => found.isBlockDevice(),
};

/** The names of the file types in Kubernetes' messages. */
const typeNames: Readonly<Record<string, string>> = {
  Directory: "directory",
  DirectoryOrCreate: "directory",
  File: "file",
  FileOrCreate: "file",
  Socket: "socket file",
  CharDevice: "character device",
  BlockDevice: "block device",
};

async function createHostPath(path: string, type: string, source: string): Promise<void> {
  const failed = (thrown: unknown) => {
    throw failedMountError(
      `${source} ${path} cannot be created on this board: ${stripErrorCode(messageOf(thrown))}`,
      thrown,
    );
  };
  if (type === "" || type === "DirectoryOrCreate") await makeDirectory(path, 0o755).catch(failed);
  else if (type === "FileOrCreate") await makeFile(path, 0o644).catch(failed);
  else throw new MissingPathError(path, `and type ${type} does not create it`, source);
}

/** Reduces `ENOTDIR: not a directory, mkdir '/etc/hostname/data'` to `not a directory`. */
function stripErrorCode(message: string): string {
  return message.replace(/^E[A-Z]+: ([^,]+).*$/s, "$1");
}
