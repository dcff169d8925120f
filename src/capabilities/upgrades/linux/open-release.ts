/** Reads a release, checks its files against its list, and sends them to a board. */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import type { AdministratorFiles } from "../../../cli/cli-actions.ts";
import { UsageError } from "../../../lib/errors.ts";
import { textOfBytes } from "../../../lib/text-of-bytes.ts";
import { administratorTransport } from "../../../platform/host/clients/administrator.ts";
import { freeingBuffers } from "../../../platform/host/large-files.ts";
import { makeScratch, whileScratchFits } from "../../../platform/host/scratch-directory.ts";
import { gzipped } from "../../images/board/archive/compression.ts";
import { collect, digestOf, newHash, readRange, writeHashed } from "../../images/board/bytes.ts";
import type { Blob, Chunks } from "../../images/board/ports.ts";
import { sendFile } from "../../images/board/upload/send-file.ts";
import { UploadClient } from "../../images/board/upload/upload-client.ts";
import { openUploadLink } from "../../images/linux/upload-socket.ts";
import { parsePublicKey } from "../board/minisign.ts";
import { verifyRelease } from "../board/verify-release.ts";
import type { OnProgress, OpenedRelease } from "../cli/upgrade-actions.ts";
import { signedTextBytesMax } from "../contract/orders.ts";
import { type ReleaseFile, releaseListName, signatureName } from "../contract/release-list.ts";
import { findReleaseSource, type ReleaseSource } from "./release-source.ts";

export async function openRelease(
  files: AdministratorFiles,
  text: string,
  signal: AbortSignal,
): Promise<OpenedRelease> {
  const source = await findReleaseSource(text);
  const list = await readSmall(source, releaseListName, signal);
  if (list === undefined)
    throw new UsageError(
      `there is no ${source.placeOf(releaseListName)}, so this is no signed release: make one with \`bramble release sign\``,
    );
  const signature = await readSmall(source, signatureName, signal);
  // The list is signed byte for byte.
  const signed = { list: list.toString(), signature: signature === undefined ? "" : textOfBytes(signature) };
  const scratch = await makeScratch("bramble-release-");
  const pathOf = ({ name }: ReleaseFile) => join(source.directory ?? scratch, name);
  return {
    ...signed,
    isRemote: source.directory === undefined,
    verify(keys) {
      const verified = verifyRelease(signed, keys.map(parsePublicKey));
      if ("refusal" in verified) throw new UsageError(verified.message);
      return verified.list;
    },
    check: (file, onProgress) => whileScratchFits(checkFile(source, file, pathOf(file), onProgress, signal)),
    async send(file, board, onProgress) {
      const { name, size, architecture = "unknown" } = file;
      const plain = { path: pathOf(file), digest: `sha256:${file.sha256}`, size };
      // A system's bundle is compressed already, and too large for a board to keep twice.
      const packed = file.kind === "system" ? plain : await pack(plain, join(scratch, ".packed"), name, onProgress);
      const { server, user } = await administratorTransport(files);
      using client = new UploadClient(board, () =>
        openUploadLink({ ...user, server: `https://${server}` }, board, "upgrade"),
      );
      const manifest = await sendFile(client, packed, (bytes) => onProgress(`${name}: sending`, bytes, packed.size));
      const layer = { diffID: plain.digest, digest: packed.digest, size: packed.size };
      return { name, architecture, ...manifest, layer, sentBytes: client.bytes };
    },
    [Symbol.asyncDispose]: () => rm(scratch, { recursive: true, force: true }),
  };
}

async function readSmall(source: ReleaseSource, name: string, signal: AbortSignal): Promise<Buffer | undefined> {
  const chunks = await source.read(name, signal);
  const refuse = (bytes: number) => {
    if (bytes > signedTextBytesMax)
      throw new UsageError(
        `${source.placeOf(name)} has more than ${signedTextBytesMax} bytes: it is not part of a release`,
      );
  };
  return chunks && collect(counted(chunks, refuse));
}

async function checkFile(
  source: ReleaseSource,
  file: ReleaseFile,
  path: string,
  onProgress: OnProgress,
  signal: AbortSignal,
) {
  const { name, size } = file;
  const wrong = (what: string) => new UsageError(`${source.placeOf(name)} ${what}: copy the release again`);
  const chunks = await source.read(name, signal);
  if (chunks === undefined) throw wrong("is missing");
  const limited = counted(chunks, (bytes) => {
    if (bytes > size) throw wrong(`has more than the ${size} bytes that were signed`);
    onProgress(`${name}: reading`, bytes, size);
  });
  const found = await (source.directory === undefined ? writeHashed(path, limited) : hashed(limited));
  if (found.size < size) throw wrong(`is cut short, with ${found.size} of ${size} bytes`);
  if (found.digest !== `sha256:${file.sha256}`) throw wrong("was changed after the release was signed");
}

async function pack(plain: Blob & { readonly path: string }, path: string, name: string, onProgress: OnProgress) {
  const chunks = counted(freeingBuffers(readRange({ ...plain, start: 0 })), (bytes) =>
    onProgress(`${name}: compressing`, bytes, plain.size),
  );
  return { path, ...(await whileScratchFits(writeHashed(path, gzipped(chunks)))) };
}

async function hashed(chunks: Chunks): Promise<Blob> {
  const hash = newHash();
  let size = 0;
  for await (const chunk of chunks) {
    hash.update(chunk);
    size += chunk.length;
  }
  return { digest: digestOf(hash), size };
}

async function* counted(chunks: Chunks, onBytes: (sum: number) => void): Chunks {
  let sum = 0;
  for await (const chunk of chunks) {
    sum += chunk.length;
    onBytes(sum);
    yield chunk;
  }
}
