/** Lists the files of the layer that is to be sent. The layer is only ever read from its start, so it can stay compressed. */
import { scanTar } from "../archive/scan-tar.ts";
import { ByteReader, collectBytes, finishDigest, newHash } from "../bytes.ts";
import type { Chunks } from "../ports.ts";
import { filesMax, isIndexed, nameHash, shortenDigest } from "./pieces.ts";

export interface LayerFile {
  readonly start: number;
  readonly size: number;
  /** The start of its content's digest. */
  readonly hash: number;
  /** The `nameHash` of its path; 0 for a file that is too small to be split into pieces. */
  readonly name: number;
}

export interface IndexedLayer {
  /** Reads the unpacked layer. Chunks must not share a buffer. */
  readonly read: () => Chunks;
  readonly size: number;
  readonly diffID: string;
  readonly files: readonly LayerFile[];
}

/** Changed files below this size are sent whole, not split into pieces. */
const cutBytesMin = 2_048;
const tarMark = { start: 257, text: "ustar" };

/** A layer that is no tar archive, such as a release's program, counts as one file. */
export async function indexLayer(read: () => Chunks): Promise<IndexedLayer> {
  const hash = newHash();
  let size = 0;
  async function* readAndHash(): Chunks {
    for await (const chunk of read()) {
      hash.update(chunk);
      size += chunk.length;
      yield chunk;
    }
  }
  if (!(await isTarArchive(read()))) {
    for await (const _ of readAndHash());
    const diffID = finishDigest(hash);
    const file = { start: 0, size, hash: shortenDigest(diffID), name: nameHash("") };
    return { read, size, diffID, files: isIndexed({ type: "file", size }) ? [file] : [] };
  }
  const files: LayerFile[] = [];
  for await (const entry of scanTar(readAndHash())) {
    if (!isIndexed(entry) || files.length === filesMax) continue;
    const name = entry.size < cutBytesMin ? 0 : nameHash(entry.name);
    files.push({ start: entry.start, size: entry.size, hash: shortenDigest(entry.digest), name });
  }
  return { read, size, diffID: finishDigest(hash), files };
}

async function isTarArchive(chunks: Chunks): Promise<boolean> {
  await using reader = new ByteReader(chunks);
  const head = await collectBytes(reader.take(tarMark.start + tarMark.text.length)).catch(() => undefined);
  return head?.toString("latin1", tarMark.start) === tarMark.text;
}
