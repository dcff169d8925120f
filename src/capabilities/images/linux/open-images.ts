/** Reads images from archives or from this machine's engine, and sends them to a board. */

import { rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { fullImageName, isImageName } from "#api/rules/images/image-name.ts";
import { hasErrorCode, messageOf, UsageError } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { untilAborted } from "#lib/until-aborted.ts";
import { administratorTransport } from "#platform/host/clients/administrator.ts";
import { readLargeFile, withFreedBuffers } from "#platform/host/large-files.ts";
import { localEngine } from "#platform/host/local-engine.ts";
import { explainFullScratch, makeScratch } from "#platform/host/scratch-directory.ts";
import { type ArchiveSource, openArchive } from "../board/archive/open-archive.ts";
import { type ArchiveImage, readImages } from "../board/archive/read-images.ts";
import { sendImage } from "../board/upload/send-image.ts";
import { UploadClient } from "../board/upload/upload-client.ts";
import type { ImageUpload, OpenedImages, SentImage } from "../cli/image-actions.ts";
import { streamCommandOutput, unpackWith } from "./unpack-with.ts";
import { openUploadLink } from "./upload-socket.ts";

/** Reads the images of each source, and groups them by name. Throws `UsageError`. */
export async function openImages(
  sources: readonly string[],
  name: string | undefined,
  signal: AbortSignal,
): Promise<OpenedImages> {
  const scratch = await makeScratch("bramble-image-");
  const remove = () => rm(scratch, { recursive: true, force: true });
  try {
    const byName = new Map<string, ArchiveImage[]>();
    for (const [at, text] of sources.entries()) {
      const source = await openArchiveSource(text);
      const images = await readImages(
        await untilAborted(openArchive(source, join(scratch, `archive-${at}`), unpackWith), signal),
      );
      const given = name ?? (source.isOfEngine ? text : undefined);
      for (const image of images)
        for (const each of requireImageNames(image, given, source.name)) addImageBuild(byName, each, image);
    }
    return {
      names: [...byName.keys()],
      send: (wanted, upload) => untilAborted(uploadImage(byName.get(wanted) ?? [], upload, scratch), signal),
      [Symbol.asyncDispose]: remove,
    };
  } catch (thrown) {
    await remove();
    throw thrown;
  }
}

async function openArchiveSource(text: string): Promise<ArchiveSource & { readonly isOfEngine?: true }> {
  if (text === "-") return { name: "standard input", chunks: withFreedBuffers(process.stdin) };
  const found = await stat(text).catch((cause: unknown) => {
    if (!hasErrorCode(cause, "ENOENT")) throw new UsageError(`${text} cannot be read (${messageOf(cause)})`, { cause });
  });
  if (found?.isDirectory())
    throw new UsageError(`${text} is a directory: name the archives in it, or pack an OCI layout with tar`);
  if (found !== undefined) return { name: text, chunks: readFileChunks(text), path: found.isFile() ? text : undefined };
  if (!isImageName(text) || /\.(tar|tgz|gz|zst|xz|bz2)$/i.test(text)) throw new UsageError(`there is no file ${text}`);
  const engine = localEngine();
  if (engine === undefined)
    throw new UsageError(`there is no file ${text}, and neither docker nor podman to save such an image`);
  return { name: text, chunks: saveFromEngine(engine, text), isOfEngine: true };
}

async function* readFileChunks(path: string): AsyncIterable<Uint8Array> {
  try {
    yield* readLargeFile(path);
  } catch (cause) {
    throw new UsageError(`${path} cannot be read (${messageOf(cause)})`, { cause });
  }
}

async function* saveFromEngine(engine: string, image: string): AsyncIterable<Uint8Array> {
  // Add the default tag, or the engine would save every tag of the image.
  const tagged = /[:@][^/]*$/.test(image) ? image : `${image}:latest`;
  try {
    yield* withFreedBuffers(streamCommandOutput([engine, "save", tagged]));
  } catch (cause) {
    throw new UsageError(`there is no file ${image}, and ${engine} cannot save such an image: ${messageOf(cause)}`, {
      cause,
    });
  }
}

function requireImageNames({ names }: ArchiveImage, given: string | undefined, source: string): readonly string[] {
  const all = given === undefined ? names : [given];
  const wrong = all.find((name) => !isImageName(name) || name.includes("@"));
  if (all.length > 0 && wrong === undefined) return all.map(fullImageName);
  const what =
    wrong === undefined
      ? `${source} has an image without a name`
      : `${toOneLine(wrong, 100)} is not an image name with a tag`;
  throw new UsageError(`${what}: give it one, as in --name myapp:1`);
}

/** Adds a build under its name. Builds for different architectures form one image. */
function addImageBuild(byName: Map<string, ArchiveImage[]>, name: string, image: ArchiveImage): void {
  const known = byName.get(name) ?? [];
  const { architecture, variant } = image.platform;
  const twin = known.find(({ platform }) => platform.architecture === architecture && platform.variant === variant);
  if (twin === undefined) byName.set(name, [...known, image]);
  else if (!twin.config.equals(image.config))
    throw new UsageError(`there are two different builds of ${name} for ${architecture}: load one at a time`);
  else byName.set(name, known.with(known.indexOf(twin), { ...twin, digests: [...twin.digests, ...image.digests] }));
}

async function uploadImage(images: readonly ArchiveImage[], upload: ImageUpload, scratch: string): Promise<SentImage> {
  const { files, board, known, onProgress } = upload;
  const { server, user } = await administratorTransport(files);
  using client = new UploadClient(board, () => openUploadLink({ ...user, server: `https://${server}` }, board));
  const sending = sendImage(images, {
    ...upload,
    client,
    scratch,
    unpackWith,
    known: new Map(known.flatMap(({ layers }) => layers.map((layer) => [layer.diffID, layer]))),
    onProgress: ({ what, doing, bytes, totalBytes }) => onProgress(`${what}: ${doing}`, bytes, totalBytes),
  });
  const { index, ...sent } = await explainFullScratch(sending);
  return { ...index, ...sent, sentBytes: client.bytes };
}
