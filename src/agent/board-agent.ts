/** Runs a worker for each pod in the board's slice or in its engine. */

import type { Node } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished, isPodReady } from "#api/kinds/pod-state.ts";
import type { PodStatus } from "#api/kinds/pod-status.ts";
import type { Latest } from "#lib/feed.ts";
import { planResize, type Refusal } from "./admission/plan.ts";
import { PodAdmission } from "./admission/pod-admission.ts";
import type { AgentContext } from "./agent-context.ts";
import type { BoardContext } from "./board-context.ts";
import { EngineStop } from "./engine/engine-stop.ts";
import type { AgentExtension, ExtensionHost, OpenExtension } from "./extension.ts";
import { type ObservedPod, observePods } from "./pod/observed-pod.ts";
import type { NameResolution } from "./pod/pod-files.ts";
import { firstHookResult } from "./pod/pod-hooks.ts";
import { PodWorker } from "./pod/pod-worker.ts";
import { mayShareData } from "./pod/shared-data.ts";
import type { PolicyPublisher } from "./policies/policy-publisher.ts";
import type { RuntimeContainer } from "./ports/runtime.ts";
import type { ServicePublisher } from "./services/service-publisher.ts";
import type { SliceView } from "./slice/slice-view.ts";
import { type MirrorPods, withStaticPods } from "./static-pods/mirror-pods.ts";
import type { StaticPods } from "./static-pods/static-pods.ts";
import { VoterWait } from "./voter-wait.ts";

/** The interval of a full resync, which finds changes that the engine's events missed. */
const resyncMs = 300_000;
/** How long the Service rules of an earlier process are kept if no voter sends the current Services. */
const fleetTimeoutMs = 15_000;

export interface BoardAgentOptions {
  readonly board: BoardContext;
  readonly extensions: readonly OpenExtension[];
  /** The address at which pods reach the API server. */
  readonly apiAddress: string | undefined;
  readonly nameResolution: Pick<Latest<NameResolution>, "value">;
  readonly services: ServicePublisher;
  readonly policies: PolicyPublisher;
  readonly staticPods: Pick<StaticPods, "pods">;
  readonly mirrors: MirrorPods;
  /** The uids of pods that had files on the board when the agent started. */
  readonly uidsWithFiles: readonly string[];
  readonly whenLinkOpens: Promise<void>;
}

type SharedContext = Omit<
  AgentContext,
  | "slice"
  | "board"
  | "services"
  | "leavesServices"
  | "findAwaitedPod"
  | "hooks"
  | "mayBeReplaced"
  | "isEngineStopping"
  | "resizeRefusal"
  | "onPodGone"
  | "onPodSeen"
  | "onPodAddressed"
>;

export class BoardAgent {
  readonly context: AgentContext;
  readonly #options: BoardAgentOptions;
  readonly #admission: PodAdmission;
  readonly #workers = new Map<string, PodWorker>();
  readonly #readyUids = new Set<string>();
  readonly #engineStop: EngineStop;
  readonly #extensions: AgentExtension[] = [];
  readonly #voterWait: VoterWait;
  readonly #adoption = Promise.withResolvers<void>();
  #view: SliceView;
  #adopted = false;
  /** Pods that the engine had when the agent connected to it, until each has a worker. */
  #found: ReadonlyMap<string, ObservedPod> = new Map();
  #uidsWithFiles: readonly string[];
  #ended = false;
  #cancelResync = () => {};
  #cancelFleetTimeout = () => {};

  constructor(options: BoardAgentOptions, shared: SharedContext) {
    this.#options = options;
    this.#uidsWithFiles = options.uidsWithFiles;
    this.#engineStop = new EngineStop({
      ...shared,
      graceMsMax: () => this.graceMsMax,
      endPods: () => Promise.allSettled(Array.from(this.#workers.values(), (worker) => worker.stopPodBeforeEngine())),
      startPods: () => this.#compareAllPods(),
    });
    this.context = {
      ...shared,
      slice: () => this.#view,
      board: () => ({
        hostAddress: options.board.address,
        apiAddress: options.apiAddress,
        memoryBytes: options.board.facts.memoryBytes,
        bootId: options.board.facts.bootId,
        logFileBytesMax: options.board.upkeep.containerLog.fileBytesMax,
        allocatable: options.board.reporter.node.reported?.status.allocatable ?? {},
        ...options.nameResolution.value,
      }),
      services: () => options.services.services,
      leavesServices: (uid) => options.services.leavesServices(uid),
      findAwaitedPod: (uid) => this.#findAwaitedWorker(uid)?.name,
      hooks: this.#extensions,
      mayBeReplaced: (pod) => !this.#mayStart(pod),
      isEngineStopping: () => this.#engineStop.isUnderWay,
      resizeRefusal: (pod) => this.#findResizeRefusal(pod),
      onPodGone: (uid) => this.#onPodGone(uid),
      onPodSeen: (uid, status) => this.#onPodSeen(uid, status),
      onPodAddressed: () => options.policies.podsChanged(),
    };
    this.#admission = new PodAdmission(shared, options.board.facts, () => this.#ensureWorkers());
    this.#voterWait = new VoterWait(this.context, () => {
      for (const worker of this.#workers.values()) if (worker.isWaitingForFleet) worker.wake();
    });
    this.#view = this.#readSlice();
    const knownPods = () => Array.from(this.#workers.values()).flatMap((worker) => worker.knownPod ?? []);
    shared.claims?.attach({ ...this.context, knownPods });
    const host: ExtensionHost = {
      board: options.board,
      context: this.context,
      wake: (uid) => this.#workers.get(uid)?.wake(),
      isOnBoard: (uid) => this.#isOnBoard(uid),
      readSliceAgain: () => this.sliceChanged(),
      haltPod: async (uid) => this.#workers.get(uid)?.halt(),
      setBoardEndpoints: (endpoints) => options.services.setBoardEndpoints(endpoints),
      setNeighbourPods(pods) {
        options.services.setNeighbourPods(pods);
        options.policies.setNeighbourPods(pods);
      },
    };
    this.#extensions.push(...options.extensions.map((open) => open(host)));
    if (shared.claims !== undefined) this.#extensions.push(shared.claims.hooks);
  }

  get extensions(): readonly AgentExtension[] {
    return this.#extensions;
  }

  /** Keyed by pod uid. */
  get workers(): ReadonlyMap<string, PodWorker> {
    return this.#workers;
  }

  get readyUids(): ReadonlySet<string> {
    return this.#readyUids;
  }

  #readSlice(): SliceView {
    const { board, staticPods } = this.#options;
    const view = withStaticPods(board.desired.slice.value.view, staticPods.pods);
    return this.#extensions.reduce((adjusted, extension) => extension.adjustSlice?.(adjusted) ?? adjusted, view);
  }

  get #isSliceKnown(): boolean {
    return this.#options.board.desired.slice.value.isKnown;
  }

  get slice(): SliceView {
    return this.#view;
  }

  /** Call it when the slice or the static pods load or change, or when an extension adjusts them differently. */
  sliceChanged(): void {
    if (this.#ended) return;
    this.#view = this.#readSlice();
    this.#options.services.podsWanted(this.#view.pods);
    this.#options.policies.sliceChanged(this.#view);
    for (const extension of this.#extensions) extension.sliceChanged?.(this.#view);
    if (!this.#adopted) return;
    this.#ensureWorkers();
    for (const [uid, worker] of this.#workers) {
      if (worker.isGone && !this.#view.pods.has(uid)) this.#workers.delete(uid);
      else worker.sliceChanged();
    }
    this.#compareMirrors();
    this.#updateClaims();
  }

  /** Called when a voter has confirmed that the slice is current. */
  sliceConfirmed(): void {
    this.#updateClaims();
    this.#voterWait.sliceConfirmed();
  }

  /** Called with Bramble's containers when the engine is connected. Adopts the running ones without a restart. */
  engineReady(containers: readonly RuntimeContainer[]): void {
    if (this.#ended) return;
    if (!this.#adopted) void this.#options.whenLinkOpens.then(() => this.#ended || this.#voterWait.startTimeouts());
    this.#adopted = true;
    this.#found = observePods(containers);
    for (const pod of this.#found.values()) this.context.addresses.recordPodAddress(pod);
    this.#options.policies.engineWasRead();
    this.#ensureWorkers();
    this.context.claims?.engineReady(containers);
    for (const extension of this.#extensions) extension.engineReady?.(containers);
    this.#startPublishingServices(containers.some(({ state }) => state === "running"));
    this.#engineStop.engineIsBack();
    this.#compareAllPods();
    this.#updateClaims();
    this.#resyncLater();
    this.#adoption.resolve();
  }

  async whenPodsStarted(): Promise<void> {
    await this.#adoption.promise;
    if (this.#view.pods.values().some((pod) => !isPodFinished(pod) && !this.#mayStart(pod))) return;
    await Promise.all(Array.from(this.#workers.values(), (worker) => worker.whenIdle()));
  }

  /**
   * Starts publishing Services. After a power loss, the Services on disk are the newest known. If containers still run
   * (`isTakenOver`), the rules of an earlier process may be newer, so this waits for a voter.
   */
  #startPublishingServices(isTakenOver: boolean): void {
    const { services } = this.#options;
    services.engineWasRead({ isFleetDue: isTakenOver });
    this.#cancelFleetTimeout();
    if (isTakenOver)
      this.#cancelFleetTimeout = this.context.clock.after(fleetTimeoutMs, () => services.fleetIsCurrent());
  }

  /** The longest grace period among the board's pods. */
  get graceMsMax(): number {
    const seconds = Array.from(this.#view.pods.values(), ({ spec }) => spec.terminationGracePeriodSeconds);
    return Math.max(0, ...seconds) * 1_000;
  }

  /** Ends all pods as if they were deleted, but keeps their containers: they start again with the board. */
  async shutDown(): Promise<void> {
    this.#ended = true;
    await Promise.allSettled(this.#extensions.map((extension) => extension.beforeShutDown?.()));
    await this.context.claims?.releasePods();
    await Promise.allSettled(Array.from(this.#workers.values(), (worker) => worker.shutDown()));
  }

  /** Terminates all pods gracefully before the container engine stops. */
  async stopPodsBeforeEngine(): Promise<void> {
    if (!this.#ended) await this.#engineStop.endPods();
  }

  /** Leaves all pods running. Resolves when no step is in progress any more. */
  async end(): Promise<void> {
    this.#ended = true;
    this.#cancelResync();
    this.#cancelFleetTimeout();
    this.#voterWait.cancel();
    this.#engineStop.cancel();
    this.#admission.end();
    await Promise.all([
      ...this.#extensions.map((extension) => extension.stop?.()),
      this.context.claims?.releasePods(),
      ...Array.from(this.#workers.values(), (worker) => worker.end()),
    ]);
    await this.context.claims?.whenIdle();
  }

  /** Creates the missing pod workers, except for pods that do not fit on the board. */
  #ensureWorkers(): void {
    const isOnBoard = (uid: string) =>
      this.#workers.has(uid) || this.#found.has(uid) || this.#uidsWithFiles.includes(uid);
    const isAdded = (uid: string) => this.#extensions.some((extension) => extension.hasAdded?.(uid));
    const ofFleet = new Map(Array.from(this.#view.pods).filter(([uid]) => !isAdded(uid)));
    this.#admission.admitNewPods(ofFleet, this.#ownNode(), isOnBoard);
    // Workers remove unwanted pods, so pods found on the board get a worker only once the desired pods are known.
    if (this.#isSliceKnown) {
      for (const pod of this.#found.values()) this.#ensureWorker(pod.uid, pod);
      this.#found = new Map();
      // A power failure may have left the files of a pod whose containers are gone and which is no longer in the slice.
      for (const uid of this.#uidsWithFiles) this.#ensureWorker(uid);
      this.#uidsWithFiles = [];
    }
    for (const uid of this.#view.pods.keys())
      if (!ofFleet.has(uid) || this.#admission.isAdmitted(uid)) this.#ensureWorker(uid);
  }

  #ensureWorker(uid: string, observed?: ObservedPod): void {
    if (this.#workers.has(uid)) return;
    const context = firstHookResult(this.#extensions, (extension) => extension.contextFor?.(uid));
    const worker = new PodWorker(uid, context ?? this.context, observed);
    this.#workers.set(uid, worker);
    worker.sliceChanged();
  }

  #compareAllPods(): void {
    for (const worker of this.#workers.values()) worker.resync();
  }

  #resyncLater(): void {
    this.#cancelResync();
    this.#cancelResync = this.context.clock.after(resyncMs, () => {
      for (const worker of this.#workers.values()) worker.verify();
      this.#compareMirrors();
      this.#updateClaims();
      this.#resyncLater();
    });
  }

  #isOnBoard(uid: string): boolean {
    return this.#workers.get(uid)?.isGone === false;
  }

  #mayStart(pod: Pod): boolean {
    return (
      firstHookResult(this.#extensions, (extension) => extension.mayStart?.(pod)) ?? !this.#voterWait.mustWait(pod)
    );
  }

  #findAwaitedWorker(uid: string): PodWorker | undefined {
    const own = this.#workers.get(uid);
    return this.#workers.values().find((other) => {
      if (own === undefined || other === own || other.isGone || other.namespace !== own.namespace) return false;
      if (other.isEnding && other.name === own.name) return true;
      // No controller can wait for the end of a pod that the fleet has forgotten.
      if (other.runsOutsideSlice && own.pod !== undefined && mayShareData(own.pod, other.knownPod)) return true;
      return this.#extensions.some((extension) => extension.mustWait?.(own, other));
    });
  }

  #onPodSeen(uid: string, status: PodStatus | undefined): void {
    if (status !== undefined && isPodReady({ status })) this.#readyUids.add(uid);
    else this.#readyUids.delete(uid);
    this.#options.services.podSeen(uid, status);
    const pod = this.#view.pods.get(uid);
    if (pod === undefined) return;
    this.context.claims?.podSeen(pod, this.#readyUids.has(uid));
    for (const extension of this.#extensions) extension.podSeen?.(pod, status);
  }

  #findResizeRefusal(pod: Pod): Refusal | undefined {
    const node = this.#ownNode();
    const others = Array.from(this.#view.pods.values()).filter(
      (other) => other !== pod && !isPodFinished(other) && this.#admission.isAdmitted(other.metadata.uid ?? ""),
    );
    return node && planResize(node, others, pod);
  }

  #compareMirrors(): void {
    this.#options.mirrors.syncMirrors(this.#view.mirrorPods, (uid) => this.#isOnBoard(uid));
  }

  #onPodGone(uid: string): void {
    this.#readyUids.delete(uid);
    this.#options.services.podGone(uid);
    this.#options.policies.podGone(uid);
    if (!this.#view.pods.has(uid)) this.#workers.delete(uid);
    this.context.claims?.podGone(uid);
    for (const extension of this.#extensions) extension.podGone?.(uid);
    for (const worker of this.#workers.values())
      if (worker.isWaitingForName || worker.isWaitingForResources) worker.wake();
    this.#compareMirrors();
    this.#updateClaims();
  }

  #updateClaims(): void {
    if (!this.#isSliceKnown || !this.#adopted) return;
    const present = Array.from(this.#view.pods).flatMap(([uid, pod]) => (this.#workers.get(uid)?.isGone ? [] : pod));
    // A pod that was not in the slice since this process started may use any volume.
    const areAllKnown = this.#workers.values().every(({ isGone, wasNeverInSlice }) => isGone || !wasNeverInSlice);
    this.context.claims?.podsChanged(present, areAllKnown);
  }

  /** Returns the registered Node, updated with the capacity that the board has measured itself. */
  #ownNode(): Node | undefined {
    const registered = this.#view.node(this.context.node);
    const { reported } = this.#options.board.reporter.node;
    if (registered === undefined || reported === undefined) return undefined;
    const { capacity, allocatable } = reported.status;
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
}
