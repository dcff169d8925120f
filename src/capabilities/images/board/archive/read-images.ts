/** Finds the images in an archive of Docker, Podman or the OCI Image Layout. */
import { z } from "zod";
import { messageOf, UsageError } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { collectBytes, digestHex, readRange } from "../bytes.ts";
import {
  type Descriptor,
  documentBytesMax,
  isForLinux,
  type Platform,
  parseConfig,
  parseManifest,
} from "../manifests.ts";
import type { Archive, ArchiveFile } from "./open-archive.ts";

export interface ArchiveLayer {
  readonly diffID: string;
  /** The layer's tar file, which may be compressed. */
  readonly file: ArchiveFile;
}

/** One image for one platform. */
export interface ArchiveImage {
  /** The image's names. Images saved by ID have none, nor do those in many OCI archives. */
  readonly names: readonly string[];
  /** The digests of the image's manifest and of the indexes above it. Docker's older format has none. */
  readonly digests: readonly string[];
  readonly platform: Platform;
  readonly config: Buffer;
  readonly layers: readonly ArchiveLayer[];
}

const imagesMax = 1_000;
const classicSchema = z
  .array(
    z.object({ Config: z.string(), RepoTags: z.array(z.string()).nullish(), Layers: z.array(z.string()).nullish() }),
  )
  .max(imagesMax);

/** Lists the archive's complete Linux images. Throws `UsageError` if there are none. */
export async function readImages(archive: Archive): Promise<readonly ArchiveImage[]> {
  const index = archive.file("index.json");
  const classic = archive.file("manifest.json");
  if (index === undefined && classic === undefined) {
    throw new UsageError(
      `${archive.name} has neither manifest.json nor index.json: it is cut short, or is not an image. Save one with docker save; docker export writes only files`,
    );
  }
  try {
    const listed = index === undefined ? [] : await readImagesFromLayout(archive, index);
    // Only index.json lists other architectures, but only Docker's manifest.json always has the image names.
    const isEnough = listed.length > 0 && listed.every(({ names }) => names.length > 0);
    const images =
      isEnough || classic === undefined ? listed : await readImagesFromDockerManifest(archive, classic, listed);
    const runnable = images.filter(({ platform }) => isForLinux(platform));
    if (runnable.length > 0) return runnable;
    throw new UsageError(
      `${archive.name} has no complete image for Linux: it is cut short, or was built for another system`,
    );
  } catch (cause) {
    if (cause instanceof UsageError) throw cause;
    const why = cause instanceof z.ZodError ? "manifest.json has an unknown form" : toOneLine(messageOf(cause), 200);
    throw new UsageError(`${archive.name} cannot be read (${why}): save the image again`, { cause });
  }
}

/** `listed` are the images of the archive's OCI index, from which the digests are taken. */
async function readImagesFromDockerManifest(
  archive: Archive,
  file: ArchiveFile,
  listed: readonly ArchiveImage[],
): Promise<readonly ArchiveImage[]> {
  const images: ArchiveImage[] = [];
  for (const { Config, RepoTags, Layers } of classicSchema.parse(JSON.parse((await readDocument(file)).toString()))) {
    const layers = (Layers ?? []).map((name) => requireFile(archive, name));
    const image = await readArchiveImage(RepoTags ?? [], requireFile(archive, Config), layers);
    const digests = listed.flatMap((each) => (each.config.equals(image.config) ? each.digests : []));
    images.push({ ...image, digests });
  }
  return images;
}

/** Lists the images of `index.json`. The digest of that file names an image only if the archive has no other. */
async function readImagesFromLayout(archive: Archive, index: ArchiveFile): Promise<readonly ArchiveImage[]> {
  const images = await readImagesFromIndex(archive, index, undefined, { left: imagesMax });
  if (new Set(images.map(({ names }) => names[0])).size <= 1) return images;
  return images.map((image) => ({ ...image, digests: image.digests.filter((digest) => digest !== index.digest) }));
}

/** Lists the images below an OCI index, except architectures whose blobs are not in the archive. */
async function readImagesFromIndex(
  archive: Archive,
  file: ArchiveFile,
  name: string | undefined,
  budget: { left: number },
): Promise<readonly ArchiveImage[]> {
  budget.left -= 1;
  if (budget.left < 0) throw new Error(`it lists more than ${imagesMax} manifests`);
  const document = parseManifest(await readDocument(file));
  if ("manifests" in document) {
    const images: ArchiveImage[] = [];
    for (const listed of document.manifests) {
      const inner = findBlobFile(archive, listed);
      if (inner === undefined || listed.platform?.os === "unknown") continue;
      images.push(...(await readImagesFromIndex(archive, inner, name ?? annotatedImageName(listed), budget)));
    }
    return images.map((image) => ({ ...image, digests: [file.digest, ...image.digests] }));
  }
  const config = findBlobFile(archive, document.config);
  const layers = document.layers.flatMap((layer) => findBlobFile(archive, layer) ?? []);
  if (config === undefined || layers.length < document.layers.length) return [];
  return [{ ...(await readArchiveImage(name === undefined ? [] : [name], config, layers)), digests: [file.digest] }];
}

/** Reads the image's name from its annotations. Ignores an OCI name that is only a tag. */
function annotatedImageName({ annotations = {} }: Descriptor): string | undefined {
  const reference = annotations["org.opencontainers.image.ref.name"];
  return annotations["io.containerd.image.name"] ?? (/[:/]/.test(reference ?? "") ? reference : undefined);
}

function findBlobFile(archive: Archive, { digest }: Descriptor): ArchiveFile | undefined {
  const file = archive.file(`blobs/sha256/${digestHex(digest)}`);
  if (file !== undefined && file.digest !== digest) throw new Error(`the blob ${digest} has another digest`);
  return file;
}

function requireFile(archive: Archive, name: string): ArchiveFile {
  const file = archive.file(name);
  if (file !== undefined) return file;
  throw new UsageError(`${archive.name} lacks ${toOneLine(name, 100)}: it is cut short; save or copy it again`);
}

async function readArchiveImage(names: readonly string[], configFile: ArchiveFile, files: readonly ArchiveFile[]) {
  const config = await readDocument(configFile);
  const { rootfs, ...platform } = parseConfig(config);
  if (rootfs.diff_ids.length !== files.length) throw new Error("its manifest and configuration differ in their layers");
  return { names, platform, config, layers: files.map((file, at) => ({ file, diffID: rootfs.diff_ids[at] ?? "" })) };
}

function readDocument(file: ArchiveFile): Promise<Buffer> {
  if (file.size > documentBytesMax) throw new Error(`a manifest has more than ${documentBytesMax / 2 ** 20} MiB`);
  return collectBytes(readRange(file));
}
