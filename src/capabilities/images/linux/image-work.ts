/** Connects the image code to this board's slice, engine, mesh and registries. */

import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { z } from "zod";
import type { MakeSpace, Traffic } from "#agent/agent-services.ts";
import type { BoardSlice } from "#agent/desired-state.ts";
import { freeSpaceOf } from "#agent/disk/free-space.ts";
import type { SpareSpace } from "#agent/disk/spare-space.ts";
import { isEngineAway } from "#agent/engine/engine-away.ts";
import { StreamRefusal } from "#agent/streams/stream-refusal.ts";
import { siteLabel } from "#api/board-labels.ts";
import { mapBoardsToSites, type SiteMember } from "#api/board-sites.ts";
import { shortDigest, shortImageName } from "#api/rules/images/image-name.ts";
import { messageOf } from "#lib/errors.ts";
import type { Feed } from "#lib/feed.ts";
import { parsePrefix } from "#lib/ipv4.ts";
import { KeyedMutex } from "#lib/keyed-mutex.ts";
import { memoize } from "#lib/memoize.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { type Outcome, PartLoop } from "#lib/parts/part-loop.ts";
import { sameJson } from "#lib/same-json.ts";
import { gatewayOf } from "#network/render/links.ts";
import type { BoardPartContext } from "#platform/board/board-part.ts";
import { engineSocketPath } from "#platform/docker/engine-socket.ts";
import { bufferCollector } from "#platform/host/heap-tuning.ts";
import { readDiskSpace } from "#platform/host/measurements/disk-space.ts";
import type { StreamEndpoint } from "#protocol/board-streams/stream-endpoint.ts";
import type { BoardView, BuildCost } from "../board/board-blobs.ts";
import { BoardImages } from "../board/board-images.ts";
import { loadedImages } from "../board/choose-build.ts";
import type { FetchImage } from "../board/ports.ts";
import type { UploadLink } from "../board/upload/upload-link.ts";
import { addImageCost, type ImageCost, imageCostsReport } from "../contract/image-costs.ts";
import { imageFetchersKey, imageFetchersSchema } from "../contract/image-fetchers.ts";
import {
  imageSettingsMap,
  readImageSettings,
  sharesImages,
  storedImagesAnnotation,
} from "../contract/image-settings.ts";
import { acceptRelay, boardRelays } from "./blob-relay.ts";
import { readEngineNetwork } from "./engine-network.ts";
import { openImageStore } from "./engines/open-image-store.ts";
import { type BlobListener, blobPort, meshNeighbours, serveBlobs } from "./mesh-blobs.ts";
import { registryRepository } from "./registry-repository.ts";
import { unpackWith } from "./unpack-with.ts";

/** Maximum time between sweeps, to notice images that were removed from the engine. */
const sweepMsMax = 3_600_000;
const listenRetryMs = 5_000;

const failure: Fault = {
  reason: "ImagesNotStored",
  message: "the board cannot maintain its stored images",
  remedy: "free space on its disk, or replace the card; see bramble doctor on the board",
  condition: "Degraded",
};

type Context = BoardPartContext<{
  readonly traffic: Feed<Traffic>;
  readonly makeSpace: MakeSpace | undefined;
  readonly trash: SpareSpace | undefined;
}>;

export class ImageWork {
  readonly #context: Context;
  readonly #images: BoardImages;
  readonly #view: () => SliceFacts;
  readonly #loop: PartLoop;
  readonly #turns = new KeyedMutex();
  #server: { readonly address: string; readonly listener: BlobListener } | undefined;
  /** Undefined until this process first reports a cost. */
  #costs: ImageCost[] | undefined;
  #users = 0;
  #isEmpty = false;
  #isDiskShort = false;

  private constructor(context: Context, images: BoardImages, view: () => SliceFacts) {
    const reconcile = () => this.#reconcile();
    this.#context = context;
    this.#images = images;
    this.#view = view;
    this.#loop = new PartLoop({ name: "images", failure, isReportedElsewhere: isEngineAway, reconcile }, context);
  }

  static async start(context: Context, directory: string): Promise<ImageWork> {
    const { node, desired, services, facts, clock } = context;
    const socketPath = engineSocketPath(process.env);
    const readSliceCached = memoize((slice: BoardSlice) => readSlice(slice, context));
    const view = () => readSliceCached(desired.slice.value);
    const freeBuffers = bufferCollector();
    const images = await BoardImages.open({
      node,
      directory,
      clock,
      view,
      architecture: facts.arch,
      programPath: findProgramPath(process.env),
      unpackWith,
      log: context.log.with({ room: "images" }),
      engine: await openImageStore(socketPath),
      emptyTrash: async (bytes) => void (await services.makeSpace?.(dirname(directory), bytes)),
      countTrashBytes: async (device) => (await services.trash?.countBytes(device)) ?? 0,
      willStay: async (bytes) => freeSpaceOf(context.upkeep).willStay(await readDiskSpace(dirname(directory)), bytes),
      neighbours: meshNeighbours(() => work.#server?.address, blobPort, boardRelays(context)),
      openRepository: async (reference, credentials) =>
        registryRepository(reference, credentials, view().settings, await readEngineNetwork(socketPath)),
      onMoved(bytes, kind) {
        freeBuffers(bytes);
        if (kind !== "site" && kind !== "disk") services.traffic.send({ kind, bytes });
      },
      onCost: (cost) => work.#reportCost(cost),
      onChange: () => work.#loop.wake(),
    });
    const work: ImageWork = new ImageWork(context, images, view);
    let before: unknown;
    const follow = () => {
      const { toStore, shares, address, faults, peers, repositories } = view();
      const now = [toStore, shares, address, faults, peers.length > 0, repositories.length > 0, desired.isInStep.value];
      if (!sameJson(now, before)) work.#loop.wake();
      before = now;
    };
    desired.isInStep.subscribe(follow);
    desired.slice.follow(follow);
    return work;
  }

  readonly fetch: FetchImage = (request, signal) => this.#runWithBlobServer(() => this.#images.pull(request, signal));

  receive(link: UploadLink, signal: AbortSignal): Promise<void> {
    return this.#runWithBlobServer(() => this.#images.receive(link, signal));
  }

  /** Serves a connection of the board `from` that a voter has relayed. Resolves at its end. */
  async serveRelayed(stream: StreamEndpoint, from: string, signal: AbortSignal): Promise<void> {
    const asker = this.#view().peers.find(({ name }) => name === from);
    if (asker === undefined || this.#server === undefined)
      throw new StreamRefusal("Unavailable", `${this.#context.node} shares no images with ${from}`);
    await acceptRelay(stream, this.#server.listener, asker, signal);
  }

  findBlob(digest: string): Promise<string | undefined> {
    return this.#images.findBlob(digest);
  }

  async dropCache(): Promise<void> {
    if (this.#isEmpty && this.#users === 0) return;
    this.#isDiskShort = true;
    this.#loop.wake();
    await this.#loop.whenIdle();
    this.#isDiskShort = false;
  }

  async stop(): Promise<void> {
    await this.#loop.stop();
    this.#images.stop();
    this.#server?.listener[Symbol.dispose]();
  }

  /** A fleet on one unmetered LAN reports nothing, because there is only one site to compare. */
  #reportCost({ digest, bytes, differenceBytes, savedBytes }: BuildCost): void {
    const { node, board, desired, reporter, services } = this.#context;
    if (savedBytes > 0) services.traffic.send({ kind: "saved", bytes: savedBytes });
    if (!board.telemetry.metered && this.#view().peers.every(({ isOnSite }) => isOnSite)) return;
    const own = desired.slice.value.view.node(node);
    const before = this.#costs ?? (own && imageCostsReport.read(own).value) ?? [];
    this.#costs = addImageCost(before, { build: shortDigest(digest), bytes, savedBytes }, differenceBytes);
    reporter.node.annotate(imageCostsReport.entry(this.#costs));
  }

  /** Runs `work` with the blob server listening, so that other boards can see this board's reservations. */
  async #runWithBlobServer<T>(work: () => Promise<T>): Promise<T> {
    this.#users += 1;
    try {
      await this.#updateBlobServer();
      return await work();
    } finally {
      this.#users -= 1;
      this.#loop.wake();
    }
  }

  async #reconcile(): Promise<Outcome> {
    const { desired, reporter } = this.#context;
    const { toStore, shares, peers, faults, reported } = this.#view();
    const { whole, failures } = await this.#images.setStoredBuilds(toStore);
    if (toStore.length > 0) this.#isEmpty = false;
    // Listen before reporting a stored image, because other boards then fetch it from here.
    const unheard = await this.#updateBlobServer();
    const text = [...new Set(whole.map(shortDigest))].sort().join(" ");
    if (text !== "" || reported !== undefined) reporter.node.annotate({ [storedImagesAnnotation]: text });
    const facts = {
      isAsked: shares && peers.length > 0,
      isInStep: desired.isInStep.value,
      isDiskShort: this.#isDiskShort,
    };
    const { nextMs, isEmpty } = await this.#images.removeExpiredBlobs(facts);
    this.#isEmpty = isEmpty && toStore.length === 0;
    await this.#updateBlobServer();
    const notStored = toStore.filter(({ digest }) => failures.has(digest)).slice(0, 1);
    return {
      faults: [
        ...faults,
        ...notStored.map(({ image, digest }) => imageNotStoredFault(image, failures.get(digest))),
        ...(unheard ?? []),
      ],
      againMs: unheard ? listenRetryMs : isEmpty ? undefined : Math.min(nextMs, sweepMsMax),
    };
  }

  /** Runs the blob server only while there are blobs to serve or to fetch. Returns a fault if listening fails. */
  #updateBlobServer(): Promise<[Fault] | undefined> {
    return this.#turns.run("", async () => {
      const { shares, peers, repositories, address: own } = this.#view();
      const isNeeded = this.#users > 0 || !this.#isEmpty || repositories.length > 0;
      const address = shares && peers.length > 0 && isNeeded ? own : undefined;
      if (address === this.#server?.address) return undefined;
      this.#server?.listener[Symbol.dispose]();
      this.#server = undefined;
      try {
        if (address !== undefined)
          this.#server = { address, listener: await serveBlobs(this.#images.service, address) };
        return undefined;
      } catch (thrown) {
        return [imagesNotSharedFault(messageOf(thrown))];
      }
    });
  }
}

const textsSchema = z.record(z.string(), z.string()).optional();
const boardSchema = z.object({
  kind: z.literal("Node"),
  metadata: z.object({ name: z.string(), labels: textsSchema, annotations: textsSchema }),
  spec: z.object({ podCIDR: z.string().refine((text) => parsePrefix(text) !== undefined) }),
  status: z.object({ addresses: z.array(z.object({ type: z.string(), address: z.string() })).default([]) }),
});

type SliceFacts = ReturnType<typeof readSlice>;

function readSlice({ objects, view }: BoardSlice, { node, board }: Context) {
  const own = view.node(node);
  const annotations = own?.metadata.annotations;
  const others = objects.flatMap(
    (object) => (object.kind === "Node" && object.metadata.name !== node && boardSchema.safeParse(object).data) || [],
  );
  const status = { addresses: [{ type: "InternalIP", address: board.identity.address }] };
  const sites = mapBoardsToSites<SiteMember>([{ metadata: own?.metadata ?? { name: node }, status }, ...others]);
  const peers = others.map(({ metadata: { name }, spec }) => ({
    name,
    address: gatewayOf(spec.podCIDR).address,
    isOnSite: sites.get(name) === sites.get(node),
  }));
  const { settings, faults } = readImageSettings(
    view.configMap(imageSettingsMap.namespace, imageSettingsMap.name)?.data,
    annotations,
  );
  const { fetchers = [], repositories = [] } =
    view.find(imageFetchersSchema, imageFetchersKey.kind, "", imageFetchersKey.name)?.spec ?? {};
  const sharesWithOtherSites = sharesImages(annotations, board.telemetry.metered);
  // Without a label, boards with an LTE stick each may seem to share a LAN.
  const hasNeighbours = Boolean(own?.metadata.labels?.[siteLabel]) && peers.some(({ isOnSite }) => isOnSite);
  const shares = sharesWithOtherSites || (hasNeighbours && sharesImages(annotations, false));
  const known: BoardView = { peers, settings, shares, sharesWithOtherSites, fetchers, repositories };
  return {
    ...known,
    address: own?.spec.podCIDR === undefined ? undefined : gatewayOf(own.spec.podCIDR).address,
    reported: annotations?.[storedImagesAnnotation],
    faults: faults.slice(0, 1).map(({ key, why }) => settingIgnoredFault(key, why)),
    toStore: loadedImages(view)
      .filter(({ keepers }) => keepers.includes(node))
      .flatMap(({ image, builds }) => builds.map((build) => ({ ...build, image })))
      // Skip earlier builds that no board has any more.
      .filter(({ holders }) => holders.length > 0),
  };
}

/** The executable that the starter has chosen (docs/design/program-versions.md). */
function findProgramPath(env: NodeJS.ProcessEnv): string {
  const { BRAMBLE_PROGRAM_DIR: versions, BRAMBLE_STARTED_VERSION: running, BRAMBLE_PACKAGE_DIR: packaged } = env;
  if (!versions || !running || !packaged) return process.execPath;
  const own = join(versions, running, "bramble");
  return existsSync(own) ? own : join(packaged, "bramble");
}

function imageNotStoredFault(image: string, why = ""): Fault {
  return {
    reason: "ImageNotKept",
    message: `the board cannot download ${shortImageName(image)}, which it should store for the fleet: ${why}`,
    remedy: "see bramble image list",
    condition: "Degraded",
  };
}

function imagesNotSharedFault(why: string): Fault {
  return {
    reason: "ImagesNotShared",
    message: `other boards cannot download images from this board: ${why}`,
    remedy: `find what else listens on port ${blobPort}, with: ss -ltnp`,
    condition: "Degraded",
  };
}

function settingIgnoredFault(key: string, why: string): Fault {
  return {
    reason: "ImageSettingIgnored",
    message: `the setting ${key} has no effect`,
    remedy: why,
    condition: "Degraded",
  };
}
