/** The agent's driver for claims: gives pods their volumes, and records which pods use which. */

import { join } from "node:path";
import type { BoardContext } from "#agent/board-context.ts";
import { freeSpaceOf } from "#agent/disk/free-space.ts";
import { label, observePod, type PodContainer } from "#agent/pod/observed-pod.ts";
import { StepError } from "#agent/pod/step-error.ts";
import type { Archiver, Mounts } from "#agent/ports/files.ts";
import type { RuntimeContainer } from "#agent/ports/runtime.ts";
import { isRunPod, listRunModels } from "#agent/slice/run-pods.ts";
import type { SliceView } from "#agent/slice/slice-view.ts";
import type { BoardPods, ClaimDriver, ClaimVolume } from "#agent/volumes/claim-driver.ts";
import { listDirectory } from "#agent/volumes/path-exists.ts";
import { failedMountError } from "#agent/volumes/volume-files.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished, isTerminating } from "#api/kinds/pod-state.ts";
import { claimsOfPod, type PodClaim } from "#api/pod-claims.ts";
import { takenUpdatesAnnotation } from "#api/rules/one-writer.ts";
import { volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import { holdAnnotation } from "#api/volume-names.ts";
import { assert } from "#lib/assert.ts";
import { delay } from "#lib/clock.ts";
import { Lazy } from "#lib/lazy.ts";
import { defineService } from "#lib/parts/part-service.ts";
import { getCopyPlan } from "../contract/copy-plan.ts";
import { matchMountsNear, mountsData } from "../contract/mounted-data.ts";
import { RunHolds } from "../contract/run-holds.ts";
import type { DataToPause, PathHold, VolumeAccess } from "../contract/volume-access.ts";
import { hadDirectory } from "../contract/volume-creation.ts";
import { afterCopyAnnotation } from "../contract/volume-names.ts";
import { ClaimsOfStandbys } from "./claims-of-standbys.ts";
import type { CloneOrigins } from "./clone-volume.ts";
import type { DiskCalls, TakeOverData } from "./disk-calls.ts";
import type { KeptData } from "./kept/kept-data.ts";
import type { LocalCopier } from "./kept/ports.ts";
import { findProvisionedDirectory } from "./own-directory.ts";
import { requireBoundVolume, toClaimVolume } from "./persistent-volume.ts";
import { StartGate } from "./positions/start-gate.ts";
import { isWritingContainer, listPredecessors, type VolumeUser, waitingError } from "./predecessors.ts";
import { VolumeReclaimer } from "./reclaim.ts";
import { VolumeDirectories } from "./volume-directories.ts";

interface ClaimPorts {
  readonly dataDir: string;
  readonly calls: DiskCalls;
  readonly mounts: Mounts;
  /** Packs and unpacks directories. Without it, volumes cannot be cloned. */
  readonly archiver: Archiver | undefined;
  readonly openCopier: () => Promise<LocalCopier>;
  readonly takeOverData?: TakeOverData;
}

/** How long a restore waits for the runs that it has stopped, and how often it looks. */
const runEndMsMax = 120_000;
const runEndCheckMs = 200;

export const claimsService = defineService<BoardClaims>("claims");

export class BoardClaims implements ClaimDriver, VolumeAccess {
  readonly directories: VolumeDirectories;
  readonly standbys: ClaimsOfStandbys;
  readonly runHolds: RunHolds;
  readonly kept = new Lazy(() => this.#openKeptData());
  readonly hooks: ClaimDriver["hooks"] = {
    prepareContainer: async ({ pod, container }) => {
      if (mayBeOnTrial(pod)) await (await this.kept.get()).runs.beforeStart(pod, container.name);
      // A run that reaches a claim by its path never asks for the volume.
      for (const name of this.#listVolumesOfRun(pod)) await (await this.kept.get()).endTrial(name);
      return undefined;
    },
    beforeStop: (pod, { name }) => this.#tellKeptData(pod, ({ runs }) => runs.beforeStop(pod, name)),
    podObserved: async (pod, observed) => this.#tellKeptData(pod, ({ runs }) => runs.podObserved(pod, observed)),
  };
  readonly #board: BoardContext;
  readonly #ports: ClaimPorts;
  readonly #reclaimer: VolumeReclaimer;
  readonly #gate: StartGate;
  /** The volumes of each pod by its uid, until the pod is gone. */
  readonly #volumesOfPod = new Map<string, readonly string[]>();
  readonly #pauses = new Lazy(async () => {
    const { ClaimPauses } = await import("./claim-pauses.ts");
    return new ClaimPauses({ ...this.#pods, clock: this.#board.clock, events: this.#board.reporter.events });
  });
  #attached: BoardPods | undefined;
  #hasEngine = false;
  #hasSeenPods = false;
  #isStopping = false;

  constructor(board: BoardContext, ports: ClaimPorts) {
    const { node, clock, random, desired, reporter, onError } = board;
    this.#board = board;
    this.#ports = ports;
    this.standbys = new ClaimsOfStandbys(node, () => desired.slice.value.view, onError);
    this.runHolds = new RunHolds(onError);
    desired.slice.subscribe(() => this.standbys.changes.send());
    this.directories = new VolumeDirectories({
      volumesDirectory: join(ports.dataDir, "volumes"),
      calls: ports.calls,
      freeSpace: freeSpaceOf(board.upkeep),
      clock,
      random,
      volumes: () => desired.slice.value.view.persistentVolumes,
      openKeptData: () => this.kept.get(),
      takeOverData: ports.takeOverData,
      onError,
    });
    const { positions } = this.directories;
    this.#gate = new StartGate({ positions, clock, isInStep: () => desired.isInStep.value });
    this.#reclaimer = new VolumeReclaimer({
      node,
      directories: this.directories,
      mounts: ports.mounts,
      archiver: ports.archiver,
      events: reporter.events,
      report: reporter.report,
      slice: () => this.#pods.slice(),
    });
  }

  attach(pods: BoardPods): void {
    this.#attached = pods;
  }

  get #pods(): BoardPods {
    assert(this.#attached !== undefined, "the agent has started");
    return this.#attached;
  }

  volumeOf(pod: Pod, claim: PodClaim, slice: SliceView): ClaimVolume {
    const context = {
      mounts: this.#ports.mounts,
      directories: this.directories,
      origins: this.#createCloneSourceLookup(pod),
    };
    const findVolume = (of: PodClaim) => requireBoundVolume(pod, of, slice, (bound) => this.standbys.findSource(bound));
    const volume = findVolume(claim);
    const claimed = this.#gate.guard(toClaimVolume(volume, pod, slice, context), volume, pod, claim);
    const prepare: ClaimVolume["prepare"] = async (place, signal = new AbortController().signal) => {
      await this.#requirePredecessorsEnded(pod, claim, volume);
      await this.#requireStandbyIdle(pod, volume);
      if (isRunPod(pod)) await this.#requireFirstFiles(volume, claimed.ownDirectory);
      await (await this.kept.get()).beforeUse(pod, volume, () => claimsOfPod(pod).map(findVolume), signal);
      return claimed.prepare(place, signal);
    };
    const findDevice = () => this.#requirePredecessorsEnded(pod, claim, volume).then(claimed.findDevice);
    return { ...claimed, prepare, findDevice };
  }

  podSeen(pod: Pod, isReady: boolean): void {
    void this.#tellKeptData(pod, async (kept) => kept.podSeen(pod, isReady));
  }

  /** Never rejects. */
  #tellKeptData(pod: Pod, tell: (kept: KeptData) => Promise<void>): Promise<void> | undefined {
    return mayBeOnTrial(pod) ? this.kept.get().then(tell).catch(this.#warnOfKeptData) : undefined;
  }

  readonly #warnOfKeptData = (err: unknown): void =>
    this.#board.log.warn("cannot look after the data that is kept for updates", { err });

  /** Whether one of the pod's volumes has copies on other boards, and so may have failed over to one of them. */
  mayHaveMoved(pod: Pod): boolean {
    return this.#listVolumes(pod).some((volume) => (getCopyPlan(volume)?.keepers.length ?? 0) > 0);
  }

  mayBeBehind(pod: Pod): boolean {
    const { volumesDirectory } = this.directories;
    return this.#listVolumes(pod).some((volume) => findProvisionedDirectory(volume, volumesDirectory) !== undefined);
  }

  /** Resumes containers and runs after-copy hooks, in case the previous agent ended while pods were paused. */
  engineReady(containers: readonly RuntimeContainer[]): void {
    this.#hasEngine = true;
    const hasHook = ({ metadata }: Pod) => metadata.annotations?.[afterCopyAnnotation] !== undefined;
    const mayBeLeft = containers.some(({ isPaused }) => isPaused) || this.#pods.slice().pods.values().some(hasHook);
    if (!mayBeLeft || containers.length === 0) return;
    this.#pauses
      .get()
      .then((pauses) => pauses.recover(containers))
      .catch((err: unknown) => this.#board.log.error("cannot resume paused containers", { err }));
  }

  podsChanged(pods: readonly Pod[], areAllKnown: boolean): void {
    this.#hasSeenPods = true;
    const slice = this.#pods.slice();
    for (const pod of pods) {
      const { uid = "", namespace } = pod.metadata;
      const names = claimsOfPod(pod).flatMap(({ name }) => slice.claim(namespace ?? "", name)?.spec.volumeName ?? []);
      // A claim can name any volume, but must not block the move, restore or deletion of another namespace's volume.
      const isOwn = (name: string) =>
        (slice.persistentVolume(name)?.spec.claimRef?.namespace ?? namespace) === namespace;
      const ofRun = this.#listVolumesOfRun(pod);
      if (names.length + ofRun.length > 0) this.#volumesOfPod.set(uid, [...names.filter(isOwn), ...ofRun]);
    }
    if (!areAllKnown) return;
    this.#reclaimer.reclaimUnused(
      new Set(Array.from(this.#volumesOfPod.values()).flat()),
      this.#board.desired.isInStep.value,
    );
  }

  /** No finalizer keeps a claim for a run, so this reads the volumes, which the slice has until they are in the trash. */
  #listVolumesOfRun(pod: Pod): readonly string[] {
    if (!isRunPod(pod)) return [];
    return this.#pods.slice().persistentVolumes.flatMap(({ metadata, spec }) => {
      const { namespace = "", name = "" } = spec.claimRef ?? {};
      return mountsData(pod, [{ namespace, name }]) ? metadata.name : [];
    });
  }

  podGone(uid: string): void {
    this.#volumesOfPod.delete(uid);
    this.#gate.podGone(uid);
  }

  /** Whether a pod uses the volume. Always true until the agent has seen the engine's containers. */
  isUsed(volume: string, exceptPod?: string): boolean {
    return !this.#hasSeenPods || this.#listUserUids(volume).some((uid) => uid !== exceptPod);
  }

  async isMounted(volume: string): Promise<boolean> {
    if (!this.#hasSeenPods) return true;
    const { slice } = this.#pods;
    const { namespace = "", name = "" } = slice().persistentVolume(volume)?.spec.claimRef ?? {};
    if (slice().claim(namespace, name)?.metadata.annotations?.[holdAnnotation] === undefined)
      return this.isUsed(volume);
    for (const uid of this.#listUserUids(volume)) if (await this.#hasLiveContainers(uid)) return true;
    return false;
  }

  async #hasLiveContainers(uid: string): Promise<boolean> {
    return (await this.#listContainers(uid)).some(({ state }) => state !== "exited");
  }

  /** Without the pod's sandbox. */
  async #listContainers(uid: string): Promise<readonly PodContainer[]> {
    return observePod(uid, await this.#pods.runtime.list(`${label.uid}=${uid}`)).containers;
  }

  async #hasStarted({ metadata }: Pod): Promise<boolean> {
    return (await this.#pods.runtime.list(`${label.uid}=${metadata.uid}`)).length > 0;
  }

  /** Asks the engine, because a board without a link keeps an ended pod in its slice. */
  async #requirePredecessorsEnded(pod: Pod, claim: PodClaim, volume: PersistentVolume): Promise<void> {
    const predecessors = listPredecessors(pod, claim.name, this.#listUsers(volume.metadata.name));
    if (predecessors.length === 0) return;
    const own = await this.#listContainers(pod.metadata.uid ?? "");
    if (own.some(({ name, state }) => state === "running" && isWritingContainer(pod, name, claim.name))) return;
    for (const predecessor of predecessors)
      if (await this.#hasLiveContainers(predecessor.metadata.uid ?? "")) throw waitingError(predecessor);
  }

  /** Only an empty volume gets the files of its service's image, so a run must not write to it before that service starts. */
  async #requireFirstFiles(volume: PersistentVolume, directory: string | undefined): Promise<void> {
    const others = this.#listUsers(volume.metadata.name).filter(({ pod, isEnding }) => !isEnding && !isRunPod(pod));
    const [first] = others;
    if (first === undefined || directory === undefined || (await listDirectory(directory)).length > 0) return;
    for (const { pod } of others) if ((await this.#listContainers(pod.metadata.uid ?? "")).length > 0) return;
    const wait = `the volume is empty, so pod ${first.pod.metadata.name} must start first`;
    throw new StepError("FailedMount", wait, { isPassing: true });
  }

  /** A pod that runs goes on. */
  async #requireStandbyIdle({ metadata: { uid = "" } }: Pod, volume: PersistentVolume): Promise<void> {
    const wait = this.standbys.explainWaitForStandby(volume, (held) => {
      const pod = this.#pods.slice().pods.get(held);
      return held === uid || (pod !== undefined && !isTerminating(pod) && !this.#pods.mayBeReplaced(pod));
    });
    if (wait !== undefined && !(await this.#hasLiveContainers(uid)))
      throw new StepError("FailedMount", wait, { isPassing: true });
  }

  /** The uids of the pods that use the volume or wait for it. */
  #listUserUids(volume: string): string[] {
    const { pods } = this.#pods.slice();
    return Array.from(this.#volumesOfPod).flatMap(([uid, names]) => {
      const pod = pods.get(uid);
      return names.includes(volume) && (pod === undefined || !isPodFinished(pod)) ? [uid] : [];
    });
  }

  async runWhilePaused<T>(data: readonly DataToPause[], lastPass: () => Promise<T>): Promise<T> {
    if (!this.#hasEngine || this.#isStopping) throw new Error("the board cannot list its containers at the moment");
    // A run that started now would spoil the pass.
    using _ = this.runHolds.hold(data, { message: "its data was being saved", stopsRuns: false });
    return await (await this.#pauses.get()).runWhilePaused(data, lastPass);
  }

  async holdPaths(paths: readonly string[], signal: AbortSignal): Promise<PathHold> {
    if (!this.#hasEngine || this.#isStopping) throw new Error("the board cannot list its containers at the moment");
    const data = paths.map(matchMountsNear);
    using stack = new DisposableStack();
    stack.use(this.runHolds.hold(data, { message: `${paths.join(", ")} is being restored`, stopsRuns: true }));
    const findRun = () => this.#pods.knownPods().find((pod) => isRunPod(pod) && mountsData(pod, data));
    for (let waitedMs = 0; findRun() !== undefined; waitedMs += runEndCheckMs) {
      if (waitedMs >= runEndMsMax)
        throw new Error(`the run ${findRun()?.metadata.name} of a BoardJob has not ended yet: try again`);
      await delay(this.#board.clock, runEndCheckMs, signal);
    }
    const isAwaited = listRunModels(this.#pods.slice()).some((pod) => mountsData(pod, data));
    return Object.assign(stack.move(), { isAwaited });
  }

  async releasePods(): Promise<void> {
    this.#isStopping = true;
    await this.kept.stop();
    await (await this.#pauses.started)?.end();
  }

  whenIdle(): Promise<void> {
    return this.#reclaimer.whenIdle();
  }

  async #openKeptData(): Promise<KeptData> {
    const { KeptData } = await import("./kept/kept-data.ts");
    const { node, clock, reporter } = this.#board;
    return KeptData.open({
      node,
      clock,
      directories: this.directories,
      events: reporter.events,
      openCopier: this.#ports.openCopier,
      runWhilePaused: (data, lastPass) => this.runWhilePaused(data, lastPass),
      listUsers: (volume) => this.#listUsers(volume).filter(({ pod }) => !isPodFinished(pod)),
      hasStarted: (pod) => this.#hasStarted(pod),
      findVolume: ({ metadata }, claim) => this.#pods.slice().claim(metadata.namespace ?? "", claim)?.spec.volumeName,
      onError: this.#warnOfKeptData,
    });
  }

  /** Includes finished pods, because the fleet may mark a pod as failed while its containers run. */
  #listUsers(volume: string): readonly VolumeUser[] {
    const { pods } = this.#pods.slice();
    return this.#pods
      .knownPods()
      .filter((pod) => this.#volumesOfPod.get(pod.metadata.uid ?? "")?.includes(volume))
      .map((pod) => ({ pod, isEnding: isTerminating(pod) || isPodFinished(pod) || !pods.has(pod.metadata.uid ?? "") }));
  }

  #listVolumes(pod: Pod): readonly PersistentVolume[] {
    const slice = this.#pods.slice();
    return claimsOfPod(pod).flatMap(({ name }) => {
      const claim = slice.claim(pod.metadata.namespace ?? "", name);
      return volumeOfClaim(claim, (named) => slice.persistentVolume(named)) ?? [];
    });
  }

  #createCloneSourceLookup({ metadata }: Pod): CloneOrigins {
    const volumeNamed = (name: string) => this.#pods.slice().persistentVolume(name);
    return {
      archiver: this.#ports.archiver,
      directoryOf: (name) => {
        const volume = volumeNamed(name);
        const directory = volume && findProvisionedDirectory(volume, this.directories.volumesDirectory);
        if (directory === undefined) throw failedMountError("the volume is not on this board any more");
        if (this.isUsed(name, metadata.uid ?? "")) throw failedMountError("other pods use it: stop them");
        return directory;
      },
      wasCreated(name) {
        const volume = volumeNamed(name);
        return volume !== undefined && hadDirectory(volume);
      },
    };
  }
}

function mayBeOnTrial(pod: Pod): boolean {
  return pod.metadata.annotations?.[takenUpdatesAnnotation] !== undefined && claimsOfPod(pod).length > 0;
}
