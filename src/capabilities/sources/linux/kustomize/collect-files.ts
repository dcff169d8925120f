/** Reads the files that a kustomization needs, and no others. Kustomize later sees only these. */

import { posix } from "node:path";
import { isPlainObject } from "#api/meta/schema.ts";
import { type ManifestFile, objectsOfFile } from "#api-machinery/manifests/objects-of-file.ts";
import type { FileDecrypter } from "#api-machinery/sops/file-decrypter.ts";
import { isSopsFile } from "#api-machinery/sops/is-sops-file.ts";
import { eachYamlDocument } from "#api-machinery/yaml/yaml-document.ts";
import { yamlValue } from "#api-machinery/yaml/yaml-value.ts";
import { UsageError } from "#lib/errors.ts";
import { findPlaceholderProblem } from "#lib/placeholder-file.ts";
import { decodeLeniently, textOfBytes, UnreadableTextError } from "#lib/text-of-bytes.ts";
import {
  checkFileSizes,
  type FileTree,
  isKustomizationName,
  limits,
  resolveInTree,
  tooLargeError,
} from "../manifest-tree.ts";
import { listUnquotedWarnings } from "../unquoted-warnings.ts";
import { isInline, isRemote, listNamedPaths, type NamedPath, objectFields, pluginFields } from "./named-paths.ts";

/** The input of one build. All paths are relative to the tree's root. */
export interface KustomizeInput {
  readonly folder: string;
  /** The path of the folder's kustomization. */
  readonly path: string;
  /** The content of each file, at the path where Kustomize looks for it. */
  readonly files: ReadonlyMap<string, Uint8Array>;
  /** The real folder for each named path that leads through a link. */
  readonly links: ReadonlyMap<string, string>;
  /** The real paths of the files. */
  readonly used: ReadonlySet<string>;
}

export function listInputWarnings({ files }: KustomizeInput): readonly string[] {
  // Files that become data keep their text, and their programs may have tags of their own.
  const isManifest = (bytes: Uint8Array) => /^(kind|secretGenerator):/m.test(decodeLeniently(bytes));
  return [...files].flatMap(([path, bytes]) => (isManifest(bytes) ? listUnquotedWarnings({ path, bytes }) : []));
}

/** Collects the input for the kustomization in `folder`, a real path. Throws `UsageError` or `SourceError`. */
export async function collectKustomizeInput(
  tree: FileTree,
  folder: string,
  decrypter: FileDecrypter,
): Promise<KustomizeInput> {
  const collector = new Collector(tree, decrypter);
  const path = await collector.addKustomization({ folder, including: [] });
  const { files, links, used } = collector;
  return { folder, path, files, links, used };
}

interface Scope {
  /** The folder to which paths are relative. */
  readonly folder: string;
  /** The folders of the kustomizations that led here. */
  readonly including: readonly string[];
  /** Set if the objects here configure plugins: the folder to which the paths in those objects are relative. */
  readonly pluginFolder?: string | undefined;
}

interface Mention extends NamedPath {
  /** The file that has the entry. */
  readonly file: string;
}

/** Fields whose files are taken byte for byte. All other files are YAML or JSON. */
const dataFields = ["configMapGenerator", "secretGenerator", "files", "envs"];

class Collector {
  readonly files = new Map<string, Uint8Array>();
  readonly links = new Map<string, string>();
  readonly used = new Set<string>();
  readonly #tree: FileTree;
  readonly #decrypter: FileDecrypter;
  #mentions = 0;

  constructor(tree: FileTree, decrypter: FileDecrypter) {
    this.#tree = tree;
    this.#decrypter = decrypter;
  }

  /** Adds a folder's kustomization and everything that it names. Returns the kustomization's path. */
  async addKustomization(scope: Scope): Promise<string> {
    const { folder } = scope;
    const [name, second] = (await this.#tree.namesIn(folder)).filter(isKustomizationName).toSorted();
    const found = name === undefined ? undefined : await resolveInTree(this.#tree, folder, name);
    if (name === undefined || found?.type !== "file")
      throw new UsageError(`the folder ${folder} has no kustomization.yaml: add one, or name the folder's files`);
    if (second !== undefined) throw new UsageError(`the folder ${folder} has ${name} and ${second}: remove one`);
    const [file] = await this.#addFiles([
      { real: found.path, path: posix.join(folder, "kustomization.yaml"), field: "kustomization" },
    ]);
    const path = posix.join(folder, name);
    const documents = parseDocuments(path, file?.bytes ?? "");
    if (documents.length === 0) throw new UsageError(`${path} is empty: fill it or delete it`);
    await this.#addNamedPaths(path, documents, { ...scope, including: [...scope.including, folder] });
    return path;
  }

  async #addNamedPaths(file: string, documents: readonly unknown[], scope: Scope): Promise<void> {
    if (documents.some(usesHelm))
      throw new UsageError(
        `${file}: Helm charts are not run: commit what \`helm template\` prints, and name that file`,
      );
    const wanted: (WantedFile & { readonly inner: Scope })[] = [];
    for (const named of documents.flatMap(listNamedPaths)) {
      if (++this.#mentions > limits.entries) throw tooLargeError(`${file} leads to more than ${limits.entries} files`);
      const { field, text } = named;
      const isPlugin = pluginFields.includes(field);
      if (isPlugin && isInline(text)) await this.#addNamedPaths(file, parseDocuments(file, text), scope);
      if (isInline(text)) continue;
      const inner = isPlugin ? { ...scope, pluginFolder: scope.folder } : scope;
      const found = await this.#follow({ ...named, file }, inner);
      if (found !== undefined) wanted.push({ ...found, inner });
    }
    // One read for all files, because each read may be a request to the git server.
    for (const { real, field, inner, bytes } of await this.#addFiles(wanted)) {
      if (!objectFields.includes(field)) continue;
      const { pluginFolder: folder, including } = inner;
      if (folder === undefined) checkResourceFile({ path: real, bytes });
      else await this.#addNamedPaths(real, parseDocuments(real, bytes), { folder, including });
    }
  }

  /** Returns the file that an entry names. If it names a folder, adds that folder's kustomization instead. */
  async #follow({ file, field, text }: Mention, scope: Scope): Promise<WantedFile | undefined> {
    const refuse = (why: string) => new UsageError(`${file}: ${field}: ${text.replace(/\/\/[^/]*@/, "//")} ${why}`);
    const { name } = this.#tree;
    if (isRemote(text)) throw refuse(`is a URL, and Kustomize runs without a network: copy its files into ${name}`);
    const path = posix.join(scope.folder, text).replace(/\/$/, "");
    if (posix.isAbsolute(text) || /^\.\.(\/|$)/.test(path))
      throw refuse(`is outside ${name}: copy its files there, and name them by a relative path`);
    const found = await resolveInTree(this.#tree, ".", path);
    if (found === undefined) throw refuse("does not exist: create it, or correct the path");
    if (found.type === "file") return { real: found.path, path, field };
    if (found.type === "submodule") throw refuse(`is a submodule, which is not fetched: copy its files into ${name}`);
    if (found.type !== "folder" || !objectFields.includes(field)) throw refuse("is not a file: correct the path");
    if (scope.including.includes(found.path)) throw refuse("makes the kustomization include itself: remove the entry");
    if (found.path !== path) this.links.set(path, found.path);
    await this.addKustomization({ ...scope, folder: found.path });
    return undefined;
  }

  /** Files are decrypted before Kustomize sees them, because its changes would break their MAC. */
  async #decrypt(file: ManifestFile, field: string): Promise<ManifestFile> {
    if (field === "secretGenerator") return this.#decrypter.decrypt(file);
    if (!dataFields.includes(field)) return this.#decrypter.decryptManifest(file);
    if (isSopsFile(file.bytes))
      throw new UsageError(
        `${file.path} is encrypted with SOPS: name it under secretGenerator, so that it stays secret`,
      );
    return file;
  }

  async #addFiles<Wanted extends WantedFile>(wanted: readonly Wanted[]) {
    const stored = wanted.length === 0 ? [] : await this.#tree.read(wanted.map(({ real }) => real));
    const added: (Wanted & { readonly bytes: Uint8Array })[] = [];
    for (const [index, each] of wanted.entries()) {
      const { real, path, field } = each;
      const opened = await this.#decrypt({ path: real, bytes: stored[index]?.bytes ?? new Uint8Array() }, field);
      const problem = findPlaceholderProblem(opened.bytes);
      if (problem !== undefined) throw new UsageError(`${real} ${problem}`);
      const bytes = dataFields.includes(field) ? opened.bytes : toPlainUtf8(opened);
      this.files.set(path, bytes);
      this.used.add(real);
      added.push({ ...each, bytes });
    }
    checkFileSizes(Array.from(this.files, ([path, { length }]) => ({ path, size: length })));
    return added;
  }
}

interface WantedFile {
  /** The path without links. */
  readonly real: string;
  readonly path: string;
  readonly field: string;
}

function usesHelm(document: unknown): boolean {
  if (!isPlainObject(document)) return false;
  const lists = [document["helmCharts"], document["helmChartInflationGenerator"]];
  const hasCharts = lists.some((list) => Array.isArray(list) && list.length > 0);
  return hasCharts || document["kind"] === "HelmChartInflationGenerator";
}

/** Reports a mistake with its file and line. Kustomize omits the line, and takes an empty file for no objects. */
function checkResourceFile(file: ManifestFile): void {
  const isBlank = textOfBytes(file.bytes).trim() === "";
  Array.from(objectsOfFile(isBlank ? { ...file, bytes: new Uint8Array() } : file));
}

/** Converts a text to UTF-8 with Unix line endings, which Kustomize needs to find the documents of a file. */
function toPlainUtf8({ path, bytes }: ManifestFile): Uint8Array {
  return withPlaceInErrors(path, () => Buffer.from(textOfBytes(bytes).replaceAll(/\r\n?/g, "\n")));
}

function parseDocuments(path: string, content: Uint8Array | string): unknown[] {
  const text = typeof content === "string" ? content : textOfBytes(content);
  return withPlaceInErrors(path, () => Array.from(eachYamlDocument(text), (document) => yamlValue(document)));
}

function withPlaceInErrors<Result>(path: string, read: () => Result): Result {
  try {
    return read();
  } catch (cause) {
    throw cause instanceof UnreadableTextError ? new UsageError(`${path}:${cause.line}: ${cause.why}`) : cause;
  }
}
