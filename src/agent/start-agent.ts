/** Creates a board's agent from its parts and starts it. */
import { join } from "node:path";
import type { BoardPolicyChange } from "../api/rules/network-policy/board-policies.ts";
import { defaultUpkeep, type UpkeepSettings } from "../api/rules/node-pressure/upkeep-settings.ts";
import type { BoardServiceChange } from "../api/services/board-service.ts";
import { boardLabel } from "../api/volume-names.ts";
import type { Clock } from "../lib/clock.ts";
import { messageOf } from "../lib/errors.ts";
import type { Logger } from "../lib/logger.ts";
import type { Random } from "../lib/random.ts";
import { Semaphore } from "../lib/semaphore.ts";
import type { AgentLink, SliceObject } from "../protocol/board-link.ts";
import type { HomeStreamCarrier } from "../protocol/board-streams/stream-carriers.ts";
import type { FleetChange } from "../protocol/fleet-part.ts";
import { BoardAgent } from "./board-agent.ts";
import { ImageHistory } from "./disk/image-history.ts";
import { keepDiskLimits } from "./disk/keep-disk-limits.ts";
import { type DiskSpaceOptions, makeSpace, watchDiskSpace } from "./disk/watch-disk-space.ts";
import { watchEngine } from "./engine-watch.ts";
import { EventRecorder, type EventSubject, type EventType } from "./events/event-recorder.ts";
import { AgentSession } from "./link/agent-session.ts";
import { FleetHolder } from "./link/fleet-holder.ts";
import { FleetSession } from "./link/fleet-session.ts";
import { SliceHolder } from "./link/slice-holder.ts";
import { ImageList } from "./node/image-list.ts";
import { AddressBook } from "./pod/address-book.ts";
import type { Eviction } from "./pod/eviction.ts";
import { settledWithin } from "./pod/leave-services.ts";
import type { NameResolution } from "./pod/pod-files.ts";
import { podsWithFiles } from "./pod/pods-with-files.ts";
import { PolicyPublisher } from "./policies/policy-publisher.ts";
import type {
  Archiver,
  BoardCapacity,
  BoardFacts,
  BoardMeter,
  CloneRepository,
  DiskSpace,
  DiskUse,
  ManifestSource,
  Mounts,
  PodDialler,
  PodNetwork,
  Runtime,
  SliceStore,
} from "./ports.ts";
import { relievePressure } from "./pressure/relieve-pressure.ts";
import { ServicePublisher } from "./services/service-publisher.ts";
import { MirrorPods } from "./static-pods/mirror-pods.ts";
import { StaticPods } from "./static-pods/static-pods.ts";
import { serveStreams } from "./streams/serve-streams.ts";
import { StreamAcceptor } from "./streams/stream-acceptor.ts";
import { PodTokens } from "./tokens/pod-tokens.ts";
import { TokenRequester } from "./tokens/token-requester.ts";
import { UsageMeter } from "./usage/usage-meter.ts";
import { VolumeCopies } from "./volumes/volume-copies.ts";

/** Measured: starting more containers at the same time does not make one engine faster. */
const startsAtOnce = 8;
/**
 * An engine that has crashed or hangs does not answer before it is started again, which waits until its pods have ended:
 * systemd keeps its socket open meanwhile.
 */
const engineAnswerMsMax = 5_000;

export interface AgentOptions {
  /** The name of the board and of its Node. */
  readonly node: string;
  /** `/var/lib/bramble` */
  readonly dataDir: string;
  /** Bramble's version in a kubelet's format: `v1.32.0+bramble.0.1.0`. */
  readonly version: string;
  readonly runtime: Runtime;
  readonly network: PodNetwork;
  readonly mounts: Mounts;
  /** Without it, the board does not run pods with `gitRepo` volumes. */
  readonly cloneRepository?: CloneRepository;
  /** Without it, neither the board's volumes nor the files of images can be copied. */
  readonly archiver?: Archiver;
  readonly link: AgentLink;
  /** The link for logs, commands and forwarded ports. Without it the board offers none of them. */
  readonly streams?: {
    readonly carrier: HomeStreamCarrier;
    readonly dialler: PodDialler;
    readonly meter: BoardMeter;
    /** The board's metrics in Prometheus' format. */
    readonly metrics?: () => Promise<string>;
  };
  readonly sliceStore: SliceStore;
  readonly boardFacts: BoardFacts;
  /** Manifests of static pods; none by default. */
  readonly manifests?: readonly ManifestSource[];
  /** Free space of the file system with `dataDir`. Without it, only that of the images is checked. */
  readonly dataSpace?: () => Promise<DiskSpace>;
  /** Memory and processes that are left. Without it, no pods are evicted for their sake. */
  readonly boardCapacity?: () => Promise<BoardCapacity>;
  /** What the files below a directory take, without other file systems. */
  readonly directoryUse?: (directory: string) => Promise<DiskUse>;
  /** `defaultUpkeep` unless given. */
  readonly upkeep?: UpkeepSettings;
  /** The board's address on the fleet's network. By default the first of `boardFacts`. */
  readonly address?: string;
  /** At which pods find the API; that of `defaultServiceRange` unless given. */
  readonly apiAddress?: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  /** Annotations of the Node: the WireGuard key and endpoint. */
  readonly annotations: Readonly<Record<string, string>>;
  /** The board has a metered connection: changes that do not concern its pods are sent to it later. */
  readonly isMetered?: boolean;
  /** Labels for a new Node. Later, people can change them. */
  readonly firstLabels?: Readonly<Record<string, string>>;
  /** How pods resolve names until `setNameResolution` is called. Without it they cannot. */
  readonly nameResolution?: NameResolution;
  /**
   * Called with a voter's time, in milliseconds since 1970, for each session with a voter that has a reliable clock.
   */
  readonly onTime?: (timeMs: number) => void;
  /** Called with all objects of the slice when it was loaded and after each change. */
  readonly onSlice?: (objects: readonly SliceObject[]) => void;
  /**
   * Called with changes of the Services as this board sees them. The first change contains all Services. It comes once
   * the engine has shown which of the board's pods run.
   */
  readonly onServices?: (change: BoardServiceChange) => void;
  /** Called with changes of the fleet part; the first one holds what is on the disk. */
  readonly onFleetPart?: (change: FleetChange) => void;
  /**
   * Called with changes of the NetworkPolicies for this board's pods. Those for a new pod come before `network` has to
   * connect it.
   */
  readonly onPolicies?: (change: BoardPolicyChange) => void;
}

export interface Agent {
  /** Resolves after the signal, when no step is in progress any more. Pods keep running. */
  readonly stopped: Promise<void>;
  /** Nodes that this board cannot reach. Services do not use their endpoints while there are others. */
  setUnreachable(nodes: ReadonlySet<string>): void;
  /** Adds annotations to those of the board's Node. */
  setAnnotations(annotations: Readonly<Record<string, string>>): void;
  /** Changes how pods resolve names, including running ones. */
  setNameResolution(resolution: NameResolution): void;
  /**
   * Ends the pods because the board shuts down: hooks run, and sidecars end last. Resolves when no container runs. The pods
   * start again with the board. `onBegin` gets the longest grace period.
   */
  shutDownPods(onBegin: (graceMsMax: number) => Promise<void>): Promise<void>;
  /**
   * Ends the pods because the engine is about to stop, unless its containers run on meanwhile or it does not answer. They
   * start again when it is back. Resolves when it may stop.
   */
  endPodsBeforeEngine(): Promise<void>;
  recordEvent(subject: EventSubject, type: EventType, reason: string, message: string): void;
}

/**
 * Resolves once the slice on disk is loaded. From then on its pods are kept running as soon as the engine answers, with
 * or without a voter. Ends when `signal` aborts. Rejects if the slice cannot be read.
 */
export async function startAgent(options: AgentOptions, signal: AbortSignal): Promise<Agent> {
  const { node, dataDir, runtime, network, mounts, clock, random, log, boardFacts } = options;
  const podsDirectory = join(dataDir, "pods");
  const { upkeep = defaultUpkeep, directoryUse = async () => ({ bytes: 0, inodes: 0 }) } = options;
  const slice = new SliceHolder(options.sliceStore);
  await slice.load();
  const fleet = new FleetHolder(options.sliceStore, options.isMetered === true);
  const services = new ServicePublisher(node, options.onServices ?? (() => {}));
  const addresses = new AddressBook();
  const policies = new PolicyPublisher({
    node,
    addressOf: (uid) => addresses.addressOf(uid),
    publish: options.onPolicies ?? (() => {}),
  });
  const fleetChanged = (change: FleetChange) => {
    options.onFleetPart?.(change);
    services.fleetChanged(change);
    policies.fleetChanged(change);
  };
  fleetChanged(await fleet.load());
  const fleetSession = new FleetSession({
    link: options.link,
    holder: fleet,
    clock,
    random,
    log,
    onChange: fleetChanged,
    onInStep() {
      services.fleetIsCurrent();
      policies.fleetIsCurrent();
    },
  });
  const session = new AgentSession({
    link: options.link,
    slice,
    version: options.version,
    clock,
    random,
    log,
    onSlice: () => agent.sliceChanged(),
    onInStep: () => agent.sliceConfirmed(),
    fleetHeld: () => fleetSession.stateForHello(),
    ...(options.onTime !== undefined && { onTime: options.onTime }),
  });
  const mirrors = new MirrorPods({ clock, report: (item) => session.report(item), staticPods: () => staticPods.pods });
  const report = mirrors.report.bind(mirrors);
  const events = new EventRecorder(node, clock, report);
  // As clients expect of a Node's events, the name stands for the uid.
  const ownNode = { kind: "Node", name: node, uid: node };
  const staticPods = new StaticPods({
    ...{ node, dataDir, clock, log, sources: options.manifests ?? [] },
    onProblem: (message) => events.recordOf(ownNode, "Warning", "InvalidStaticPod", message),
    onChange: () => agent.sliceChanged(),
  });
  await staticPods.load(signal);
  const imageHistory = new ImageHistory({ runtime, dataDir, clock, log });
  await imageHistory.load();
  const agent = new BoardAgent(
    {
      slice,
      facts: boardFacts,
      address: options.address ?? boardFacts.addresses[0],
      apiAddress: options.apiAddress,
      version: options.version,
      upkeep,
      annotations: options.annotations,
      firstLabels: options.firstLabels,
      nameResolution: options.nameResolution ?? { clusterDns: undefined, boardResolvConf: "" },
      onSlice: options.onSlice,
      services,
      policies,
      staticPods,
      mirrors,
      uidsWithFiles: await podsWithFiles(podsDirectory),
    },
    {
      node,
      podsDirectory,
      volumesDirectory: join(dataDir, "volumes"),
      seccompDirectory: join(dataDir, "seccomp"),
      arch: boardFacts.arch,
      runtime,
      network,
      mounts,
      cloneRepository: options.cloneRepository,
      archiver: options.archiver,
      clock,
      random,
      log,
      events,
      addresses,
      imageHistory,
      starts: new Semaphore(startsAtOnce),
      makeSpace: async () => void (await makeSpace(disk, signal, { isUrgent: true })),
      tokens: new PodTokens({ questions: new TokenRequester(options.link, clock, random), clock, log }),
      report,
    },
  );
  const images = new ImageList({
    runtime: imageHistory,
    clock,
    log,
    neededImages: () => agent.neededImages,
    onImages: (list) => agent.setImages(list),
  });
  const closeStreams = openStreams(options, agent);
  agent.sliceChanged();
  options.link.onConnection((isConnected) => agent.setConnected(isConnected));
  const watching = watchEngine(
    {
      runtime,
      arch: boardFacts.arch,
      clock,
      random,
      log,
      onReady(engine, containers) {
        agent.engineReady(engine, containers);
        images.changed();
      },
      onChange(podUid, change) {
        agent.containerChanged(podUid, change);
        images.containerChanged();
      },
      onDown: () => agent.engineDown(),
      onUnsupported(problem) {
        log.warn("the container engine is not supported", { problem });
        events.recordOf(ownNode, "Warning", "EngineTooOld", problem);
      },
    },
    signal,
  );
  const following = staticPods.follow(signal);
  const { highPercent, lowPercent } = upkeep.imageGc;
  const disk: DiskSpaceOptions = {
    runtime,
    history: imageHistory,
    clock,
    log,
    dataSpace: options.dataSpace,
    neededImages: () => agent.neededImages,
    hasEnded: (uid) => agent.hasEnded(uid),
    marks: { percentMin: 100 - highPercent, percentEnough: 100 - lowPercent },
    isPressed: () => agent.isPressed("DiskPressure"),
    onRemoved: () => images.changed(),
    onCheck: (pressure) => agent.setDiskPressure(pressure),
  };
  const evict = (uid: string, eviction: Eviction) => {
    if (!signal.aborted) agent.evict(uid, eviction);
  };
  const keeping = watchDiskSpace(disk, signal);
  // The agent's end does not wait for these two: they may be counting the files of all pods, which takes minutes on a card.
  void Promise.all([
    keepDiskLimits(
      {
        runtime,
        clock,
        log,
        pods: () => agent.slice.pods,
        volumeUse: (uid, volume) => directoryUse(join(podsDirectory, uid, "volumes", volume)),
        evict,
      },
      signal,
    ),
    relievePressure(
      {
        runtime,
        clock,
        log,
        thresholds: upkeep.evictionHard,
        boardCapacity: options.boardCapacity,
        dataSpace: options.dataSpace,
        volumesOf: (uid) => directoryUse(join(podsDirectory, uid)),
        freeDisk: async () => void (await makeSpace(disk, signal)),
        pods: () => agent.slice.pods,
        evict,
        isPressed: (pressure) => agent.isPressed(pressure),
        onPressure: (pressures) => agent.setPressures(pressures),
      },
      signal,
    ),
  ]);
  signal.addEventListener(
    "abort",
    () => {
      session.end();
      fleetSession.end();
      closeStreams();
      images.end();
    },
    { once: true },
  );
  return {
    stopped: Promise.all([watching, following, keeping]).then(() => agent.end()),
    setUnreachable: (nodes) => services.setUnreachable(nodes),
    setAnnotations: (annotations) => agent.setAnnotations(annotations),
    setNameResolution: (resolution) => agent.setNameResolution(resolution),
    async shutDownPods(onBegin) {
      await onBegin(agent.graceMsMax);
      await agent.shutDown();
    },
    async endPodsBeforeEngine() {
      let canEndPods = false;
      const asking = runtime.keepsContainers().then((keeps) => {
        canEndPods = !keeps;
      });
      await settledWithin(engineAnswerMsMax, asking, clock);
      if (!canEndPods) return;
      log.info("the container engine is about to stop, ending its pods");
      await agent.endBeforeEngine();
    },
    recordEvent: (...event) => events.recordOf(...event),
  };
}

/** Returns a function that ends all of them. */
function openStreams(options: AgentOptions, agent: BoardAgent): () => void {
  const { node, runtime, clock, log, streams, archiver } = options;
  if (streams === undefined) return () => {};
  const hostAddress = options.address ?? options.boardFacts.addresses[0];
  const { carrier, dialler, meter, metrics } = streams;
  const usage = new UsageMeter({ runtime, meter, clock });
  const slice = () => agent.slice;
  const kept = {
    ...(metrics !== undefined && { metrics }),
    ...(archiver !== undefined && { copies: openVolumeCopies(options, archiver, agent) }),
  };
  const handle = serveStreams({ node, runtime, dialler, usage, slice, hostAddress, log, ...kept });
  const desk = new StreamAcceptor({ node, carrier, clock, log, handle });
  return () => desk.close();
}

function openVolumeCopies(
  { node, dataDir, mounts, log }: AgentOptions,
  archiver: Archiver,
  agent: BoardAgent,
): VolumeCopies {
  const copies = new VolumeCopies({
    volumesDirectory: join(dataDir, "volumes"),
    archiver,
    mounts,
    isUsed: (volume) => agent.isVolumeUsed(volume),
    isHere: (volume) => agent.slice.persistentVolume(volume)?.metadata.labels?.[boardLabel] === node,
  });
  copies
    .clear()
    .catch((thrown: unknown) => log.warn("cannot remove an interrupted copy", { error: messageOf(thrown) }));
  return copies;
}
