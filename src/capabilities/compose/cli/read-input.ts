/** Sorts the files of a command into manifests and Compose projects. */

import { dirname, join, relative, sep } from "node:path";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { FileDecrypter } from "#api-machinery/sops/file-decrypter.ts";
import {
  decryptAndParse,
  isTooLargeForManifest,
  listManifestFiles,
  noObjectsError,
  readManifestFile,
  requirePaths,
  shownPath,
} from "#cli/objects/manifests.ts";
import { UsageError } from "#lib/errors.ts";
import { composeFileNames, hasManifestKeys, isComposeFile } from "../contract/is-compose.ts";
import type { ComposeActions } from "./compose-options.ts";

export interface ProjectPaths {
  /** A Compose file and its overrides; `-` is standard input. */
  readonly paths: readonly [string, ...string[]];
  readonly input?: Uint8Array | undefined;
}

interface Input {
  /** The manifests, in the order of the arguments. */
  readonly manifests: PlainObject[];
  readonly projects: readonly ProjectPaths[];
  readonly warnings: readonly string[];
}

/**
 * Explicitly named Compose files form one project. A folder's Compose file is a separate project; of the other files in
 * and below that folder, only manifests are read. Throws a `UsageError` that names the file.
 */
export async function readInput(
  paths: readonly string[],
  { recursive = false, onlyCompose = false },
  actions: ComposeActions,
): Promise<Input> {
  requirePaths(paths);
  const decrypter = new FileDecrypter(actions.readAgeKeys);
  const manifests: PlainObject[] = [];
  const projects: ProjectPaths[] = [];
  const named: string[] = [];
  const warnings: string[] = [];
  const warn = (warning: string) => void warnings.push(warning);
  let input: Uint8Array | undefined;
  for (const path of paths) {
    const files = listManifestFiles(path, recursive);
    const usual = [
      ...Map.groupBy(
        files.filter((file) => file !== path),
        dirname,
      ),
    ]
      .flatMap(
        ([folder]) => composeFileNames.map((name) => join(folder, name)).find((file) => files.includes(file)) ?? [],
      )
      .filter((file) => isComposeFile(file, readManifestFile(file)));
    projects.push(...usual.map((file) => ({ paths: [file] as const })));
    for (const file of files) {
      const isOfProject = usual.some((each) => !relative(dirname(each), file).startsWith(`..${sep}`));
      // A project's folder may hold its data.
      if (isOfProject && isTooLargeForManifest(file)) continue;
      const bytes = readManifestFile(file);
      if (file === "-") input = bytes;
      if (onlyCompose && file === path && hasManifestKeys(bytes))
        throw new UsageError(`${shownPath(file)} has manifests already: apply it as it is`);
      if (file === path && (onlyCompose || isComposeFile(file, bytes))) named.push(file);
      else if (onlyCompose || (isOfProject && !hasManifestKeys(bytes))) continue;
      else if (isComposeFile(file, bytes))
        throw new UsageError(`${file} is a Compose file: name it with -f, or call it compose.yaml`);
      else manifests.push(...(await decryptAndParse({ path: shownPath(file), bytes }, decrypter, warn)));
    }
  }
  const [first, ...overrides] = named;
  if (first !== undefined) projects.push({ paths: [first, ...overrides], input });
  if (manifests.length + projects.length === 0 && !onlyCompose) throw noObjectsError(paths);
  return { manifests, projects, warnings };
}
