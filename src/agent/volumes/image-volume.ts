/**
 * Volumes with the files of an image. Engines since Docker 29.1.4 mount them. For others, the files are copied out of a
 * container that never starts.
 */
import { lstat, readFile, rename, rm, rmdir, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import type { Volume } from "#api/kinds/volume.ts";
import { configError } from "../pod/step-error.ts";
import type { Archiver } from "../ports/files.ts";
import type { RuntimeMount } from "../ports/runtime.ts";
import { makeDirectory } from "./make-path.ts";
import { subPathNames } from "./open-sub-path.ts";
import { pathExists } from "./path-exists.ts";
import { failedMountError } from "./volume-files.ts";

/** Gives one pod access to the board's images. */
export interface ImageSource {
  /** Pulls the image according to its pull policy, and returns its id. */
  ensure(image: NonNullable<Volume["image"]>): Promise<string>;
  canMount(): Promise<boolean>;
  /** Whether the image is still on the board. */
  has(imageId: string): Promise<boolean>;
  /** The files of an image that is on the board, as a tar archive. `volume` is unique within the pod. */
  files(imageId: string, volume: string, directory?: string): AsyncIterable<Uint8Array>;
  readonly archiver: Archiver | undefined;
}

/**
 * Fills `directory` with the image's files, and returns it. If the engine can mount images, `directory` is a file with
 * the image's id instead. The image is resolved once per pod, and again if the engine no longer has it.
 */
export async function prepareImageVolume(
  directory: string,
  image: NonNullable<Volume["image"]>,
  {
    images,
    signal = new AbortController().signal,
  }: { readonly images: ImageSource; readonly signal?: AbortSignal | undefined },
): Promise<string> {
  if (await isPrepared(directory, images)) return directory;
  const imageId = (await recordedImage(directory, images)) ?? (await images.ensure(image));
  const aside = join(dirname(directory), `.copying-${basename(directory)}`);
  await rm(aside, { recursive: true, force: true });
  // Flush the file. Otherwise it might exist without its content after a power cut.
  if (await images.canMount()) await writeFile(aside, imageId, { flush: true });
  else {
    if (images.archiver === undefined) throw failedMountError("this board cannot copy the files of images");
    await makeDirectory(aside, 0o755);
    try {
      await images.archiver.unpack(images.files(imageId, basename(directory)), aside, signal);
      await removeEngineFiles(aside);
    } catch (thrown) {
      await rm(aside, { recursive: true, force: true });
      throw thrown;
    }
  }
  await rm(directory, { force: true });
  await rename(aside, directory);
  return directory;
}

async function isPrepared(directory: string, images: ImageSource): Promise<boolean> {
  if (!(await pathExists(directory))) return false;
  if ((await lstat(directory)).isDirectory()) return true;
  return (await images.canMount()) && (await recordedImage(directory, images)) !== undefined;
}

/** Reads the image id from the volume's file. Undefined if the file or the image no longer exists. */
async function recordedImage(file: string, images: ImageSource): Promise<string | undefined> {
  if (!(await pathExists(file))) return undefined;
  const imageId = await readFile(file, "utf8");
  return (await images.has(imageId)) ? imageId : undefined;
}

/**
 * The mount of a prepared volume that the engine mounts by itself; undefined if its files were copied. Throws `StepError`
 * (`CreateContainerConfigError`) if they lack `subPath`, which other volumes would create.
 */
export async function imageMount(
  directory: string,
  subPath: string | undefined,
): Promise<Pick<RuntimeMount, "source" | "image"> | undefined> {
  const below = subPathNames(subPath ?? "").join("/");
  if (!(await lstat(directory)).isDirectory())
    return { source: await readFile(directory, "utf8"), image: { subPath: below } };
  if (await pathExists(join(directory, below))) return undefined;
  throw configError(`the image of the volume has no ${subPath}`);
}

/** Files that an engine adds to each container, unless the image has them. */
const addedFiles = [".dockerenv", "dev/console", "etc/hostname", "etc/hosts", "etc/mtab", "etc/resolv.conf"];
const addedDirectories = ["dev/pts", "dev/shm", "dev", "etc", "proc", "sys"];

async function removeEngineFiles(directory: string): Promise<void> {
  for (const name of addedFiles) {
    const path = join(directory, name);
    const found = await lstat(path).catch(() => undefined);
    if (found?.isSymbolicLink() || found?.size === 0) await rm(path, { force: true });
  }
  // `rmdir` fails for directories that contain files, so those are kept.
  for (const name of addedDirectories) await rmdir(join(directory, name)).catch(() => {});
}
