/** Runs `BoardVolumes` on a real directory, with a clock that the test advances. */
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { BoardVolumes } from "#capabilities/volumes/board/board-volumes.ts";
import type { DiskCalls } from "#capabilities/volumes/board/disk-calls.ts";
import type { VolumeDirectories } from "#capabilities/volumes/board/volume-directories.ts";
import type { VolumeReport } from "#capabilities/volumes/contract/volume-report.ts";
import { boardDiskCalls } from "#capabilities/volumes/linux/board-disk-calls.ts";
import { fleetDate } from "#lib/dates.ts";
import { silentLogger } from "#lib/logger.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { testDirectories } from "./test-directories.ts";

type Report = Omit<VolumeReport, "unlisted">;

export function volumeName(number: number): string {
  return `pvc-${`${number}`.padStart(8, "0")}-0000-4000-8000-000000000000`;
}

/** A volume of the board b1, for the claim `shop/data-<number>`. */
export function volumeOnBoard(number: number, annotations: Readonly<Record<string, string>> = {}): PersistentVolume {
  const name = volumeName(number);
  return persistentVolumeResource.schema.parse({
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name, uid: `uid-${number}`, labels: { "bramble.io/board": "b1" }, annotations },
    spec: { local: { path: name }, claimRef: { namespace: "shop", name: `data-${number}` } },
  });
}

export class VolumeBench {
  readonly disk: string;
  node = "b1";
  volumes: readonly PersistentVolume[] = [];
  discarded: readonly string[] = [];
  disks: readonly string[] = [];
  hostPaths: readonly string[] = [];
  search: string | undefined;
  isInStep = true;
  isUsed = false;
  calls: DiskCalls = boardDiskCalls;
  /** How far the wall clock is from the right time. */
  wrongMs = 0;
  faults: readonly Fault[] = [];
  report: Report | undefined;
  #reports = 0;
  #running: { clock: VirtualClock; directories: VolumeDirectories; board: BoardVolumes } | undefined;

  constructor(disk: string) {
    this.disk = disk;
  }

  get directories(): VolumeDirectories {
    return this.#process.directories;
  }

  get #process() {
    if (this.#running === undefined) throw new Error("the board has not started");
    return this.#running;
  }

  /** Without a `stop` before, this simulates a power cut: the clock of the former process stands still. */
  start(): void {
    const virtual = new VirtualClock();
    const clock = {
      now: () => fleetDate(virtual.nowMs() + this.wrongMs),
      monotonicMs: () => virtual.monotonicMs(),
      after: (delayMs: number, action: () => void) => virtual.after(delayMs, action),
    };
    const directories = testDirectories(this.disk, { clock, calls: this.calls, volumes: () => this.volumes });
    const faults = new Map<string, readonly Fault[]>();
    const set = (part: string, own: readonly Fault[]) => {
      this.faults = [...faults.set(part, own).values()].flat();
    };
    const board = new BoardVolumes({
      node: this.node,
      directories,
      clock,
      log: silentLogger,
      health: { set, recordRepair() {} },
      knownStrays: [],
      wanted: () => ({
        volumes: this.volumes,
        discarded: this.discarded,
        disks: this.disks,
        hostPaths: this.hostPaths,
        search: this.search,
        isInStep: this.isInStep,
      }),
      isUsed: () => this.isUsed,
      followKeepOrders: async () => [],
      onReport: (report) => {
        if (this.#running?.board !== board) return;
        this.report = report;
        this.#reports += 1;
      },
    });
    this.report = undefined;
    this.#running = { clock: virtual, directories, board };
    board.wake();
  }

  stop(): Promise<void> {
    return this.#process.board.stop();
  }

  advance(durationMs: number): void {
    this.#process.clock.advance(durationMs);
  }

  /** Waits for a check that begins after this call, and whose report satisfies `isWanted`. */
  until(what: string, isWanted: (report: Report) => boolean): Promise<Report> {
    // The next report may be of a check that is under way.
    const first = this.#reports + 2;
    return eventually(what, () => {
      if (this.#reports >= first && this.report !== undefined && isWanted(this.report)) return this.report;
      this.#process.board.wake();
      return undefined;
    });
  }

  directoryOf(number: number): string {
    return join(this.disk, volumeName(number));
  }

  /** Creates the volume, with one file. */
  async create(number: number, note: string | Buffer, annotations: Record<string, string> = {}): Promise<void> {
    const volume = volumeOnBoard(number, annotations);
    this.volumes = [...this.volumes, volume];
    await mkdir(this.disk, { recursive: true });
    await this.directories.create(volume, this.directoryOf(number));
    await writeFile(join(this.directoryOf(number), "note"), note, { flush: true });
  }

  /** Deletes the volume as the agent does. */
  async delete(number: number): Promise<void> {
    await this.directories.moveToTrash(this.directoryOf(number), "deleted");
    this.forget(number);
  }

  forget(number: number): void {
    this.volumes = this.volumes.filter(({ metadata }) => metadata.name !== volumeName(number));
  }

  /** Orders that the volume gets the directory with this ID. */
  order(number: number, id: string): void {
    this.forget(number);
    this.volumes = [
      ...this.volumes,
      volumeOnBoard(number, { "bramble.io/begin-with": id, "bramble.io/created": "true" }),
    ];
  }

  noteOf(number: number): Promise<string> {
    return readFile(join(this.directoryOf(number), "note"), "utf8");
  }
}
