/** Removes unused images when the disk fills up, and reports disk pressure if that does not help. */
import { repositoryOf } from "#api/rules/images/image-name.ts";
import { type Clock, kernelNow } from "#lib/clock.ts";
import { type KernelDate, kernelDate, laterOf, msBetween } from "#lib/dates.ts";
import type { Logger } from "#lib/logger.ts";
import type { Part } from "#lib/parts/part-loop.ts";
import { isEngineAway, slowDiskMs } from "../engine/engine-away.ts";
import { pauseImage } from "../pause-image/pause-name.ts";
import { label } from "../pod/observed-pod.ts";
import type { DiskSpace } from "../ports/machine.ts";
import type { Runtime, StoredImage } from "../ports/runtime.ts";
import { dataMarks, describeDiskPressure, type Marks, needsSpace } from "./disk-pressure.ts";
import type { SpareSpace } from "./spare-space.ts";

export const checkSpaceMs = 60_000;
/** Images younger than this are kept, because a person who pulls one by hand is about to use it. */
const ageMsMin = 120_000;
/**
 * Images are listed each time this share of the disk fills up, to notice large, manually loaded images early. Otherwise
 * they would count as new when space is needed.
 */
const arrivalShare = 0.01;
/** How long the logs of a finished pod are kept, unless a full disk would cause evictions. */
const logMsMin = 3_600_000;

/** Imported late, because few boards have both such images and a full disk. */
const loadRestingImages = () => import("./resting-images.ts");

export interface DiskSpaceOptions {
  readonly runtime: Runtime;
  /** Lists the images with facts that the engine does not record. */
  readonly history?: Pick<Runtime, "images">;
  readonly clock: Clock;
  readonly log: Logger;
  readonly dataSpace: (() => Promise<DiskSpace>) | undefined;
  /** Images of all pods that the board is to run and that have not ended; undefined while these are unknown. */
  readonly neededImages: () => readonly string[] | undefined;
  /** Names of the images that CronJobs and stopped workloads will need. */
  readonly restingImages?: () => readonly string[];
  /** Whether the pod has ended permanently, so that its containers are kept only for their logs. */
  readonly hasEnded?: (uid: string) => boolean;
  /** Removes the logs of deleted pods. */
  readonly dropKeptLogs?: (() => Promise<void>) | undefined;
  /** Removes the caches of the agent's extensions. */
  readonly dropCaches?: (() => Promise<void>) | undefined;
  readonly spareSpace?: SpareSpace | undefined;
  /** The free-space thresholds for removing unused images. The defaults are those of a kubelet. */
  readonly marks?: Marks;
  /** Whether the Node has the condition `DiskPressure`. */
  readonly isPressed: () => boolean;
  readonly onRemoved?: () => void;
}

export function diskSpacePart(options: DiskSpaceOptions): Part {
  const { dataSpace, isPressed, marks, history } = options;
  // The maximum free space since the images were last listed.
  let freeBytesMax = 0;
  return {
    name: "disk",
    failure: {
      reason: "DiskNotChecked",
      message: "the free space of the board's disks cannot be checked, so they may fill up",
      remedy: "see bramble doctor on the board",
      condition: "Degraded",
    },
    isReportedElsewhere: isEngineAway,
    reconcileMsMax: slowDiskMs,
    retryMsMax: checkSpaceMs,
    async reconcile(_, signal) {
      const images = await makeSpace(options, signal, { keepsLogs: true });
      if (freeBytesMax - images.freeBytes > images.sizeBytes * arrivalShare) {
        await history?.images();
        freeBytesMax = 0;
      }
      freeBytesMax = Math.max(freeBytesMax, images.freeBytes);
      const data = await dataSpace?.();
      await freeSpareSpace(options, data, dataMarks);
      const message = describeDiskPressure({ images, data: data && (await dataSpace?.()) }, isPressed(), marks);
      return { faults: message === undefined ? [] : [{ ...diskFull, message }], againMs: checkSpaceMs };
    },
  };
}

const diskFull = {
  reason: "DiskFull",
  remedy: "see `bramble doctor` on the board",
  condition: "DiskPressure",
  isSteady: true,
} as const;

export interface SpaceRequest {
  /** The size of incoming data. The thresholds apply to the space that will be free after it is written. */
  readonly bytes?: number;
  /** Keeps the containers of pods that have ended a short time ago, for their logs. */
  readonly keepsLogs?: boolean;
}

/**
 * Removes unused images if the disk is filling up, then the containers of ended pods with their images, then the images
 * of resting workloads, and last spare data, which cannot be restored. Returns the free space afterwards.
 */
export async function makeSpace(
  options: DiskSpaceOptions,
  signal: AbortSignal,
  { bytes, keepsLogs = false }: SpaceRequest = {},
): Promise<DiskSpace> {
  const imageSpace = async () => {
    const space = await options.runtime.imageSpace();
    return { ...space, freeBytes: space.freeBytes - (bytes ?? 0) };
  };
  const room = await removeImages({ ...options, imageSpace }, signal, bytes !== undefined, keepsLogs);
  return (await freeSpareSpace(options, room, options.marks, bytes)) ? options.runtime.imageSpace() : room;
}

/** Removes spare data while the disk is low on space; returns whether it was low. `space` already excludes `bytes`. */
async function freeSpareSpace(
  { spareSpace, isPressed, log }: DiskSpaceOptions,
  space: DiskSpace | undefined,
  marks: Marks | undefined,
  bytes = 0,
): Promise<boolean> {
  if (spareSpace === undefined || space === undefined || !needsSpace(space, isPressed(), marks)) return false;
  const isShort = (now: DiskSpace) => needsSpace({ ...now, freeBytes: now.freeBytes - bytes }, isPressed(), marks);
  await spareSpace
    .removeWhile(space.device, isShort, bytes)
    .catch((err: unknown) => log.debug("cannot remove spare data", { err }));
  return true;
}

interface RemovalOptions extends DiskSpaceOptions {
  /** The disk's space after the requested bytes are written. */
  readonly imageSpace: () => Promise<DiskSpace>;
}

async function removeImages(
  options: RemovalOptions,
  signal: AbortSignal,
  isUrgent: boolean,
  keepsLogs: boolean,
): Promise<DiskSpace> {
  const { marks } = options;
  const room = await options.imageSpace();
  if (!needsSpace(room, isUrgent, marks)) return room;
  await options.dropCaches?.();
  const after = await removeUnusedImages(
    options,
    options.dropCaches ? await options.imageSpace() : room,
    signal,
    isUrgent,
  );
  if (!needsSpace(after, true, marks)) return after;
  const hadEnded = await removeEndedContainers(options, signal, keepsLogs ? logMsMin : 0);
  if (!keepsLogs) await options.dropKeptLogs?.();
  const left = hadEnded || !keepsLogs ? await options.imageSpace() : after;
  return removeRestingImages(
    options,
    hadEnded ? await removeUnusedImages(options, left, signal, isUrgent) : left,
    signal,
  );
}

async function removeUnusedImages(
  options: RemovalOptions,
  before: DiskSpace,
  signal: AbortSignal,
  isUrgent: boolean,
): Promise<DiskSpace> {
  let room = before;
  const { older, previous } = await listRemovableImages(options);
  for (const image of [...older, ...previous]) {
    // An application's previous image is removed only while the disk is too full, not to gain extra free space.
    const wantsMargin = isUrgent || options.isPressed() || older.includes(image);
    if (signal.aborted || !needsSpace(room, wantsMargin, options.marks)) break;
    room = await removeImage(options, image);
  }
  return room;
}

async function removeRestingImages(options: RemovalOptions, before: DiskSpace, signal: AbortSignal) {
  const isShort = (space: DiskSpace) => needsSpace(space, options.isPressed(), options.marks);
  if (!isShort(before) || !options.restingImages?.().length) return before;
  const { resting } = await listRemovableImages(options);
  const isWorthIt = (await loadRestingImages()).chooseRemovalGoal(resting, before, isShort);
  let room = before;
  for (const image of resting) if (!signal.aborted && isWorthIt(room)) room = await removeImage(options, image);
  return room;
}

/** Returns the free space afterwards. */
async function removeImage(
  { runtime, log, onRemoved, imageSpace }: RemovalOptions,
  image: StoredImage,
): Promise<DiskSpace> {
  await runtime.removeImage(image);
  onRemoved?.();
  log.info("removed an unused image because the disk is filling up", { image: image.names[0] ?? image.id });
  return imageSpace();
}

async function listRemovableImages(options: RemovalOptions): Promise<RemovableImages> {
  const { runtime, clock, neededImages, restingImages, history = runtime } = options;
  // Lists the images before reading which are needed, so that an image pulled meanwhile is not removed.
  const stored = await history.images();
  const names = neededImages();
  if (names === undefined) return { older: [], previous: [], resting: [] };
  const needed = new Set<string>();
  for (const name of new Set([...names, pauseImage])) {
    const image = await runtime.image(name);
    if (image !== undefined) needed.add(image.id);
  }
  const resting: StoredImage[] = [];
  for (const name of restingImages?.() ?? [])
    resting.push(...(await loadRestingImages()).findImagesOfName(stored.toSorted(compareByLastUse), name));
  return findRemovableImages(stored, needed, kernelNow(clock), new Set(resting));
}

/** Removes the containers of finished pods. Returns whether there were any. */
async function removeEndedContainers(
  { runtime, clock, log, hasEnded }: DiskSpaceOptions,
  signal: AbortSignal,
  sinceMsMin: number,
): Promise<boolean> {
  if (hasEnded === undefined) return false;
  const ended = (await runtime.list(label.uid)).filter(
    ({ labels, state, finishedAtMs = kernelDate(0) }) =>
      state === "exited" &&
      hasEnded(labels[label.uid] ?? "") &&
      msBetween(finishedAtMs, kernelNow(clock)) >= sinceMsMin,
  );
  for (const { id, labels } of ended) {
    if (signal.aborted) break;
    await runtime.remove(id);
    log.info("removed a container of an ended pod because the disk is filling up", { pod: labels[label.pod] });
  }
  return ended.length > 0;
}

interface RemovableImages {
  readonly older: readonly StoredImage[];
  /** The last used version of an application that runs or rests here: a rollout may go back to it. */
  readonly previous: readonly StoredImage[];
  readonly resting: readonly StoredImage[];
}

/**
 * Images that can be removed, the least recently used first. An image that did not come from a registry is kept, because
 * it could not be pulled again. Pure.
 */
export function findRemovableImages(
  stored: readonly StoredImage[],
  needed: ReadonlySet<string>,
  now: KernelDate,
  resting: ReadonlySet<StoredImage> = new Set(),
): RemovableImages {
  const removable = stored
    .filter(({ id, isUsed }) => !isUsed && !needed.has(id))
    .filter(({ names, isFromRegistry }) => isFromRegistry || names.length === 0)
    .filter(({ taggedAtMs }) => Math.abs(msBetween(taggedAtMs, now)) >= ageMsMin)
    .sort(compareByLastUse);
  const unused = removable.filter((image) => !resting.has(image));
  const running = new Set(
    stored.filter((image) => image.isUsed || needed.has(image.id) || resting.has(image)).flatMap(repositoriesOf),
  );
  const previous = new Map(
    unused.flatMap((image) =>
      repositoriesOf(image)
        .filter((repository) => running.has(repository))
        .map((repository) => [repository, image] as const),
    ),
  );
  const last = new Set(previous.values());
  return {
    older: unused.filter((image) => !last.has(image)),
    previous: unused.filter((image) => last.has(image)),
    resting: removable.filter((image) => resting.has(image)),
  };
}

function compareByLastUse(a: StoredImage, b: StoredImage): number {
  return msBetween(lastNeeded(b), lastNeeded(a)) || (a.builtAtMs ?? 0) - (b.builtAtMs ?? 0);
}

function lastNeeded({ taggedAtMs, usedAtMs = taggedAtMs }: StoredImage): KernelDate {
  return laterOf(taggedAtMs, usedAtMs);
}

function repositoriesOf({ names }: StoredImage): readonly string[] {
  return names.map(repositoryOf);
}
