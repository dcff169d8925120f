/** Reads manifests: files, directories, and standard input; YAML with several documents, JSON, and lists of objects. */

import { readdirSync, readFileSync, statSync } from "node:fs";
import { dirname, join, relative, sep } from "node:path";
import { isManifestName, manifestObjects, type PlainObject } from "../../api/rules/manifests/manifest-object.ts";
import { parseYaml } from "../../api-machinery/yaml/yaml-document.ts";
import { yamlValue } from "../../api-machinery/yaml/yaml-value.ts";
import { composeFileNames, hasManifestKeys, isComposeFile } from "../../capabilities/compose/contract/is-compose.ts";
import { messageOf, UsageError } from "../../lib/errors.ts";
import { textOfBytes, UnreadableTextError } from "../../lib/text-of-bytes.ts";

const standardInput = 0;

export interface ProjectPaths {
  /** A Compose file and its overrides; `-` is standard input. */
  readonly paths: readonly [string, ...string[]];
  readonly input?: Uint8Array | undefined;
}

export interface Input {
  /** In the order given. */
  readonly manifests: PlainObject[];
  readonly projects: readonly ProjectPaths[];
}

/**
 * Compose files that are named form one project. A folder's own Compose file is another one, and of the files beside and
 * below it only manifests count. Throws `UsageError` that names the file.
 */
export function readInput(paths: readonly string[], { recursive = false, onlyCompose = false }): Input {
  if (paths.length === 0) throw new UsageError("give a manifest with -f FILE, or -f - for standard input");
  const manifests: PlainObject[] = [];
  const projects: ProjectPaths[] = [];
  const named: string[] = [];
  let input: Uint8Array | undefined;
  for (const path of paths) {
    const files = filesOf(path, recursive);
    const usual = [
      ...Map.groupBy(
        files.filter((file) => file !== path),
        dirname,
      ),
    ]
      .flatMap(
        ([folder]) => composeFileNames.map((name) => join(folder, name)).find((file) => files.includes(file)) ?? [],
      )
      .filter((file) => isComposeFile(file, bytesOf(file)));
    projects.push(...usual.map((file) => ({ paths: [file] as const })));
    for (const file of files) {
      const bytes = bytesOf(file);
      if (file === "-") input = bytes;
      const isOfProject = usual.some((each) => !relative(dirname(each), file).startsWith(`..${sep}`));
      if (onlyCompose && file === path && hasManifestKeys(bytes))
        throw new UsageError(`${shownPath(file)} has manifests already: apply it as it is`);
      if (file === path && (onlyCompose || isComposeFile(file, bytes))) named.push(file);
      else if (onlyCompose || (isOfProject && !hasManifestKeys(bytes))) continue;
      else if (isComposeFile(file, bytes))
        throw new UsageError(`${file} is a Compose file: name it with -f, or call it compose.yaml`);
      else manifests.push(...objectsIn(bytes, shownPath(file)));
    }
  }
  const [first, ...overrides] = named;
  if (first !== undefined) projects.push({ paths: [first, ...overrides], input });
  if (manifests.length + projects.length === 0 && !onlyCompose)
    throw new UsageError(
      paths.join() === "-"
        ? "standard input is empty: there is no object to read"
        : `there is no object in ${paths.join(", ")}`,
    );
  return { manifests, projects };
}

/** For commands that take no Compose files. */
export function readManifests(paths: readonly string[], recursive = false): PlainObject[] {
  const { manifests, projects } = readInput(paths, { recursive });
  const [path] = projects[0]?.paths ?? [];
  if (path !== undefined) throw new UsageError(`${shownPath(path)} is a Compose file: use \`bramble apply\``);
  return manifests;
}

function filesOf(path: string, recursive: boolean): string[] {
  if (path === "-") return [path];
  if (/^https?:\/\//i.test(path))
    throw new UsageError(`bramble cannot read URLs: use \`curl -fsSL ${path} | bramble apply -f -\``);
  try {
    if (!statSync(path).isDirectory()) return [path];
    return readdirSync(path, { recursive, encoding: "utf8" })
      .filter(isManifestName)
      .sort()
      .map((name) => join(path, name));
  } catch (cause) {
    throw new UsageError(`${path} cannot be read (${messageOf(cause)})`, { cause });
  }
}

function shownPath(path: string): string {
  return path === "-" ? "standard input" : path;
}

function bytesOf(path: string): Uint8Array {
  return explained(shownPath(path), () => readFileSync(path === "-" ? standardInput : path));
}

function objectsIn(bytes: Uint8Array, shown: string): PlainObject[] {
  const documents = explained(shown, () => parseYaml(textOfBytes(bytes)).map(yamlValue));
  return documents.flatMap((value, index) => manifestObjects(value, `${shown}, document ${index + 1}`));
}

function explained<Result>(shown: string, read: () => Result): Result {
  try {
    return read();
  } catch (cause) {
    if (cause instanceof UnreadableTextError) throw new UsageError(`${shown}: ${cause.message}`, { cause });
    throw new UsageError(`${shown} cannot be read (${messageOf(cause)})`, { cause });
  }
}
