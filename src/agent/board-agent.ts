/** The agent of one board: runs a worker for each pod in the slice or in the engine, and reports the board's Node. */
import type { Node } from "../api/kinds/node.ts";
import type { NodeCondition } from "../api/kinds/node-status.ts";
import type { Pod } from "../api/kinds/pod.ts";
import { containersOf, isPodFinished } from "../api/kinds/pod-state.ts";
import { isConditionTrue } from "../api/meta/condition.ts";
import type { UpkeepSettings } from "../api/rules/node-pressure/upkeep-settings.ts";
import { sameJson } from "../lib/same-json.ts";
import type { SliceObject } from "../protocol/board-link.ts";
import { planResize, type Refusal } from "./admission/plan.ts";
import { PodAdmission } from "./admission/pod-admission.ts";
import type { AgentContext } from "./agent-context.ts";
import type { SliceHolder } from "./link/slice-holder.ts";
import { type BoardNode, boardNode } from "./node/board-node.ts";
import type { NodeImages } from "./node/image-list.ts";
import type { Eviction } from "./pod/eviction.ts";
import { settledWithin } from "./pod/leave-services.ts";
import { type ObservedPod, observePods } from "./pod/observed-pod.ts";
import type { NameResolution } from "./pod/pod-files.ts";
import { PodWorker } from "./pod/pod-worker.ts";
import type { PolicyPublisher } from "./policies/policy-publisher.ts";
import type { BoardFacts, ContainerChange, RuntimeContainer } from "./ports.ts";
import type { Pressure } from "./pressure/relieve-pressure.ts";
import type { ServicePublisher } from "./services/service-publisher.ts";
import { type SliceView, viewSlice } from "./slice/slice-view.ts";
import { type MirrorPods, withStaticPods } from "./static-pods/mirror-pods.ts";
import type { StaticPods } from "./static-pods/static-pods.ts";
import { VolumeReclaimer } from "./volumes/reclaim.ts";

/** Catches changes that the engine's events missed. */
const resyncMs = 300_000;
/** How long the rules of an earlier process stay while no voter sends the current Services. */
const fleetTimeoutMs = 15_000;
/** An engine that was to stop and still answers after this time runs on, and so do its pods. */
const engineStopMsMax = 30_000;
/** What an engine may need in addition to a pod's grace period. */
const engineSlackMs = 10_000;
/** On pods of StatefulSets: the name that no other pod may have at the same time. */
const exclusiveNameLabel = "statefulset.kubernetes.io/pod-name";

export interface BoardAgentOptions {
  readonly slice: SliceHolder;
  readonly facts: BoardFacts;
  readonly address: string | undefined;
  /** See `PodPlace`. */
  readonly apiAddress?: string | undefined;
  readonly version: string;
  readonly upkeep: UpkeepSettings;
  readonly annotations: Readonly<Record<string, string>>;
  readonly firstLabels: Readonly<Record<string, string>> | undefined;
  /** Until `setNameResolution` is called. */
  readonly nameResolution: NameResolution;
  readonly onSlice: ((objects: readonly SliceObject[]) => void) | undefined;
  readonly services: ServicePublisher;
  readonly policies: PolicyPublisher;
  readonly staticPods: Pick<StaticPods, "pods">;
  readonly mirrors: MirrorPods;
  /** The uids of pods that had files on the board when the agent started. */
  readonly uidsWithFiles: readonly string[];
}

type SharedContext = Omit<
  AgentContext,
  | "slice"
  | "board"
  | "services"
  | "leavesServices"
  | "isNameTaken"
  | "isVolumeUsed"
  | "mayBeReplaced"
  | "isEngineStopping"
  | "resizeRefusal"
  | "onPodGone"
  | "onPodSeen"
  | "onPodAddressed"
>;

export class BoardAgent {
  readonly #options: BoardAgentOptions;
  readonly #context: AgentContext;
  readonly #admission: PodAdmission;
  readonly #reclaimer: VolumeReclaimer;
  readonly #workers = new Map<string, PodWorker>();
  #nameResolution: NameResolution;
  #view: SliceView;
  #node: BoardNode | undefined;
  #podCidr: string | undefined;
  #annotations: Readonly<Record<string, string>>;
  #engine: string | undefined;
  #engineAnswers = true;
  #diskPressure: string | undefined;
  #pressures: ReadonlySet<Pressure> | undefined;
  #isConnected = false;
  #images: NodeImages | undefined;
  #adopted = false;
  /** Pods that the engine had when the agent connected to it, until each has a worker. */
  #found: ReadonlyMap<string, ObservedPod> = new Map();
  #uidsWithFiles: readonly string[];
  #ended = false;
  #cancelResync = () => {};
  #cancelFleetTimeout = () => {};
  /** A voter has confirmed the slice since the agent started, or none was heard for a while. */
  #isSliceConfirmed = false;
  /** The board is connected to a voter that has confirmed the slice. */
  #isInStep = false;
  #cancelConfirmation = () => {};
  /** Pods are ending because the engine is about to stop. */
  #endingBeforeEngine: Promise<void> | undefined;
  /** They have ended, and wait for the engine to be back. */
  #isEngineAwaited = false;
  #cancelReturn = () => {};

  constructor(options: BoardAgentOptions, shared: SharedContext) {
    this.#options = options;
    this.#nameResolution = options.nameResolution;
    this.#annotations = options.annotations;
    this.#uidsWithFiles = options.uidsWithFiles;
    this.#view = this.#readSlice(shared);
    this.#context = {
      ...shared,
      slice: () => this.#view,
      board: () => ({
        hostAddress: options.address,
        apiAddress: options.apiAddress,
        memoryBytes: options.facts.memoryBytes,
        bootId: options.facts.bootId,
        logFileBytesMax: options.upkeep.containerLog.fileBytesMax,
        allocatable: this.#node?.status.allocatable ?? {},
        ...this.#nameResolution,
      }),
      services: () => options.services.services,
      leavesServices: (uid) => options.services.leavesServices(uid),
      isNameTaken: (uid, namespace, name) => this.#isNameTaken(uid, namespace, name),
      isVolumeUsed: (volume, exceptPod) => this.isVolumeUsed(volume, exceptPod),
      mayBeReplaced: ({ metadata }) => !this.#isSliceConfirmed && metadata.labels?.[exclusiveNameLabel] !== undefined,
      isEngineStopping: () => this.#endingBeforeEngine !== undefined || this.#isEngineAwaited,
      resizeRefusal: (pod) => this.#resizeRefusal(pod),
      onPodGone: (uid) => this.#onPodGone(uid),
      onPodSeen: (uid, status) => options.services.podSeen(uid, status),
      onPodAddressed: () => options.policies.podsChanged(),
    };
    this.#admission = new PodAdmission(shared, options.facts, () => this.#ensureWorkers());
    this.#reclaimer = new VolumeReclaimer(this.#context);
  }

  #readSlice({ log, node }: Pick<AgentContext, "log" | "node">): SliceView {
    const { slice, staticPods } = this.#options;
    const view = viewSlice(slice.objects, node, (key, error) =>
      log.error("the slice contains an invalid object, ignoring it", { object: key, error: error.message }),
    );
    return withStaticPods(view, staticPods.pods);
  }

  get slice(): SliceView {
    return this.#view;
  }

  /** The slice or the static pods were loaded or have changed. */
  sliceChanged(): void {
    if (this.#ended) return;
    this.#view = this.#readSlice(this.#context);
    this.#options.services.podsWanted(this.#view.pods);
    this.#options.policies.sliceChanged(this.#view);
    if (this.#options.slice.known) this.#options.onSlice?.([...this.#options.slice.objects.values()]);
    // If a person deletes the Node of a connected board, the board creates it again.
    const registered = this.#view.node(this.#context.node);
    if (this.#options.slice.known && registered === undefined) this.#node = undefined;
    this.#podCidr = registered?.spec.podCIDR;
    this.#reportNode();
    if (!this.#adopted) return;
    this.#ensureWorkers();
    for (const [uid, worker] of this.#workers) {
      if (worker.isGone && !this.#view.pods.has(uid)) this.#workers.delete(uid);
      else worker.sliceChanged();
    }
    this.#compareMirrors();
    this.#reclaimVolumes();
  }

  /** A voter has confirmed that the slice is current. */
  sliceConfirmed(): void {
    const isFirst = !this.#isInStep;
    this.#isInStep = true;
    if (isFirst) this.#reclaimVolumes();
    this.#startWaitingPods();
  }

  /** Pods that waited for a voter may start. */
  #startWaitingPods(): void {
    this.#cancelConfirmation();
    if (this.#isSliceConfirmed) return;
    this.#isSliceConfirmed = true;
    for (const worker of this.#workers.values()) if (worker.isWaitingForFleet) worker.wake();
  }

  /** The engine answers and has these containers of Bramble. Running ones are adopted as they are. */
  engineReady(engine: string, containers: readonly RuntimeContainer[]): void {
    if (this.#ended) return;
    if (!this.#adopted)
      this.#cancelConfirmation = this.#context.clock.after(fleetTimeoutMs, () => this.#startWaitingPods());
    this.#adopted = true;
    this.#engine = engine;
    this.#engineAnswers = true;
    this.#reportNode();
    this.#found = observePods(containers);
    for (const pod of this.#found.values()) this.#context.addresses.note(pod);
    this.#options.policies.engineWasRead();
    this.#ensureWorkers();
    this.#beginServices(containers.some(({ state }) => state === "running"));
    if (this.#isEngineAwaited) this.#startPodsAgain();
    this.#compareAll();
    this.#reclaimVolumes();
    this.#resyncLater();
  }

  /**
   * After a power loss nothing runs, and the Services on disk are the newest known. Otherwise the rules of an earlier
   * process may be newer.
   */
  #beginServices(isTakenOver: boolean): void {
    const { services } = this.#options;
    services.engineWasRead({ isFleetDue: isTakenOver });
    this.#cancelFleetTimeout();
    if (isTakenOver)
      this.#cancelFleetTimeout = this.#context.clock.after(fleetTimeoutMs, () => services.fleetIsCurrent());
  }

  engineDown(): void {
    this.#engineAnswers = false;
    this.#reportNode();
  }

  /** Why a disk is too full; undefined if none is. */
  setDiskPressure(reason: string | undefined): void {
    this.#diskPressure = reason ?? "";
    this.#reportNode();
  }

  /** What the board is short of, or was until a short time ago. */
  setPressures(pressures: ReadonlySet<Pressure>): void {
    this.#pressures = pressures;
    this.#reportNode();
    // Without a voter, nobody replaces evicted pods.
    if (pressures.size === 0 && !this.#isConnected) for (const worker of this.#workers.values()) worker.undoEviction();
  }

  setImages(images: NodeImages): void {
    this.#images = images;
    this.#reportNode();
  }

  setAnnotations(annotations: Readonly<Record<string, string>>): void {
    this.#annotations = { ...this.#annotations, ...annotations };
    this.#reportNode();
  }

  /** Whether the Node has this condition, as it was last reported. */
  isPressed(pressure: Pressure): boolean {
    return isConditionTrue(this.#recordedConditions(), pressure);
  }

  /** Whether a pod uses the PersistentVolume that has not ended yet, also one that is no longer in the slice. */
  isVolumeUsed(name: string, exceptPod?: string): boolean {
    return this.#reclaimer.isUsed(name, (uid) => {
      const pod = this.#view.pods.get(uid);
      return uid !== exceptPod && (pod === undefined || !isPodFinished(pod));
    });
  }

  /** Whether the pod has succeeded or failed, and is still in the slice. */
  hasEnded(uid: string): boolean {
    const pod = this.#view.pods.get(uid);
    return pod !== undefined && isPodFinished(pod);
  }

  /** Images of all pods in the slice that have not ended; undefined while the slice is unknown. */
  get neededImages(): readonly string[] | undefined {
    if (!this.#options.slice.known) return undefined;
    return Array.from(this.#view.pods.values())
      .filter((pod) => !isPodFinished(pod))
      .flatMap(imagesOf);
  }

  /** Whether the board is connected to a voter. */
  setConnected(isConnected: boolean): void {
    this.#isConnected = isConnected;
    if (isConnected) this.voterIsBack();
    else this.#isInStep = false;
  }

  /** Retries the tokens that pods still need. */
  voterIsBack(): void {
    const { tokens } = this.#context;
    tokens.voterIsBack();
    for (const [uid, worker] of this.#workers) if (tokens.isRenewalDue(uid)) worker.wake();
  }

  /** Also updates `/etc/resolv.conf` in running pods. */
  setNameResolution(next: NameResolution): void {
    if (sameJson(next, this.#nameResolution)) return;
    this.#nameResolution = next;
    for (const worker of this.#workers.values()) worker.namesChanged();
  }

  /** Ends a pod for good, because it uses more than it may or than the board can spare. */
  evict(podUid: string, eviction: Eviction): void {
    this.#workers.get(podUid)?.evict(eviction);
  }

  containerChanged(podUid: string, change: ContainerChange): void {
    this.#workers.get(podUid)?.containerChanged(change);
  }

  /** The longest grace period among the board's pods. */
  get graceMsMax(): number {
    const seconds = Array.from(this.#view.pods.values(), ({ spec }) => spec.terminationGracePeriodSeconds);
    return Math.max(0, ...seconds) * 1_000;
  }

  /** Ends all pods as if they were deleted, but keeps their containers: they start again with the board. */
  async shutDown(): Promise<void> {
    this.#ended = true;
    await Promise.allSettled(Array.from(this.#workers.values(), (worker) => worker.shutDown()));
  }

  /**
   * Ends all pods as if they were deleted, because the engine is about to stop: alone, it would neither run hooks nor keep
   * the order of containers. Resolves after the longest grace period at the latest. The pods start again once the engine is
   * back, or if it does not stop.
   */
  async endBeforeEngine(): Promise<void> {
    if (this.#ended) return;
    // Whoever asks again must wait, too.
    this.#endingBeforeEngine ??= this.#endWorkersBeforeEngine();
    await this.#endingBeforeEngine;
  }

  async #endWorkersBeforeEngine(): Promise<void> {
    const { clock } = this.#context;
    this.#cancelReturn();
    const ends = Promise.allSettled(Array.from(this.#workers.values(), (worker) => worker.endBeforeEngine()));
    await settledWithin(this.graceMsMax + engineSlackMs, ends, clock);
    this.#endingBeforeEngine = undefined;
    this.#isEngineAwaited = true;
    this.#cancelReturn = clock.after(engineStopMsMax, () => this.#startPodsAgain());
  }

  #startPodsAgain(): void {
    this.#cancelReturn();
    this.#isEngineAwaited = false;
    this.#compareAll();
  }

  /** Leaves all pods running. Resolves when no step is in progress any more. */
  async end(): Promise<void> {
    this.#ended = true;
    this.#cancelResync();
    this.#cancelFleetTimeout();
    this.#cancelConfirmation();
    this.#cancelReturn();
    this.#admission.end();
    await Promise.all(Array.from(this.#workers.values(), (worker) => worker.end()));
    await this.#reclaimer.settled();
  }

  /** Pods that do not fit on the board get no worker. */
  #ensureWorkers(): void {
    const isOnBoard = (uid: string) =>
      this.#workers.has(uid) || this.#found.has(uid) || this.#uidsWithFiles.includes(uid);
    this.#admission.consider(this.#view.pods, this.#ownNode(), isOnBoard);
    // Without a slice it is unknown which pods may be removed.
    if (this.#options.slice.known) {
      for (const pod of this.#found.values()) this.#ensureWorker(pod.uid, pod);
      this.#found = new Map();
      // A power failure may have left the files of a pod whose containers are gone and which is no longer in the slice.
      for (const uid of this.#uidsWithFiles) this.#ensureWorker(uid);
      this.#uidsWithFiles = [];
    }
    for (const uid of this.#view.pods.keys()) if (this.#admission.isTaken(uid)) this.#ensureWorker(uid);
  }

  #ensureWorker(uid: string, observed?: ObservedPod): void {
    if (this.#workers.has(uid)) return;
    const worker = new PodWorker(uid, this.#context, observed);
    this.#workers.set(uid, worker);
    worker.sliceChanged();
  }

  #compareAll(): void {
    for (const worker of this.#workers.values()) worker.compare();
  }

  #resyncLater(): void {
    this.#cancelResync();
    this.#cancelResync = this.#context.clock.after(resyncMs, () => {
      this.#compareAll();
      this.#compareMirrors();
      this.#reclaimVolumes();
      this.#resyncLater();
    });
  }

  #isNameTaken(uid: string, namespace: string, name: string): boolean {
    for (const worker of this.#workers.values()) {
      if (worker.uid === uid || worker.isGone || !worker.isEnding) continue;
      if (worker.namespace === namespace && worker.name === name) return true;
    }
    return false;
  }

  #resizeRefusal(pod: Pod): Refusal | undefined {
    const node = this.#ownNode();
    const others = Array.from(this.#view.pods.values()).filter(
      (other) => other !== pod && !isPodFinished(other) && this.#admission.isTaken(other.metadata.uid ?? ""),
    );
    return node && planResize(node, others, pod);
  }

  #compareMirrors(): void {
    this.#options.mirrors.compare(this.#view.mirrorPods, (uid) => this.#workers.get(uid)?.isGone === false);
  }

  #onPodGone(uid: string): void {
    this.#options.services.podGone(uid);
    this.#options.policies.podGone(uid);
    if (!this.#view.pods.has(uid)) this.#workers.delete(uid);
    this.#reclaimer.podGone(uid);
    for (const worker of this.#workers.values())
      if (worker.isWaitingForName || worker.isWaitingForResources) worker.wake();
    this.#compareMirrors();
    this.#reclaimVolumes();
  }

  #reclaimVolumes(): void {
    if (!this.#options.slice.known || !this.#adopted) return;
    for (const [uid, pod] of this.#view.pods) {
      if (this.#workers.get(uid)?.isGone !== true) this.#reclaimer.note(pod, this.#view);
    }
    // A pod that was not in the slice since this process started may use any volume.
    const isClear = [...this.#workers.values()].every(({ isGone, wasNeverInSlice }) => isGone || !wasNeverInSlice);
    if (isClear) this.#reclaimer.check(this.#view, this.#isInStep);
  }

  #recordedConditions(): readonly NodeCondition[] {
    return this.#node?.status.conditions ?? this.#view.node(this.#context.node)?.status.conditions ?? [];
  }

  /** The Node as it is registered, with the board's own resources. */
  #ownNode(): Node | undefined {
    const registered = this.#view.node(this.#context.node);
    if (registered === undefined || this.#node === undefined) return undefined;
    const { capacity, allocatable } = this.#node.status;
    const { status } = registered;
    return {
      ...registered,
      status: {
        ...status,
        capacity: { ...status.capacity, ...capacity },
        allocatable: { ...status.allocatable, ...allocatable },
      },
    };
  }

  #reportNode(): void {
    const { facts, address, version, firstLabels } = this.#options;
    const { node, clock, report } = this.#context;
    const state = {
      node,
      facts,
      address,
      podCidr: this.#podCidr,
      version,
      annotations: this.#annotations,
      engine: this.#engine,
      engineAnswers: this.#engineAnswers,
      diskPressure: this.#diskPressure,
      pressures: this.#pressures,
      upkeep: this.#options.upkeep,
      images: this.#images ?? this.#view.node(node)?.status.images,
    };
    const next = boardNode(state, this.#recordedConditions(), clock.nowMs());
    if (this.#engine === undefined || sameJson(next, this.#node)) return;
    this.#node = next;
    report({ type: "node", node: { ...next }, ...(firstLabels !== undefined && { firstLabels }) });
  }
}

function imagesOf(pod: Pod): readonly string[] {
  const ofContainers = containersOf(pod).map(({ image }) => image ?? "");
  return [...ofContainers, ...(pod.spec.volumes ?? []).flatMap(({ image }) => image?.reference ?? [])];
}
