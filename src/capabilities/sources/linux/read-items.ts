/** Sorts the files of a source into Compose projects, kustomizations, manifests and files of other tools. */

import { posix } from "node:path";
import { type ManifestFile, objectsOfFile } from "#api-machinery/manifests/objects-of-file.ts";
import type { FileDecrypter } from "#api-machinery/sops/file-decrypter.ts";
import { isComposeFile } from "#capabilities/compose/contract/is-compose.ts";
import { UsageError } from "#lib/errors.ts";
import type { PassedOver } from "../leader/ports.ts";
import { compileExcludePatterns } from "./exclude-patterns.ts";
import { foreignReason, isChartFile, isForeignFile, isGarbageFile, isLockFile } from "./foreign-files.ts";
import { excludeAdvice, findManifestPaths, isKustomizationName, limits } from "./manifest-tree.ts";
import type { ParseRequest, SourceItem } from "./source-content.ts";
import { createSourceDecrypter } from "./source-decrypter.ts";
import { listUnquotedWarnings } from "./unquoted-warnings.ts";

export async function* readItems(request: ParseRequest): AsyncGenerator<SourceItem> {
  const { tree, folder, exclude, secrets } = request;
  const decrypter = createSourceDecrypter(secrets);
  const paths = await findManifestPaths(tree, folder, compileExcludePatterns(exclude));
  const found = paths.filter((path) => isKustomizationName(posix.basename(path)));
  const outermost = found.filter((path) => !isBelowAny(posix.dirname(path), found.map(posix.dirname)));
  const kustomized = outermost.map(posix.dirname);
  // A Compose file beside a kustomization is a project of its own. Every other file there is the kustomization's.
  const isOwn = (path: string) =>
    !isBelowAny(path, kustomized) ||
    (kustomized.includes(posix.dirname(path)) && isComposeFile(path, new Uint8Array()));
  const passedOver: PassedOver[] = [];
  let files = await readFiles(request, paths.filter(isOwn), passedOver);
  let used: ReadonlySet<string> = new Set();
  if (files.some(({ path, bytes }) => isComposeFile(path, bytes))) {
    const { convertComposeProjects } = await import("./compose-projects.ts");
    ({ files, used } = yield* convertComposeProjects(request, files, decrypter, passedOver));
  }
  const kustomizations = outermost.filter((path) => !used.has(path));
  if (kustomizations.length > 0) {
    const { buildKustomizations } = await import("./kustomize/build-kustomizations.ts");
    used = new Set([...used, ...(yield* buildKustomizations(request, kustomizations, decrypter))]);
  }
  for (const path of paths)
    if (!isOwn(path) && !used.has(path)) passedOver.push({ path, why: "no applied kustomization names it" });
  for (const file of files) {
    if (isForeignFile(file))
      passedOver.push({ path: file.path, why: foreignReason, mayBeManifest: isGarbageFile(file) });
    else if (!used.has(file.path)) yield* readManifest(file, decrypter);
  }
  yield { type: "files", passedOver, kustomizations };
}

/** Reads the files, except for large lock files and the folders of Helm charts. Adds those to `passedOver`. */
async function readFiles({ tree }: ParseRequest, paths: readonly string[], passedOver: PassedOver[]) {
  const locks = paths.filter(isLockFile);
  const sizes = locks.length === 0 ? [] : await tree.sizesOf(locks);
  const large = locks.filter((_, index) => (sizes[index] ?? 0) > limits.fileBytes);
  passedOver.push(...large.map((path) => ({ path, why: "it is a lock file" })));
  const files = await tree.read(paths.filter((path) => !large.includes(path)));
  const charts = files.filter(isChartFile).map(({ path }) => posix.dirname(path));
  const why = "it is a Helm chart, and Helm is not run: commit what `helm template` prints";
  passedOver.push(...charts.map((path) => ({ path, why })));
  const remaining: readonly ManifestFile[] = files.filter(({ path }) => !isBelowAny(path, charts));
  return remaining;
}

async function* readManifest(file: ManifestFile, decrypter: FileDecrypter): AsyncGenerator<SourceItem> {
  try {
    const plain = await decrypter.decryptManifest(file);
    for (const message of listUnquotedWarnings(plain)) yield { type: "warning", message };
    for (const found of objectsOfFile(plain)) {
      const object = await decrypter.decryptSecretData(found.object, found.file);
      yield { type: "manifest", found: { ...found, object } };
    }
  } catch (cause) {
    throw cause instanceof UsageError ? new UsageError(`${cause.message}. ${excludeAdvice}`, { cause }) : cause;
  }
}

function isBelowAny(path: string, folders: readonly string[]): boolean {
  return folders.some((folder) => (folder === "." ? path !== "." : path.startsWith(`${folder}/`)));
}
