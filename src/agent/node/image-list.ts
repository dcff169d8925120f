/** Reads which images the board holds, for its Node: the scheduler prefers boards that need not pull. */
import type { NodeStatus } from "#api/kinds/node-status.ts";
import { fullImageName, isCardTag, isUnfinished, readBuildTag, withDigest } from "#api/rules/images/image-name.ts";
import type { Clock } from "#lib/clock.ts";
import { messageOf } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import type { Runtime, StoredImage } from "../ports/runtime.ts";

export type NodeImages = NonNullable<NodeStatus["images"]>;

/** The maximum number of images in a Node's status, as in Kubernetes. */
const imagesMax = 50;
const namesMax = 5;
/** The delay before images are listed, because several containers often start together. */
const gatherMs = 2_000;

export interface ImageListOptions {
  readonly runtime: Pick<Runtime, "images">;
  readonly clock: Clock;
  readonly log: Logger;
  /** Images of all pods that the board should run; undefined while these are unknown. */
  readonly neededImages: () => readonly string[] | undefined;
  readonly onImages: (images: NodeImages) => void;
}

export class ImageList {
  readonly #options: ImageListOptions;
  #known: ReadonlySet<string> | undefined;
  #cancel: (() => void) | undefined;

  constructor(options: ImageListOptions) {
    this.#options = options;
  }

  /** Call it after the engine was connected or images were removed. */
  invalidate(): void {
    this.#known = undefined;
    this.#readSoon();
  }

  /** Call it when a container starts or ends. Lists the images again only if a needed one is missing from the list. */
  containerChanged(): void {
    const known = this.#known;
    const needed = this.#options.neededImages() ?? [];
    if (known === undefined || needed.some((name) => !known.has(fullImageName(name)))) this.#readSoon();
  }

  end(): void {
    this.#cancel?.();
  }

  #readSoon(): void {
    this.#cancel ??= this.#options.clock.after(gatherMs, () => {
      this.#cancel = undefined;
      void this.#read();
    });
  }

  async #read(): Promise<void> {
    const { runtime, log, onImages } = this.#options;
    try {
      const stored = await runtime.images();
      this.#known = new Set(stored.flatMap(({ names }) => publicNames(names).map(fullImageName)));
      onImages(nodeImages(stored));
    } catch (error) {
      // The list is read again when the engine is back, or when the next container changes.
      log.debug("cannot list the board's images", { error: messageOf(error) });
    }
  }
}

/** Returns the largest images for the Node's status, because they take longest to pull. Pure. */
export function nodeImages(stored: readonly StoredImage[]): NodeImages {
  return stored
    .filter(({ names }) => publicNames(names).length > 0)
    .toSorted((a, b) => b.sizeBytes - a.sizeBytes || (a.id < b.id ? -1 : 1))
    .slice(0, imagesMax)
    .map(({ names, sizeBytes }) => ({ names: publicNames(names).slice(0, namesMax), sizeBytes }));
}

/** Returns an image's names for the Node: digests (in place of internal tags) first, without names of unfinished loads. */
function publicNames(names: readonly string[]): string[] {
  const builds = names.flatMap((name) => {
    const build = readBuildTag(name);
    return build === undefined ? [] : [withDigest(name, build.digest)];
  });
  return [
    ...new Set([...builds, ...names.filter((name) => !readBuildTag(name) && !isCardTag(name) && !isUnfinished(name))]),
  ];
}
