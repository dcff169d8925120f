/** Resolves a tag to a build and its architectures. Writes nothing to disk. */
import { z } from "zod";
import { jsonAs } from "#lib/parse-json.ts";
import { collectBytes, describeBlob, limitBytes } from "./bytes.ts";
import {
  type Descriptor,
  documentBytesMax,
  isForLinux,
  linuxArchitectures,
  parseConfig,
  parseManifest,
} from "./manifests.ts";
import type { Blob, Repository } from "./ports.ts";

/** Architectures by digest. Cached because manifest reads are rate-limited, and a CronJob asks on every run. */
const known = new Map<string, string[]>();
const knownMax = 200;

const datedSchema = z.object({ created: z.string() });

/** Resolves a tag to its digest, size and (if readable) architectures. Throws `FetchError` if that fails. */
export async function describeImage(repository: Repository, version: string, signal: AbortSignal) {
  const { digest, size } = await repository.resolve(version, signal);
  const architectures =
    known.get(digest) ??
    (await readManifestEntries(repository, { digest, size }, signal).then(linuxArchitectures, () => []));
  if (architectures.length === 0) return { digest, size };
  if (known.size >= knownMax) known.clear();
  known.set(digest, architectures);
  return { digest, size, architectures };
}

/** Returns the entries of an index, or the single manifest with its platform. */
export async function readManifestEntries(
  repository: Repository,
  root: Blob,
  signal: AbortSignal,
): Promise<readonly Descriptor[]> {
  const document = await readManifest(repository, root, signal);
  if ("manifests" in document) return document.manifests;
  return [{ ...root, platform: parseConfig(await readDocument(repository, document.config, signal)) }];
}

/** Returns the date in an image's configuration; undefined if it has none. Of an index, the first build counts. */
export async function readCreatedMs(
  repository: Repository,
  root: Blob,
  signal: AbortSignal,
): Promise<number | undefined> {
  const top = await readManifest(repository, root, signal);
  const first = "manifests" in top ? top.manifests.find(({ platform }) => isForLinux(platform)) : undefined;
  const manifest = first === undefined ? top : await readManifest(repository, first, signal);
  if ("manifests" in manifest) return undefined;
  const config = jsonAs(datedSchema, await readDocument(repository, manifest.config, signal));
  const createdMs = Date.parse(config?.created ?? "");
  return Number.isNaN(createdMs) ? undefined : createdMs;
}

async function readManifest(repository: Repository, { digest, size }: Blob, signal: AbortSignal) {
  return parseManifest(await readDocument(repository, { digest, size, isManifest: true }, signal));
}

async function readDocument(repository: Repository, blob: Blob, signal: AbortSignal): Promise<Uint8Array> {
  const bytes = await collectBytes(limitBytes(repository.read(blob, 0, signal), documentBytesMax));
  if (describeBlob(bytes).digest !== blob.digest) throw new Error("the content does not match its digest");
  return bytes;
}
