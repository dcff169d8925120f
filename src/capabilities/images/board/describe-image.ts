/** Resolves a tag to a build and its architectures. Writes nothing to disk. */
import { collectBytes, describeBlob } from "./bytes.ts";
import { type Descriptor, documentBytesMax, linuxArchitectures, parseConfig, parseManifest } from "./manifests.ts";
import type { Blob, Chunks, Repository } from "./ports.ts";

/** Architectures by digest. Cached because manifest reads are rate-limited, and a CronJob asks on every run. */
const known = new Map<string, string[]>();
const knownMax = 200;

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
  const read = async (blob: Blob) => {
    const bytes = await collectBytes(limitBytes(repository.read(blob, 0, signal), documentBytesMax));
    if (describeBlob(bytes).digest !== blob.digest) throw new Error("the content does not match its digest");
    return bytes;
  };
  const document = parseManifest(await read({ ...root, isManifest: true }));
  if ("manifests" in document) return document.manifests;
  return [{ ...root, platform: parseConfig(await read(document.config)) }];
}

async function* limitBytes(chunks: Chunks, bytesMax: number): Chunks {
  let bytes = 0;
  for await (const chunk of chunks) {
    bytes += chunk.length;
    if (bytes > bytesMax) return;
    yield chunk;
  }
}
