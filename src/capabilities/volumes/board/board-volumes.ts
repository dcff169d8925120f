/**
 * Manages the directories of the board's volumes: writes their markers, carries out the orders of `bramble volume`, and
 * reports trashed, stray and missing directories (`docs/design/trash.md`).
 */

import { dirname, isAbsolute, resolve } from "node:path";
import { pathExists } from "#agent/volumes/path-exists.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import { boardLabel } from "#api/volume-names.ts";
import { contentVersion } from "#lib/content-version.ts";
import { messageOf } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { type Outcome, type PartContext, PartLoop } from "#lib/parts/part-loop.ts";
import { getCopyPlan } from "../contract/copy-plan.ts";
import { isAtLeast } from "../contract/position.ts";
import { hadDirectory } from "../contract/volume-creation.ts";
import { beginWithAnnotation, createdAnnotation, emptyStartPrefix } from "../contract/volume-names.ts";
import type { KeptReport, LooseDirectory, Trashed, VolumeReport } from "../contract/volume-report.ts";
import { isTakingOver } from "../contract/volume-state.ts";
import { computeStrayId, findStrays, type Stray } from "./find-strays.ts";
import { findProvisionedDirectory } from "./own-directory.ts";
import { toKnownVolume } from "./positions/start-gate.ts";
import { trashCleanerPart } from "./trash/collector.ts";
import { isOrdered, type TrashEntry } from "./trash/plan.ts";
import { TrashNews, type TrashNewsReport } from "./trash/trash-news.ts";
import type { VolumeDirectories } from "./volume-directories.ts";

/** Periodic checks notice directories that vanish, and disks that are mounted late. */
const checkMs = 30_000;
/** The check interval while an order waits for a pod to end, or a directory may be in the middle of a move. */
const soonMs = 2_000;
/** How long a directory must lack a volume to be reported. Moves and restores leave it without one briefly. */
const strayAfterMs = 10_000;
const problemLengthMax = 400;

/** The desired state of the board's volumes. */
export interface WantedVolumes {
  readonly volumes: readonly PersistentVolume[];
  /** The IDs of the directories that a user has asked to discard. */
  readonly discarded: readonly string[];
  /** The directories on other disks that may hold volumes, from `volumeDisksAnnotation`. */
  readonly disks: readonly string[];
  /** The host paths that the board's unfinished pods use, directly or through a volume made by hand. */
  readonly hostPaths?: readonly string[];
  /** The ID of the search for data that the board must answer. */
  readonly search?: string | undefined;
  /** True once a voter has confirmed the desired state. Until then no order runs, and no directory is stray. */
  readonly isInStep: boolean;
}

export interface BoardVolumesOptions extends PartContext {
  readonly node: string;
  readonly directories: VolumeDirectories;
  readonly wanted: () => WantedVolumes;
  /** The directories without a volume that were reported before the restart. They are not measured again. */
  readonly knownStrays: readonly LooseDirectory[];
  /** What the board has reported about its trash before the restart. */
  readonly knownNews?: TrashNewsReport | undefined;
  /** Whether a pod of the board uses the PersistentVolume. Terminating pods count. */
  readonly isUsed: (volume: string) => boolean;
  /** Follows the orders to keep data for updates, and returns the answers. */
  readonly followKeepOrders: (volumes: readonly PersistentVolume[]) => Promise<KeptReport[]>;
  /** Called with the result of each check, once a voter has confirmed the desired state. */
  readonly onReport: (report: Omit<VolumeReport, "unlisted">) => void;
}

interface SeenStray extends Stray {
  /** When this directory without a volume was first seen, by the monotonic clock. */
  readonly seenMs: number;
  /** Undefined until the size is measured. */
  bytes: number | undefined;
}

type Findings = Pick<VolumeReport, "created" | "missing" | "begun" | "positions">;

export class BoardVolumes {
  readonly #options: BoardVolumesOptions;
  readonly #loop: PartLoop;
  readonly #collector: PartLoop;
  readonly #news: TrashNews;
  /** The directories that belong to no volume, by ID. */
  #strays = new Map<string, SeenStray>();
  /** When the board first looked for stray directories under the present search. */
  #searchSeenMs: number | undefined;
  #isCounting = false;
  #isOrderWaiting = false;

  /** Creates the loops, which do not run until the first call of `wake`. */
  constructor(options: BoardVolumesOptions) {
    const { directories, wanted } = options;
    this.#options = options;
    this.#news = new TrashNews(directories, options.knownNews);
    const failure = {
      reason: "VolumesNotChecked",
      message: "the board cannot read a directory of its volumes, so their trash is neither listed nor emptied",
      remedy: "see bramble doctor and dmesg on the board",
      condition: "Degraded",
    } as const;
    this.#loop = new PartLoop({ name: "volumes", failure, reconcile: () => this.#reconcile() }, options);
    const discarded = () => (wanted().isInStep ? wanted().discarded : []);
    this.#collector = new PartLoop(trashCleanerPart({ ...options, discarded }), options);
    directories.changes.subscribe(() => this.wake());
  }

  wake(): void {
    this.#loop.wake();
  }

  async stop(): Promise<void> {
    await this.#loop.stop();
    // Not awaited: the collector may be removing a large directory. The next process finishes that.
    void this.#collector.stop();
    await this.#options.directories.trash.saveTimes(this.#options.log);
  }

  async #reconcile(): Promise<Outcome> {
    const { directories, wanted, clock, onReport } = this.#options;
    const { volumes, discarded, isInStep, search } = wanted();
    const failures = await this.#readDisks(volumes, isInStep);
    this.#searchSeenMs = isInStep && search !== undefined ? (this.#searchSeenMs ?? clock.monotonicMs()) : undefined;
    const news = await this.#news.read(volumes);
    this.#collector.wake();
    const findings: Findings = { created: [], missing: [], begun: [], positions: [] };
    this.#isOrderWaiting = false;
    for (const volume of volumes) await this.#checkVolume(volume, isInStep, findings);
    if (isInStep) {
      for (const stray of this.#strays.values())
        if (discarded.includes(stray.id) && !this.#isStrayUsed(stray))
          await directories.moveToTrash(stray.path, "discarded").catch((error) => failures.push(error));
    }
    const strays = Array.from(this.#strays.values());
    const lasting = strays.filter(({ seenMs }) => clock.monotonicMs() - seenMs >= strayAfterMs);
    // By then the directories that were stray when the search arrived are reported, and the copies have been read.
    const isAnswered = clock.monotonicMs() - (this.#searchSeenMs ?? Number.POSITIVE_INFINITY) >= strayAfterMs;
    if (isInStep) {
      const trash = directories.trash.entries.filter(({ note }) => note.keepMs > 0);
      onReport({
        ...findings,
        search: isAnswered && lasting.length === strays.length ? search : undefined,
        kept: await this.#options.followKeepOrders(volumes),
        ...news,
        trash: trash.map((entry) => this.#toTrashReportEntry(entry)),
        strays: lasting.map((stray) => ({
          ...this.#toLooseDirectory(stray),
          isUsed: this.#isStrayUsed(stray) || undefined,
        })),
      });
    }
    this.#measureNextDirectory();
    if (failures.length > 0) throw failures[0];
    const isWaiting = this.#isOrderWaiting || (this.#searchSeenMs !== undefined && !isAnswered);
    return { againMs: isWaiting || lasting.length < strays.length ? soonMs : checkMs };
  }

  /** Rereads each disk's trash and stray directories. Returns the errors of unreadable disks. */
  async #readDisks(volumes: readonly PersistentVolume[], isInStep: boolean): Promise<unknown[]> {
    const { node, directories } = this.#options;
    const failures: unknown[] = [];
    const found: Stray[] = [];
    for (const volume of volumes) {
      const directory = findProvisionedDirectory(volume, directories.volumesDirectory);
      if (directory !== undefined) await directories.disks.remember(dirname(directory)).catch(() => {});
    }
    for (const disk of this.#options.wanted().disks.filter(isAbsolute))
      await directories.disks.remember(resolve(disk)).catch((thrown: unknown) => failures.push(thrown));
    for (const disk of await directories.disks.all()) {
      try {
        if (disk !== directories.volumesDirectory) await directories.calls.requireAnswer(disk);
        await directories.trash.read(disk);
        if (isInStep) found.push(...(await findStrays(disk, node, volumes, directories.positions)));
      } catch (thrown) {
        failures.push(thrown);
      }
    }
    if (isInStep)
      this.#strays = new Map(found.map((one) => [one.id, this.#strays.get(one.id) ?? this.#trackStrayDirectory(one)]));
    return failures;
  }

  /** A pod can use a stray directory as the second directory of another board's volume, or by its path. */
  #isStrayUsed({ name, path, isCopy }: Stray): boolean {
    const { isUsed, wanted } = this.#options;
    const isNamed = wanted().hostPaths?.some((hostPath) => `${resolve(hostPath)}/`.startsWith(`${path}/`)) === true;
    return isNamed || (isCopy !== true && isUsed(name));
  }

  #trackStrayDirectory(stray: Stray): SeenStray {
    const { knownStrays, clock } = this.#options;
    const known = knownStrays.find(({ id }) => id === stray.id);
    return { ...stray, seenMs: known === undefined ? clock.monotonicMs() : -strayAfterMs, bytes: known?.bytes };
  }

  async #checkVolume(volume: PersistentVolume, isInStep: boolean, findings: Findings): Promise<void> {
    const { node, directories } = this.#options;
    const { name, labels, annotations, deletionTimestamp } = volume.metadata;
    const directory = findProvisionedDirectory(volume, directories.volumesDirectory);
    if (directory === undefined || labels?.[boardLabel] !== node || deletionTimestamp !== undefined) return;
    // Until the copy has become the volume, the volume's path may hold an older directory.
    const plan = getCopyPlan(volume);
    if (plan !== undefined && isTakingOver(plan)) return;
    const id = annotations?.[beginWithAnnotation];
    try {
      let state = await directories.readState(volume, directory);
      if (state === "ordered" && id !== undefined && isInStep) {
        await this.#initializeVolume(volume, directory, id);
        state = await directories.readState(volume, directory);
      }
      if (state === "ordered") return;
      if (id !== undefined) findings.begun.push({ volume: name, id });
      if (state !== "new" && annotations?.[createdAnnotation] === undefined) findings.created.push(name);
      if (state === "missing") findings.missing.push({ volume: name });
      if (state === "present") findings.positions.push(...(await this.#reportPosition(volume, directory)));
    } catch (thrown) {
      const problem = toOneLine(messageOf(thrown), problemLengthMax);
      if (id !== undefined) findings.begun.push({ volume: name, id, problem });
      else if (hadDirectory(volume)) findings.missing.push({ volume: name, cause: problem });
    }
  }

  /** Reports nothing once the fleet remembers the position, unless the directory is behind. */
  async #reportPosition(volume: PersistentVolume, directory: string): Promise<VolumeReport["positions"]> {
    const known = toKnownVolume(volume);
    const { milestone, behind } = await this.#options.directories.positions.judge(directory, known);
    if (behind === undefined && (milestone === undefined || isAtLeast(known.remembered, milestone))) return [];
    return [{ volume: volume.metadata.name, id: await this.#computeOwnId(directory), position: milestone, behind }];
  }

  /** The ID of a volume's own directory. It changes with each choice, so that an order applies only once. */
  async #computeOwnId(directory: string): Promise<string> {
    const { node, directories } = this.#options;
    const { lineage, generation } = (await directories.positions.read(directory)) ?? {};
    return contentVersion([node, directory, lineage ?? "", generation ?? 0]).slice(0, 8);
  }

  /** Fills the volume as ordered: empty, or from the trashed or stray directory `id`. Errors are shown to the user. */
  async #initializeVolume(volume: PersistentVolume, directory: string, id: string): Promise<void> {
    const { node, directories, isUsed } = this.#options;
    if (id.startsWith(emptyStartPrefix)) return directories.initializeVolume(volume, directory, id, undefined);
    // If the requested directory is already at the volume's path, it is adopted without a move.
    const isInPlace =
      (await pathExists(directory)) &&
      [await computeStrayId(node, directory), await this.#computeOwnId(directory)].includes(id);
    if (isInPlace) return directories.initializeVolume(volume, directory, id, undefined);
    const trashed = directories.trash.entries.find((entry) => isOrdered(entry, id));
    const stray = this.#strays.get(id);
    const found = trashed ?? stray;
    if (found === undefined) throw new Error(`the board has no directory ${id}: see \`bramble volume trash list\``);
    if (stray !== undefined && this.#isStrayUsed(stray))
      throw new Error(`a pod of this board uses the directory ${id}: stop that pod first`);
    if (found.disk !== dirname(directory))
      throw new Error(`the directory is in ${found.disk}, and the volume in ${dirname(directory)}: use --as`);
    // Waits for pods to end only if the directory exists. Otherwise no pod can have mounted it.
    if (isUsed(volume.metadata.name) && (await pathExists(directory))) {
      this.#isOrderWaiting = true;
      return;
    }
    const isCopy = trashed?.note.isCopy ?? stray?.isCopy;
    const source = isCopy ? await directories.calls.filesOfCopy(found.path) : found.path;
    if (source === undefined) throw new Error(`the copy is not complete: take what you need from ${found.path}`);
    await directories.initializeVolume(volume, directory, id, source);
    if (isCopy) await directories.removeListing(found.path);
  }

  /** Measures one directory at a time, outside the loop: a large one takes minutes. */
  #measureNextDirectory(): void {
    const { trash, calls } = this.#options.directories;
    const entry = trash.entriesAndFiles.find(({ note }) => note.bytes === undefined && note.keepMs > 0);
    const stray = this.#strays.values().find(({ bytes }) => bytes === undefined);
    if (this.#isCounting || (entry ?? stray) === undefined) return;
    this.#isCounting = true;
    const count = async () => {
      if (entry !== undefined) await trash.measure(entry);
      else if (stray !== undefined) stray.bytes = await calls.bytesIn(stray.path);
    };
    count()
      .finally(() => {
        this.#isCounting = false;
      })
      // Ignore a failure, because the next check measures again.
      .then(
        () => this.wake(),
        () => {},
      );
  }

  #toTrashReportEntry({ id, disk, note }: TrashEntry): Trashed {
    const { reason, timeMs, keepMs, update, keptClaims } = note;
    return { ...this.#toLooseDirectory({ ...note, id, disk }), reason, timeMs, keepMs, update, keptClaims };
  }

  #toLooseDirectory({ id, name, disk, isCopy, origin, position, bytes }: LooseDirectory): LooseDirectory {
    const isOwnDisk = disk === this.#options.directories.volumesDirectory;
    return { id, name, isCopy, origin, position, bytes, ...(!isOwnDisk && { disk }) };
  }
}
