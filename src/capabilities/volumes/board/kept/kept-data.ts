/**
 * Keeps the data of a pod's claims before an update's first start, and returns to it when the update is undone. The board
 * decides this from the pods that it starts, so it needs no leader and no link (`docs/design/updates.md`).
 */
import { dirname } from "node:path";
import { workloadOf } from "#agent/pod/observed-pod.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { boardLabel } from "#api/volume-names.ts";
import { messageOf } from "#lib/errors.ts";
import { describeKeptOffer, lostDataText, readKeepOrder, returnedDataText } from "../../contract/keep-order.ts";
import type { Behind, KeptReport } from "../../contract/volume-report.ts";
import { findProvisionedDirectory } from "../own-directory.ts";
import { toKnownVolume } from "../positions/start-gate.ts";
import { type VolumeUser, waitingError } from "../predecessors.ts";
import type { TrashEntry } from "../trash/plan.ts";
import { readInode } from "../volume-directories.ts";
import { KeptRecords } from "./kept-records.ts";
import { KeptTogether } from "./kept-together.ts";
import { answersOrder, computeSteadyMs, type KeptRecord, planStart, readReplacedImages, runsUpdate } from "./plan.ts";
import type { KeptDataOptions, OwnVolume } from "./ports.ts";
import { TrialRuns } from "./trial-runs.ts";
import { type OrderedVolume, UpdateCopies } from "./update-copies.ts";

export class KeptData {
  readonly runs: TrialRuns;
  readonly #options: KeptDataOptions;
  readonly #records: KeptRecords;
  readonly #copies: UpdateCopies;
  readonly #together: KeptTogether;
  /** The updates whose copies are on their way to the trash, and have no record yet. */
  readonly #keeping = new Set<string>();
  /** For each Ready pod on trial, by its uid: cancels the timer that ends the trial. */
  readonly #steadyTimers = new Map<string, () => void>();

  private constructor(options: KeptDataOptions, records: KeptRecords) {
    this.#options = options;
    this.#records = records;
    this.runs = new TrialRuns(records, options.findVolume);
    this.#copies = new UpdateCopies(options);
    this.#together = new KeptTogether(options, records, this.#copies);
  }

  static async open(options: KeptDataOptions): Promise<KeptData> {
    return new KeptData(options, await KeptRecords.open(options.directories));
  }

  /**
   * Call it before a pod gets a volume. `listVolumes` returns all volumes of the pod, or throws if one is not usable.
   * Rejects while the pod must wait.
   */
  async beforeUse(
    pod: Pod,
    volume: PersistentVolume,
    listVolumes: () => readonly PersistentVolume[],
    signal: AbortSignal,
  ): Promise<void> {
    const { name } = volume.metadata;
    const record = this.#records.find(name);
    if (record !== undefined && planStart(record, pod) !== undefined)
      await this.#copies.turns.run(record.update, () => this.#settle(name, pod, this.#toOwn(listVolumes())));
    const { update, together } = readKeepOrder(volume) ?? {};
    // The scheduler has kept the pod back until the claims of several services were kept.
    if (update === undefined || together !== undefined || !runsUpdate(pod, update)) return;
    await this.#copies.turns.run(update, async () => {
      const orders = this.#listOrders(listVolumes()).filter((order) => order.update === update);
      if (orders.every((order) => this.#isKept(order))) return;
      // No pod starts on older data. The order stays open for the data that a person then chooses.
      const isOutdated = (await this.#listBehind(orders)).some((behind) => behind !== "unknown");
      if (isOutdated) return;
      this.#keeping.add(update);
      await this.#keep(pod, update, orders, signal).finally(() => this.#keeping.delete(update));
    });
  }

  /** Whether an undo may still return to the data from before the update. The trash then keeps it, also on a full disk. */
  needsData(update: string): boolean {
    const isOpen = ({ state }: KeptRecord) => state === "trial" || state === "returning";
    return this.#keeping.has(update) || this.#records.all.some((record) => record.update === update && isOpen(record));
  }

  /** Call it before anybody but a pod writes to the volume. */
  async endTrial(volume: string): Promise<void> {
    const record = this.#records.find(volume);
    if (record?.state === "trial") await this.#records.put({ ...record, state: "kept" });
  }

  /** Call it whenever the readiness of a pod may have changed. */
  podSeen(pod: Pod, isReady: boolean): void {
    const { clock, listUsers, onError } = this.#options;
    const { uid = "" } = pod.metadata;
    const isOnTrial = ({ state, update, volumes }: KeptRecord) =>
      state === "trial" &&
      runsUpdate(pod, update) &&
      volumes.some(({ name }) => listUsers(name).some((user) => user.pod.metadata.uid === uid));
    const endTrials = () => {
      this.#steadyTimers.delete(uid);
      for (const record of this.#records.all.filter(isOnTrial))
        this.#records.put({ ...record, state: "kept" }).catch(onError);
    };
    if (!isReady || !this.#records.all.some(isOnTrial)) {
      this.#steadyTimers.get(uid)?.();
      this.#steadyTimers.delete(uid);
    } else if (computeSteadyMs(pod) === 0) endTrials();
    else if (!this.#steadyTimers.has(uid)) this.#steadyTimers.set(uid, clock.after(computeSteadyMs(pod), endTrials));
  }

  /** Follows the leader's orders, and returns the answers. `volumes` must be confirmed by a voter. */
  async follow(volumes: readonly PersistentVolume[]): Promise<KeptReport[]> {
    const { node, directories } = this.#options;
    const here = volumes.filter(({ metadata }) => metadata.labels?.[boardLabel] === node);
    const orders = this.#listOrders(here);
    const open = orders.filter((order) => !this.#isKept(order));
    this.#copies.follow(open);
    this.#together.follow(open);
    // The check of the board's volumes reports a disk that cannot be read.
    for (const disk of await directories.disks.all()) await this.#copies.removeUnwanted(disk).catch(() => {});
    // On another board, the new version may become Ready.
    for (const record of this.#records.all)
      if (!record.volumes.every(({ name }) => here.some(({ metadata }) => metadata.name === name)))
        await this.#records.remove(record);
    const answers = orders.flatMap((order) => this.#answer(order) ?? []);
    return [...answers, ...this.#records.all.flatMap((record) => this.#reportUndo(record))];
  }

  stop(): void {
    this.#copies.follow([]);
    this.#together.follow([]);
    for (const cancel of this.#steadyTimers.values()) cancel();
  }

  async #keep(pod: Pod, update: string, orders: readonly OrderedVolume[], signal: AbortSignal): Promise<void> {
    const about = { update, workload: workloadOf(pod), from: readReplacedImages(pod, update) };
    const earlier = orders.flatMap(({ volume }) => this.#records.find(volume.metadata.name) ?? []);
    // If the pod has started already, the data from before the update is gone.
    if (await this.#options.hasStarted(pod)) {
      if (earlier.some((record) => record.update === update)) return;
      const volumes = orders.map(({ volume }) => ({ name: volume.metadata.name, entry: "", inode: "" }));
      return this.#records.put({ ...about, beside: [], state: "kept", volumes });
    }
    const others = this.#listUsers(orders).filter((user) => !runsUpdate(user.pod, update));
    const ending = others.find(({ isEnding }) => isEnding);
    if (ending !== undefined) throw waitingError(ending.pod);
    const recorded = earlier.flatMap((record) => record.volumes.map(({ entry }) => entry));
    const entries = await this.#copies.finish(orders, recorded, signal).catch((cause: unknown) => {
      throw new Error(`cannot keep the data from before the update: ${messageOf(cause)}`, { cause });
    });
    const volumes: KeptRecord["volumes"] = [];
    for (const { volume, directory } of orders) {
      const { name } = volume.metadata;
      volumes.push({ name, entry: entries.get(name) ?? "", inode: await readInode(directory) });
    }
    const beside = others.map((user) => user.pod.metadata.uid ?? "");
    // A return would take back what the other pods write, and replace a directory that they have mounted.
    const state = beside.length === 0 ? "trial" : "kept";
    await this.#records.put({ ...about, beside, state, hasOnlyCrashed: true, volumes });
    this.#recordEvents(orders, "Normal", "DataKept", "the trash has the data from before the update");
  }

  async #settle(volume: string, pod: Pod, all: readonly OwnVolume[]): Promise<void> {
    const record = this.#records.find(volume);
    const step = record && planStart(record, pod);
    if (record === undefined || step === undefined) return;
    if (step === "endTrial") return this.endTrial(volume);
    if (step === "forget") return this.#records.remove(record);
    const own = all.filter((each) => this.#records.find(each.volume.metadata.name) === record);
    for (const { directory } of own) await this.#options.directories.trash.read(dirname(directory));
    // A return would replace the data under a pod that has started already.
    const mayReturn = step === "return" && !(await this.#options.hasStarted(pod));
    if (mayReturn && record.state === "returning") return this.#return(record, own);
    // On an older clone of the card, the record is older too. A return would count as a choice over the newer data.
    const isVoid = !(await hasSameDirectories(record, own)) || (await this.#listBehind(own)).length > 0;
    if (isVoid) return this.#records.remove(record);
    const [first] = this.#findEntries(record) ?? [];
    if (mayReturn && first !== undefined) return this.#return(record, own);
    await this.#records.put({ ...record, state: "offered", wasLost: first === undefined });
    const message = first === undefined ? lostDataText : describeKeptOffer(first.id).message;
    this.#recordEvents(own, "Warning", "DataNotReturned", message);
  }

  /** After a power cut, the next pod goes on with the volumes whose entries are still in the trash. */
  async #return(record: KeptRecord, own: readonly OwnVolume[]): Promise<void> {
    const { directories } = this.#options;
    const writer = this.#listUsers(own).find(({ pod }) => runsUpdate(pod, record.update));
    if (writer !== undefined && record.state !== "returning") throw waitingError(writer.pod);
    await this.#records.put({ ...record, state: "returning" });
    const findEntry = ({ volume }: OwnVolume) =>
      directories.trash.entries.find(({ id }) => id === findKeptVolume(record, volume)?.entry);
    for (const each of own)
      if (findEntry(each) === undefined && (await hasUpdatedData(record, each.volume, each.directory)))
        return this.#abandonReturn(record, own);
    for (const each of own) {
      const { volume, directory } = each;
      const entry = findEntry(each);
      if (entry !== undefined) await directories.initializeVolume(volume, directory, entry.id, entry.path);
    }
    await this.#records.put({ ...record, state: "returned" });
    this.#recordEvents(own, "Warning", "DataReturned", returnedDataText);
  }

  /** Gives the volumes that have returned the update's data again, so that all claims are of one moment. */
  async #abandonReturn(record: KeptRecord, own: readonly OwnVolume[]): Promise<void> {
    const { directories } = this.#options;
    let isMixed = false;
    for (const { volume, directory } of own) {
      if (await hasUpdatedData(record, volume, directory)) continue;
      const entry = await this.#findUpdatedData(record, volume);
      if (entry === undefined) isMixed = true;
      else await directories.initializeVolume(volume, directory, entry.id, entry.path);
    }
    await this.#records.put({ ...record, state: "offered", wasLost: true });
    this.#recordEvents(own, "Warning", "DataNotReturned", isMixed ? mixedDataText : lostDataText);
  }

  async #findUpdatedData(record: KeptRecord, volume: PersistentVolume): Promise<TrashEntry | undefined> {
    for (const entry of this.#options.directories.trash.entries)
      if (entry.note.name === volume.metadata.name && (await hasUpdatedData(record, volume, entry.path))) return entry;
    return undefined;
  }

  /** For each volume that lacks the newest data, how it is behind. */
  async #listBehind(own: readonly OwnVolume[]): Promise<readonly Behind[]> {
    const { positions } = this.#options.directories;
    const judging = own.map(({ volume, directory }) => positions.judge(directory, toKnownVolume(volume)));
    return (await Promise.all(judging)).flatMap(({ behind }) => behind ?? []);
  }

  #answer(order: OrderedVolume): KeptReport | undefined {
    const answer = { volume: order.volume.metadata.name, update: order.update, round: order.together?.round };
    const record = this.#records.find(answer.volume);
    if (record && this.#isKept(order)) return { ...answer, state: this.#findEntries(record) ? "kept" : "lost" };
    const ofAttempt = this.#together.answer(order);
    if (ofAttempt !== undefined) return { ...answer, ...ofAttempt };
    const result = this.#copies.resultOf(order);
    return result && { ...answer, ...result, state: result.problem === undefined ? "prepared" : "failed" };
  }

  /** An undo is reported for as long as the trash has the other data. If it had none, until the next update. */
  #reportUndo(record: KeptRecord): KeptReport[] {
    const { update, state, volumes } = record;
    const { entries } = this.#options.directories.trash;
    const [offered] = (state === "offered" && this.#findEntries(record)) || [];
    return volumes.flatMap(({ name: volume }) => {
      if (record.wasLost === true) return { volume, update, state: "stayed" };
      const isReplaced = entries.some(({ note }) => note.name === volume && note.reason === "replaced");
      if (offered !== undefined) return { volume, update, state, entry: offered.id };
      return state === "returned" && isReplaced ? { volume, update, state } : [];
    });
  }

  /** Undefined if the trash has lost one of them. */
  #findEntries({ volumes }: KeptRecord): readonly TrashEntry[] | undefined {
    const entries = this.#options.directories.trash.entries.filter(({ id }) =>
      volumes.some(({ entry }) => entry === id),
    );
    return entries.length === volumes.length ? entries : undefined;
  }

  #isKept({ volume, update, together }: OrderedVolume): boolean {
    const record = this.#records.find(volume.metadata.name);
    return answersOrder(record, update) && record.round === together?.round;
  }

  #listOrders(volumes: readonly PersistentVolume[]): readonly OrderedVolume[] {
    return this.#toOwn(volumes).flatMap((own) => {
      const { update, together } = readKeepOrder(own.volume) ?? {};
      return update === undefined ? [] : { ...own, update, together };
    });
  }

  #toOwn(volumes: readonly PersistentVolume[]): readonly OwnVolume[] {
    return volumes.flatMap((volume) => {
      const directory = findProvisionedDirectory(volume, this.#options.directories.volumesDirectory);
      return directory === undefined ? [] : { volume, directory };
    });
  }

  #listUsers(own: readonly OwnVolume[]): readonly VolumeUser[] {
    return own.flatMap(({ volume }) => this.#options.listUsers(volume.metadata.name));
  }

  #recordEvents(own: readonly OwnVolume[], type: "Normal" | "Warning", reason: string, message: string): void {
    for (const { volume } of own) {
      const { namespace = "", name = "", uid = "" } = volume.spec.claimRef ?? {};
      const claim = { kind: "PersistentVolumeClaim", namespace, name, uid } as const;
      this.#options.events.recordForSubject(claim, type, reason, message);
    }
  }
}

const mixedDataText =
  "the update was undone, but only some of the pod's claims have the data from before it, and the trash has lost the rest. If the claims must agree, restore a backup";

function findKeptVolume({ volumes }: KeptRecord, { metadata }: PersistentVolume) {
  return volumes.find(({ name }) => name === metadata.name);
}

/** Whether `path` is the directory that the new version had as this volume. */
async function hasUpdatedData(record: KeptRecord, volume: PersistentVolume, path: string): Promise<boolean> {
  const inode = await readInode(path).catch(() => undefined);
  return inode !== undefined && inode === findKeptVolume(record, volume)?.inode;
}

/** False if somebody has given a volume other data since. That choice stands. */
async function hasSameDirectories({ volumes }: KeptRecord, own: readonly OwnVolume[]): Promise<boolean> {
  for (const { name, inode } of volumes) {
    const directory = own.find(({ volume }) => volume.metadata.name === name)?.directory;
    if (directory === undefined || (await readInode(directory).catch(() => undefined)) !== inode) return false;
  }
  return true;
}
