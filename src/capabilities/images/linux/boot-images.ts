/** Loads the archives in the boot partition's folder `images` into this board's engine. */

import { mkdir, mkdtempDisposable, readdir } from "node:fs/promises";
import { join } from "node:path";
import { fullImageName, isImageName, shortImageName } from "#api/rules/images/image-name.ts";
import { messageOf } from "#lib/errors.ts";
import { engineSocketPath } from "#platform/docker/engine-socket.ts";
import { readLargeFile } from "#platform/host/large-files.ts";
import { readBoardFacts } from "#platform/host/measurements/board-facts.ts";
import { scratchParent } from "#platform/host/scratch-directory.ts";
import { openArchive } from "../board/archive/open-archive.ts";
import { type ArchiveImage, readImages } from "../board/archive/read-images.ts";
import { loadArchiveImage } from "../board/engine/load-archive-image.ts";
import { chooseForArchitecture, noBuildError } from "../board/manifests.ts";
import type { ImageStore } from "../board/ports.ts";
import { openImageStore } from "./engines/open-image-store.ts";
import { unpackWith } from "./unpack-with.ts";

export interface BootImagesOptions {
  readonly engine: ImageStore;
  readonly architecture: string;
  /** A directory for archives that must be unpacked. */
  readonly scratch: string;
  readonly progress: (line: string) => void;
}

/** Files to ignore: metadata that Windows and macOS leave on a card, text files and checksums. */
const noArchive = /^(\.|desktop\.ini$|thumbs\.db$)|\.(txt|md|sha256)$/i;

/** Loads the image archives of the boot partition into this board's engine. Returns one line per failure. */
export async function loadOwnBootImages(bootDir: string, progress: (line: string) => void): Promise<readonly string[]> {
  const { arch: architecture } = await readBoardFacts("/");
  const engine = await openImageStore(engineSocketPath(process.env));
  return loadBootImages(bootDir, { engine, architecture, scratch: scratchParent(), progress });
}

/** Loads each archive in the folder `images`. Continues after a failure, and returns one error line for each. */
export async function loadBootImages(bootDir: string, options: BootImagesOptions): Promise<readonly string[]> {
  const folder = (await readdir(bootDir, { withFileTypes: true })).find(
    (each) => each.isDirectory() && /^images$/i.test(each.name),
  );
  if (folder === undefined) return [];
  const problems: string[] = [];
  const files = (await readdir(join(bootDir, folder.name), { withFileTypes: true })).filter((each) => each.isFile());
  for (const file of files
    .map(({ name }) => name)
    .filter((name) => !noArchive.test(name))
    .sort()) {
    const name = `${folder.name}/${file}`;
    await loadArchive(join(bootDir, name), name, options).catch((thrown: unknown) => {
      const message = messageOf(thrown);
      problems.push(message.startsWith(name) ? message : `${name}: ${message}`);
    });
  }
  return problems;
}

async function loadArchive(path: string, name: string, options: BootImagesOptions): Promise<void> {
  const { engine, architecture, progress } = options;
  await mkdir(options.scratch, { recursive: true });
  await using scratch = await mkdtempDisposable(join(options.scratch, "bramble-image-"));
  const source = { name, path, chunks: readLargeFile(path) };
  const images: readonly ArchiveImage[] = await readImages(
    await openArchive(source, join(scratch.path, "archive"), unpackWith),
  );
  const tags = new Set(images.flatMap(({ names }) => names).filter((tag) => isImageName(tag) && !tag.includes("@")));
  if (tags.size === 0) throw new Error("its image has no name: save it by its name, as in docker save myapp:1");
  for (const tag of tags) {
    const builds = images.filter(({ names }) => names.includes(tag));
    const image = chooseForArchitecture(architecture, builds);
    if (image === undefined)
      throw noBuildError(
        architecture,
        builds.map(({ platform }) => platform.architecture),
      );
    await loadArchiveImage(engine, image, shortImageName(fullImageName(tag)));
    progress(`loaded the image ${tag} from ${name}`);
  }
}
