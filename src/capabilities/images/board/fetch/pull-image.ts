/** Gets the image that a pod needs into the engine. */

import { FetchError, type FetchedImage, ImageRefusedError } from "#agent/ports/images.ts";
import { buildTag, fullImageName, shortImageName, splitImageName } from "#api/rules/images/image-name.ts";
import { KeyedMutex } from "#lib/keyed-mutex.ts";
import { untilAborted } from "#lib/until-aborted.ts";
import { anyArchitectureAnnotation } from "../../contract/architectures.ts";
import type { BoardBlobs } from "../board-blobs.ts";
import {
  countPresentLayers,
  type PlatformImage,
  removeUnfinishedImages,
  streamImageToEngine,
} from "../engine/feed-engine.ts";
import { chooseForArchitecture, linuxArchitectures, noBuildError, parseConfig, parseManifest } from "../manifests.ts";
import { type Blob, type FetchProgress, type ImageRequest, isFetchFailure } from "../ports.ts";
import type { Origin } from "./blob-transfer.ts";
import { BuildTransfer, type LayerToFetch } from "./build-transfer.ts";
import { openRegistryOrigin } from "./registry-origin.ts";
import { requireAnnouncedSpace, requireSpace } from "./require-space.ts";

export class ImagePuller {
  readonly #board: BoardBlobs;
  /** Pods that need the same build share one download, and all get its progress reports. */
  readonly #turns = new KeyedMutex();
  readonly #requests = new Map<ImageRequest, string>();
  #cleaned: Promise<void> | undefined;

  constructor(board: BoardBlobs) {
    this.#board = board;
  }

  /** Removes the unfinished images that an earlier process left in the engine. Runs only once. */
  removeLeftovers(): Promise<void> {
    this.#cleaned ??= removeUnfinishedImages(this.#board.engine).catch((thrown: unknown) => {
      this.#cleaned = undefined;
      throw thrown;
    });
    return this.#cleaned;
  }

  /** Downloads the image and loads it into the engine. Throws as `FetchImage` does. */
  async pull(request: ImageRequest, signal: AbortSignal): Promise<FetchedImage> {
    const { reference, build, holders } = request;
    if (build?.origin === "loaded") return this.#pullBuild(request, build, { type: "holders", names: holders }, signal);
    const origin = await openRegistryOrigin(this.#board, request);
    if (build !== undefined) {
      try {
        return await this.#pullBuild(request, build, origin, signal);
      } catch (thrown) {
        // If the build is missing, resolve the tag again below: registries delete builds that have lost their tag.
        if (!isFetchFailure(thrown, "missing")) throw thrown;
      }
    }
    const root = await origin.repository.resolve(splitImageName(reference).version, signal);
    return this.#pullBuild(request, root, origin, signal);
  }

  async #pullBuild(request: ImageRequest, root: Blob, origin: Origin, signal: AbortSignal): Promise<FetchedImage> {
    const board = this.#board;
    const { reference } = request;
    const { digest } = root;
    const kind = origin.type === "registry" ? "pulled" : "loaded";
    const tag = buildTag(reference, kind, digest);
    // A loaded build differs in its digest from the archive, so the digest in the reference needs a tag of its own.
    const ownName = reference.includes("@")
      ? buildTag(reference, kind, splitImageName(reference).version)
      : shortImageName(fullImageName(reference));
    const names = [...new Set([ownName, tag])];
    const onProgress = (progress: FetchProgress) => {
      for (const [waiting, wanted] of this.#requests) if (wanted === tag) waiting.onProgress(progress);
    };
    const work = async (): Promise<FetchedImage> => {
      signal.throwIfAborted();
      await this.removeLeftovers();
      if ((await board.engine.names()).includes(tag)) {
        for (const name of names.slice(0, -1)) await board.engine.tag(tag, name);
        return { tag, digest, bytesFrom: new Map() };
      }
      using transfer = new BuildTransfer(
        board,
        { digest, image: reference, origin, takesStandIns: true, onProgress },
        signal,
      );
      const image = await readImage(transfer, root, board.architecture, request.takesAnyArchitecture);
      await loadIntoEngine(board, transfer, image, { ...request, names }, signal);
      return { tag, digest, bytesFrom: transfer.bytesFrom };
    };
    this.#requests.set(request, tag);
    try {
      return await untilAborted(this.#turns.run(tag, work), signal);
    } finally {
      this.#requests.delete(request);
    }
  }
}

async function readImage(transfer: BuildTransfer, root: Blob, arch: string, takesAny: boolean): Promise<PlatformImage> {
  let manifestBytes = await transfer.readDocument({ ...root, isManifest: true });
  let manifest = parseManifest(manifestBytes);
  if ("manifests" in manifest) {
    const built = linuxArchitectures(manifest.manifests);
    if (built.length === 0) throw new FetchError("unsupported", "the image's index lists no Linux platform");
    const chosen =
      chooseForArchitecture(arch, manifest.manifests) ??
      (takesAny ? chooseForArchitecture(built[0] ?? "", manifest.manifests) : undefined);
    if (chosen === undefined) throw noBuildError(arch, built);
    manifestBytes = await transfer.readDocument({ ...chosen, isManifest: true });
    manifest = parseManifest(manifestBytes);
    if ("manifests" in manifest) throw new FetchError("unsupported", "the image's index lists further indexes");
  }
  const configBytes = await transfer.readDocument(manifest.config);
  const config = parseConfig(configBytes);
  if (config.rootfs.diff_ids.length !== manifest.layers.length)
    throw new FetchError("unsupported", "the image's manifest and configuration differ in their layers");
  if (!takesAny && chooseForArchitecture(arch, [{ platform: config }]) === undefined) {
    const { message } = noBuildError(arch, [config.os === "linux" ? config.architecture : config.os]);
    throw new FetchError(
      "final",
      `${message}; if the image can run on this board anyway, give the pod's template the annotation ${anyArchitectureAnnotation}=true, or a Compose service that label`,
    );
  }
  return { manifest, manifestBytes, config, configBytes };
}

/** Loads the image into the engine. Retries once if that is refused, as after a damaged blob or a lost layer. */
async function loadIntoEngine(
  board: BoardBlobs,
  transfer: BuildTransfer,
  image: PlatformImage,
  { names, makeSpace }: Pick<ImageRequest, "makeSpace"> & { readonly names: readonly string[] },
  signal: AbortSignal,
): Promise<void> {
  const { engine, store } = board;
  const { architecture, rootfs } = image.config;
  const all = image.manifest.layers.map((layer, at) => ({ ...layer, architecture, diffID: rootfs.diff_ids[at] }));
  if (all.some(({ mediaType }) => mediaType?.includes("zstd")) && !(await engine.unpacksZstd()))
    throw new FetchError("final", "its layers are compressed with zstd, which needs Docker 23 or newer on the board");
  const startLayerDownloads = async (layers: readonly LayerToFetch[]) => {
    const spoolBytes = await transfer.missingBytes(layers);
    const needsTrash = await requireAnnouncedSpace(board, { spoolBytes, layers, makeSpace });
    const arrivals = await transfer.fetchLayers(layers, all);
    if (needsTrash) {
      await Promise.all(arrivals);
      await requireSpace(board, { spoolBytes: 0, layers, makeSpace });
    }
    return arrivals;
  };
  const arrivals = await startLayerDownloads(all.slice(await countPresentLayers(engine, image.config)));
  try {
    await streamImageToEngine(board, image, { arrivals, names }, signal);
  } catch (thrown) {
    if (signal.aborted || !(thrown instanceof ImageRefusedError)) throw thrown;
    const stored = await Promise.all(arrivals);
    // Fetch the skipped layers too, but only if no damaged blob explains the engine's error.
    let isExplained = all.some(({ digest }) => store.truncationCount(digest) > 0);
    for (const digest of new Set([...all, ...stored].map((blob) => blob.digest)))
      isExplained = (await store.dropIfDamaged(digest, signal)) || isExplained;
    const again = await startLayerDownloads(
      isExplained ? all.slice(await countPresentLayers(engine, image.config)) : all,
    );
    await Promise.all(again);
    await streamImageToEngine(board, image, { arrivals: again, names }, signal);
  }
}
