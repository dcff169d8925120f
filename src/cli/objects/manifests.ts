/** Reads manifests: files, directories, and standard input; YAML with several documents, JSON, and lists of objects. */
import * as fs from "node:fs";
import { join } from "node:path";
import { isManifestName, manifestObjects, type PlainObject } from "#api/rules/manifests/manifest-object.ts";
import type { ManifestFile } from "#api-machinery/manifests/objects-of-file.ts";
import type { FileDecrypter } from "#api-machinery/sops/file-decrypter.ts";
import { refuseUnquotedValues } from "#api-machinery/yaml/unquoted-values.ts";
import { parseYaml } from "#api-machinery/yaml/yaml-document.ts";
import { yamlValue } from "#api-machinery/yaml/yaml-value.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { findPlaceholderProblem } from "#lib/placeholder-file.ts";
import { readUserFile, standardInput } from "#lib/read-user-file.ts";
import { decodeLeniently, textOfBytes, UnreadableTextError } from "#lib/text-of-bytes.ts";

/** The largest bundles of CustomResourceDefinitions have about 10 MB. */
const manifestBytesMax = 32_000_000;

type Warn = (warning: string) => void;

/** Reads the files in the given order. Throws a `UsageError` that names the file. */
export function readManifests(paths: readonly string[], recursive = false, warn?: Warn): PlainObject[] {
  requirePaths(paths);
  const files = paths.flatMap((path) => listManifestFiles(path, recursive));
  const manifests = files.flatMap((file) => parseManifestFile(readManifestFile(file), shownPath(file), warn));
  if (manifests.length === 0) throw noObjectsError(paths);
  return manifests;
}

export function requirePaths(paths: readonly string[]): void {
  if (paths.length === 0) throw new UsageError("give a manifest with -f FILE, or -f - for standard input");
}

export function noObjectsError(paths: readonly string[]): UsageError {
  return new UsageError(
    paths.join() === "-"
      ? "standard input is empty: there is no object to read"
      : `there is no object in ${paths.join(", ")}`,
  );
}

export function listManifestFiles(path: string, recursive: boolean): string[] {
  if (path === "-") return [path];
  if (/^https?:\/\//i.test(path))
    throw new UsageError(`bramble cannot read URLs: use \`curl -fsSL ${path} | bramble apply -f -\``);
  try {
    if (!fs.statSync(path).isDirectory()) return [path];
    return fs
      .readdirSync(path, { recursive, encoding: "utf8" })
      .filter(isManifestName)
      .sort()
      .map((name) => join(path, name));
  } catch (cause) {
    throw new UsageError(`${path} cannot be read (${messageOf(cause)})`, { cause });
  }
}

export function shownPath(path: string): string {
  return path === "-" ? "standard input" : path;
}

export function readManifestFile(path: string): Uint8Array {
  return withFileNameInErrors(shownPath(path), () =>
    readUserFile(fs, path === "-" ? standardInput : path, manifestBytesMax),
  );
}

export function isTooLargeForManifest(path: string): boolean {
  return (fs.statSync(path, { throwIfNoEntry: false })?.size ?? 0) > manifestBytesMax;
}

/** Returns the objects of a file that SOPS may have encrypted. Throws a `UsageError` that names the file. */
export async function decryptAndParse(
  file: ManifestFile,
  decrypter: FileDecrypter,
  warn: Warn,
): Promise<PlainObject[]> {
  const { path, bytes } = await decrypter.decryptManifest(file);
  return Promise.all(parseManifestFile(bytes, path, warn).map((object) => decrypter.decryptSecretData(object, path)));
}

function parseManifestFile(bytes: Uint8Array, shown: string, warn?: Warn): PlainObject[] {
  const problem = findPlaceholderProblem(bytes);
  if (problem !== undefined) throw new UsageError(`${shown} ${problem}`);
  if (/(^|[/\\])kustomization\.ya?ml$/i.test(shown) && !decodeLeniently(bytes).includes("fluxcd.io/"))
    throw new UsageError(`${shown} is a kustomization: name its folder with -k instead of -f`);
  const documents = withFileNameInErrors(shown, () =>
    parseYaml(textOfBytes(bytes)).map((document) => {
      for (const { line, message } of refuseUnquotedValues(document)) warn?.(`${shown}:${line}: ${message}`);
      return yamlValue(document);
    }),
  );
  return documents.flatMap((value, index) => manifestObjects(value, `${shown}, document ${index + 1}`));
}

function withFileNameInErrors<Result>(shown: string, read: () => Result): Result {
  try {
    return read();
  } catch (cause) {
    if (cause instanceof UnreadableTextError) throw new UsageError(`${shown}: ${cause.message}`, { cause });
    throw new UsageError(`${shown} cannot be read (${messageOf(cause)})`, { cause });
  }
}
