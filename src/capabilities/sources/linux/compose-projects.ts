/** Converts the Compose files of a source. It reads only the files that they name, and none outside the source. */

import { hash } from "node:crypto";
import { posix } from "node:path";
import type { ManifestFile } from "#api-machinery/manifests/objects-of-file.ts";
import type { FileDecrypter } from "#api-machinery/sops/file-decrypter.ts";
import { toProjectKey } from "#capabilities/compose/contract/convert/conversion.ts";
import { type Converted, convertProject } from "#capabilities/compose/contract/convert/convert-project.ts";
import { composeFileNames, hasManifestKeys, isComposeFile } from "#capabilities/compose/contract/is-compose.ts";
import { loadProject } from "#capabilities/compose/contract/load/load-project.ts";
import { ComposeError, formatNote } from "#capabilities/compose/contract/notes.ts";
import type { ProjectFiles } from "#capabilities/compose/contract/project-files.ts";
import { isWithin } from "#lib/is-within.ts";
import { tooDeepMessage } from "#lib/nesting.ts";
import { ownValue } from "#lib/own-value.ts";
import { decodeLeniently } from "#lib/text-of-bytes.ts";
import { type PassedOver, SourceError, type SourceProject } from "../leader/ports.ts";
import { foreignReason, resemblesManifestFile } from "./foreign-files.ts";
import { checkFileSizes, type FileTree, limits, type Resolved, resolveInTree, tooLargeError } from "./manifest-tree.ts";
import type { ParseRequest, SourceItem } from "./source-content.ts";
import { findSecretVariables } from "./source-decrypter.ts";

/** The source's root as the converter sees it. No real path of a board is below it. */
const root = "/.source";
/** How often a conversion may be rerun. Each run stops at the first file that is not loaded yet. */
const roundsMax = 100;
/** The maximum number of notes kept per project. A ManifestSource shows only the first few. */
const notesMax = 200;

type Inputs = SourceProject["inputs"];

/** The files that remain after the Compose projects, and the real paths of those that the projects have read. */
interface Remaining {
  readonly files: readonly ManifestFile[];
  readonly used: ReadonlySet<string>;
}

/** Yields the projects with their objects or their mistake. Adds unused files of their folders to `passedOver`. */
export async function* convertComposeProjects(
  { tree, namespace, secrets, convertsAlone, serviceNames }: ParseRequest,
  files: readonly ManifestFile[],
  decrypter: FileDecrypter,
  passedOver: PassedOver[],
): AsyncGenerator<SourceItem, Remaining> {
  const lazy = new LazyFiles(tree, files);
  const texts = new Map(
    files.flatMap(({ path, bytes }) =>
      isComposeFile(path, bytes) ? [[`${root}/${path}`, decodeLeniently(bytes)]] : [],
    ),
  );
  const { mainFiles, folders } = findProjects([...texts.keys()]);
  const failedFolders: string[] = [];
  for (const path of mainFiles) {
    if (lazy.used.has(path)) continue;
    const folder = posix.dirname(path);
    const defaultName = folder === root ? namespace : undefined;
    const variables = findSecretVariables(secrets, posix.relative(root, path));
    const secretVariables = new Map(variables.flatMap(({ values }) => values));
    const request = { paths: [path], workingFolder: root, defaultName, secretVariables, isUnattended: true } as const;
    const convertFor = (target: string | undefined) =>
      lazy.convertWithLoading((files) =>
        decrypter.runWithDecryption((decrypt) => {
          const project = loadProject({ ...request, files, decrypt });
          const names = target === undefined ? undefined : ownValue(serviceNames, toProjectKey(project.name, target));
          return convertProject(project, { namespace: target, names });
        }),
      );
    const converted = await convertFor(namespace);
    if (!(converted instanceof ComposeError)) {
      const files = lazy.digestLastInputs();
      const names = ownValue(serviceNames, converted.key);
      yield* listProjectItems(converted, { files, variables: digest([variables, names]) });
      // A project with the name of the source's namespace has that namespace anyway.
      if (convertsAlone && converted.key !== namespace)
        yield* listVariantItems(await convertFor(undefined), folder, { files, variables: digest([variables]) });
    } else if (isMeantAsCompose(path, texts.get(path) ?? "")) {
      const beside = [...texts].flatMap(([each, text]) => (posix.dirname(each) === folder ? text : []));
      yield reportFailure(converted, beside);
      if (folders.includes(folder)) failedFolders.push(folder);
    } else passedOver.push({ path: posix.relative(root, path), why: foreignReason });
  }
  const isIn = (path: string, list: readonly string[]) => list.some((folder) => isWithin(`${root}/${path}`, folder));
  const used = new Set(Array.from(lazy.used, (path) => posix.relative(root, path)));
  // A failed project may mount any file of its folder.
  const unused = files.filter(({ path }) => !used.has(path) && !isIn(path, failedFolders));
  // A project's folder often has empty or encrypted files of its applications.
  const isOfProject = ({ path, bytes }: ManifestFile) => isIn(path, folders) && !hasManifestKeys(bytes);
  const why = "its Compose project does not use it";
  for (const file of unused.filter(isOfProject))
    passedOver.push({ path: file.path, why, isOfProject: true, mayBeManifest: resemblesManifestFile(file) });
  return { files: unused.filter((file) => !isOfProject(file)), used };
}

/** Chooses the main file of each project, and lists the folders that belong to a project as a whole. */
function findProjects(candidates: readonly string[]) {
  const usual = [...Map.groupBy(candidates, posix.dirname)].flatMap(([folder, paths]) =>
    composeFileNames
      .map((name) => `${folder}/${name}`)
      .filter((path) => paths.includes(path))
      .slice(0, 1),
  );
  const folders = usual.map(posix.dirname);
  const others = candidates.filter((path) => !folders.some((folder) => isWithin(path, folder)));
  // Outer Compose files come first, because they may include the others.
  return { mainFiles: [...usual.toSorted((one, other) => one.length - other.length), ...others], folders };
}

function* listProjectItems(converted: Converted, inputs: Inputs): Generator<SourceItem> {
  yield { type: "project", project: describeProject(converted, inputs) };
  for (const each of converted.objects) yield { type: "converted", found: toObjectInFile(each) };
}

function* listVariantItems(converted: Converted | ComposeError, folder: string, inputs: Inputs): Generator<SourceItem> {
  if (converted instanceof ComposeError) throw new SourceError("InvalidManifest", converted.message);
  yield { type: "variant", project: describeProject(converted, inputs), folder: posix.relative(root, folder) };
  for (const each of converted.objects) yield { type: "ofVariant", converted: toObjectInFile(each) };
}

function describeProject({ key, services, shared, notes }: Converted, inputs: Inputs) {
  return { key, services, shared, notes: notes.slice(0, notesMax).map(formatNote), inputs };
}

/** Sources store these digests. With another formula, an upgrade would convert every project again. */
function digest(data: readonly unknown[]): string {
  return hash("sha256", JSON.stringify(data));
}

function toObjectInFile({ object, at }: Converted["objects"][number]) {
  return { object, file: at.file, lines: JSON.stringify([at.line]) };
}

/** Whether a file that cannot be converted is a broken Compose file. Other tools have the key `services`, too. */
function isMeantAsCompose(path: string, text: string): boolean {
  if (isComposeFile(path, new Uint8Array())) return true;
  return /^["']?services["']? *:/m.test(text) && /^\s+(image|build) *: *\S|[{,] *image *:/m.test(text);
}

/**
 * Returns a mistake as the failure of its project alone. Throws `SourceError` if the project includes further files,
 * because those could be taken for projects of their own. `texts` are the Compose files of the project's folder.
 */
function reportFailure({ message }: ComposeError, texts: readonly string[]): SourceItem {
  if (texts.some((text) => /\b(include|extends)["']? *:/.test(text))) throw new SourceError("InvalidManifest", message);
  return { type: "failure", message };
}

interface Entry extends Resolved {
  readonly names: readonly string[];
  readonly size: number;
}

/** Loads files on demand for the synchronous converter, by rerunning it until no requested file is missing. */
class LazyFiles {
  /** The files whose content a conversion has read. */
  readonly used = new Set<string>();
  readonly #tree: FileTree;
  readonly #entries = new Map<string, Entry | undefined>();
  readonly #contents: Map<string, Uint8Array>;
  /** The paths that the last conversion has found, each with its content if it has read that. */
  readonly #inputs = new Map<string, Uint8Array | undefined>();

  constructor(tree: FileTree, known: readonly ManifestFile[]) {
    this.#tree = tree;
    this.#contents = new Map(known.map(({ path, bytes }) => [path, bytes]));
  }

  /** Repeats `convert`, loading the files that it asked for, until none is missing. Throws `SourceError`. */
  async convertWithLoading(convert: (files: ProjectFiles) => Promise<Converted>): Promise<Converted | ComposeError> {
    for (let round = 0; round < roundsMax; round += 1) {
      this.#inputs.clear();
      const missedEntries = new Set<string>();
      const missedContents = new Set<string>();
      const entry = (path: string) => {
        if (!isWithin(path, root)) throw new Error(`it is outside ${this.#tree.name}`);
        const known = this.#knownFile(path);
        if (known !== undefined) return known;
        if (!this.#entries.has(path)) missedEntries.add(path);
        return this.#entries.get(path);
      };
      const files: ProjectFiles = {
        stat: (path) => {
          const found = entry(path);
          if (found !== undefined) this.#inputs.set(path, this.#inputs.get(path));
          return found && { type: found.type === "submodule" ? "other" : found.type, size: found.size };
        },
        list: (path) => entry(path)?.names ?? [],
        read: (path) => {
          const real = entry(path)?.path ?? "";
          this.used.add(path);
          this.#inputs.set(path, this.#contents.get(real));
          if (!this.#contents.has(real)) missedContents.add(real);
          return this.#contents.get(real) ?? new Uint8Array();
        },
      };
      const isComplete = () => missedEntries.size + missedContents.size === 0;
      try {
        const converted = await convert(files);
        if (isComplete()) return converted;
      } catch (thrown) {
        if (!(thrown instanceof ComposeError)) throw thrown;
        if (isComplete()) return thrown;
      }
      await this.#loadMissingFiles([...missedEntries], [...missedContents]);
    }
    throw tooLargeError(`the files that a Compose file names are ${tooDeepMessage(roundsMax)}`);
  }

  /** Depends neither on the order in which the conversion has asked, nor on the missing files that it has looked for. */
  digestLastInputs(): string {
    const hashes = Array.from(this.#inputs, ([path, bytes]) => `${path} ${bytes ? hash("sha256", bytes) : ""}`);
    return digest(hashes.sort());
  }

  /** Returns the entry of a file that is loaded already, which saves one rerun of the conversion. */
  #knownFile(absolute: string): Entry | undefined {
    const path = posix.relative(root, absolute);
    const size = this.#contents.get(path)?.length;
    return size === undefined ? undefined : { path, type: "file", names: [], size };
  }

  async #loadMissingFiles(paths: readonly string[], contents: readonly string[]): Promise<void> {
    if (this.#entries.size + paths.length > limits.entries)
      throw tooLargeError(`Compose files name more than ${limits.entries} files`);
    const found = new Map<string, Resolved | undefined>();
    const find = (path: string) => resolveInTree(this.#tree, ".", posix.relative(root, path));
    for (const path of paths) found.set(path, await find(path));
    const files = [...found.values()].flatMap((each) => (each?.type === "file" ? each.path : []));
    const sizes = await this.#tree.sizesOf(files);
    for (const [path, entry] of found) {
      const names = entry?.type === "folder" ? await this.#tree.namesIn(entry.path) : [];
      this.#entries.set(path, entry && { ...entry, names, size: sizes[files.indexOf(entry.path)] ?? 0 });
    }
    const small = files.filter((path, index) => (sizes[index] ?? 0) <= smallBytes && !this.#contents.has(path));
    for (const { path, bytes } of await this.#tree.read([...new Set([...contents, ...small])]))
      this.#contents.set(path, bytes);
    checkFileSizes([...this.#contents].map(([path, { length }]) => ({ path, size: length })));
  }
}

/** Files up to this size are read before they are requested, which saves one rerun of the conversion. */
const smallBytes = 8_192;
