/** Reads and converts Compose files on this machine. */

import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { resolve } from "node:path";
import { cwd, env, platform } from "node:process";
import { type DecryptNow, FileDecrypter } from "#api-machinery/sops/file-decrypter.ts";
import type { CliActions, CliContext } from "#cli/cli-actions.ts";
import { UsageError } from "#lib/errors.ts";
import type { FleetOptions, ProjectSource } from "../contract/apply/plan-project.ts";
import { type Converted, convertProject } from "../contract/convert/convert-project.ts";
import { type Build, listUsedBuiltImages, readBuildSettings } from "../contract/convert/image.ts";
import { InputRecorder } from "../contract/kept-project.ts";
import { loadProject, type ProjectRequest } from "../contract/load/load-project.ts";
import { ComposeError, formatNote } from "../contract/notes.ts";
import type { ProjectFiles } from "../contract/project-files.ts";
import type { ComposeActions, ComposeFlags } from "./compose-options.ts";
import { toProjectPath, toSystemPath } from "./project-paths.ts";
import type { ProjectPaths } from "./read-input.ts";

export interface ReadProject extends ProjectSource {
  readonly builds: readonly Build[];
  /** The full names of the built images that services run or mount. */
  readonly builtImages: readonly string[];
}

/** Loads a Compose project, or throws `UsageError`. On a board, pods mount the project's folder directly. */
export async function readProject(
  paths: ProjectPaths,
  flags: ComposeFlags,
  actions: CliActions & ComposeActions,
): Promise<ReadProject> {
  const own = await actions.boardOfFleet(flags);
  const board = flags.board ?? own?.name;
  const isOnBoard = own !== undefined && board === (own.name ?? board);
  const recorder = new InputRecorder(buildRequest(paths, flags));
  const options = { file: recorder.request.paths[0], namespace: flags.namespace, board, isOnBoard };
  const decrypter = new FileDecrypter(actions.readAgeKeys);
  const load = (decrypt: DecryptNow) => loadProject({ ...recorder.request, decrypt });
  const project = await decrypter.runWithDecryption(load);
  const hasBindMounts = project.services.some((service) =>
    service.itemsAt("volumes").some((mount) => mount.get("source")?.isRelativePath),
  );
  if (isOnBoard && board === undefined && hasBindMounts)
    throw new UsageError(
      "only root can read this board's name, which the project's folders need: use sudo, or name this board with --board",
    );
  const convert = (decrypt: DecryptNow, more?: FleetOptions) => convertProject(load(decrypt), { ...options, ...more });
  const converted = await decrypter.runWithDecryption(convert);
  return {
    builds: project.services.flatMap((service) => readBuildSettings(service, project) ?? []).map(withSystemPaths),
    builtImages: listUsedBuiltImages(project),
    convert: (more) => (more === undefined ? converted : convert(decrypter.decryptAgain, more)),
    buildSecret: (converted, more) => recorder.buildSecret(converted, { ...options, ...more }),
  };
}

export async function readProjectName(
  paths: ProjectPaths,
  flags: ComposeFlags,
  actions: ComposeActions,
): Promise<string> {
  try {
    const load = (decrypt: DecryptNow) => loadProject({ ...buildRequest(paths, flags), decrypt });
    return (await new FileDecrypter(actions.readAgeKeys).runWithDecryption(load)).name;
  } catch (error) {
    if (!(error instanceof ComposeError)) throw error;
    throw new UsageError(`${error.message}. Or name the project with -p, which needs no file`);
  }
}

function buildRequest({ paths, input }: ProjectPaths, flags: ComposeFlags): ProjectRequest {
  const absolute = (path: string) => toProjectPath(resolve(path === "-" ? "standard input" : path));
  return {
    files: filesOnDisk(absolute("-"), input),
    paths: [absolute(paths[0]), ...paths.slice(1).map(absolute)],
    workingFolder: toProjectPath(cwd()),
    // Ignore the shell's PWD, which may differ from the project's folder.
    environment: (name) => (name !== "PWD" && Object.hasOwn(env, name) ? env[name] : undefined),
    envFiles: flags.envFile?.map(absolute),
    profiles: flags.profile,
    name: flags.projectName,
  };
}

/** Converts the paths of the Dockerfile and the build context to this system's form. */
function withSystemPaths(build: Build): Build {
  const args = build.args.map((word) => word.replace(/(?<=^|^--file=)\/.*/s, (path) => toSystemPath(path)));
  return { ...build, args };
}

export function printNotes({ notes }: Converted, io: CliContext): void {
  for (const note of notes) io.err(`${note.isAdvice ? "Note" : "Warning"}: ${formatNote(note)}\n`);
}

export function isFileOnDisk(path: string): boolean {
  return path.startsWith("/") && existsSync(toSystemPath(path));
}

function filesOnDisk(inputPath: string, input: Uint8Array | undefined): ProjectFiles {
  return {
    stat(path) {
      if (path === inputPath && input !== undefined) return { type: "file", size: input.length };
      const found = statSync(toSystemPath(path), { throwIfNoEntry: false });
      if (found === undefined) return undefined;
      const type = found.isFile() ? "file" : found.isDirectory() ? "folder" : "other";
      const owner = platform === "linux" ? `${found.uid}:${found.gid}` : undefined;
      return { type, size: found.size, access: platform === "win32" ? undefined : { mode: found.mode & 0o777, owner } };
    },
    read: (path) => (path === inputPath && input !== undefined ? input : readFileSync(toSystemPath(path))),
    list: (path) => readdirSync(toSystemPath(path)),
  };
}
