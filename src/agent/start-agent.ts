/** Starts the agent, which runs the board's pods, and its parts for the engine, the disks and the pods' links. */

import { join } from "node:path";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import { imageUsesOf } from "#api/rules/images/pod-images.ts";
import type { Latest } from "#lib/feed.ts";
import { type Part, runPart } from "#lib/parts/part-loop.ts";
import { BoardAgent } from "./board-agent.ts";
import type { BoardContext } from "./board-context.ts";
import { freeSpaceOf } from "./disk/free-space.ts";
import { ImageHistory } from "./disk/image-history.ts";
import { diskLimitsPart } from "./disk/keep-disk-limits.ts";
import type { SpareSpace } from "./disk/spare-space.ts";
import { type DiskSpaceOptions, diskSpacePart, makeSpace } from "./disk/watch-disk-space.ts";
import { EnginePart } from "./engine/engine-part.ts";
import type { OpenExtension } from "./extension.ts";
import { ImageList, type NodeImages } from "./node/image-list.ts";
import { AddressBook } from "./pod/address-book.ts";
import type { Eviction } from "./pod/eviction.ts";
import { PausedContainers } from "./pod/paused-containers.ts";
import type { NameResolution } from "./pod/pod-files.ts";
import { namesOfBuilds } from "./pod/pod-image.ts";
import { podLinksPart } from "./pod/pod-links-part.ts";
import { podsWithFiles } from "./pod/pods-with-files.ts";
import { PolicyPublisher } from "./policies/policy-publisher.ts";
import type { Archiver, CloneRepository, Mounts } from "./ports/files.ts";
import type { BoardCapacity, DiskSpace, DiskUse } from "./ports/machine.ts";
import type { ManifestSource } from "./ports/manifests.ts";
import type { PodNetwork } from "./ports/network.ts";
import type { Runtime } from "./ports/runtime.ts";
import { pressurePart } from "./pressure/relieve-pressure.ts";
import { ServicePublisher } from "./services/service-publisher.ts";
import { StartQueue } from "./start-queue.ts";
import { MirrorPods } from "./static-pods/mirror-pods.ts";
import { StaticPods } from "./static-pods/static-pods.ts";
import { openStreams, type StreamPorts } from "./streams/open-streams.ts";
import { PodTokens } from "./tokens/pod-tokens.ts";
import { TokenRequester } from "./tokens/token-requester.ts";
import type { ClaimDriver } from "./volumes/claim-driver.ts";

/**
 * Each start briefly needs memory: runc runs several times, each from a 10 MB copy that the kernel cannot evict. Eight
 * parallel starts stall a 512 MB board, and more than eight make no engine faster.
 */
const parallelStartLimit = (memoryBytes: number) => Math.min(8, Math.max(2, Math.round(memoryBytes / 256 / 1024 ** 2)));

export interface AgentOptions {
  /** The data directory, usually `/var/lib/bramble`. */
  readonly dataDir: string;
  readonly runtime: Runtime;
  readonly network: PodNetwork;
  readonly mounts: Mounts;
  readonly claims: ClaimDriver | undefined;
  readonly spareSpace: SpareSpace | undefined;
  /** Clones Git repositories. If undefined, the board does not run pods with `gitRepo` volumes. */
  readonly cloneRepository: CloneRepository | undefined;
  /** Needed to copy files from images; undefined if the board cannot do that. */
  readonly archiver: Archiver | undefined;
  /** The ports for streams. If undefined, the board offers no logs, exec or port forwarding. */
  readonly streams: StreamPorts | undefined;
  readonly manifests: readonly ManifestSource[];
  /** Free space of the file system with `dataDir`. Without it, only that of the images is checked. */
  readonly dataSpace: (() => Promise<DiskSpace>) | undefined;
  /** Reads the free memory and process ids. If undefined, no pods are evicted for these resources. */
  readonly boardCapacity: (() => Promise<BoardCapacity>) | undefined;
  /** Measures the disk usage of a directory, without crossing into other file systems. */
  readonly directoryUse: (directory: string) => Promise<DiskUse>;
  /** Removes the logs of deleted pods, when the disk is full. */
  readonly dropKeptLogs?: () => Promise<void>;
  /** The address at which pods reach the API; undefined for the one in `defaultServiceRange`. */
  readonly apiAddress: string | undefined;
  /** After a rekey, the id of the key that signs service account tokens. */
  readonly tokenKeyId?: string | undefined;
  readonly nameResolution: Latest<NameResolution>;
  /** Nodes that this board cannot reach. Services do not use their endpoints while there are others. */
  readonly unreachable: Latest<ReadonlySet<string>>;
  readonly extensions: readonly OpenExtension[];
  /** Resolves when the board begins to look for a voter. Only from then on does a pod's wait for one count. */
  readonly whenLinkOpens: Promise<void>;
}

/** The running agent. Disposing of it waits for the steps in progress, and leaves the pods running. */
export interface Agent extends AsyncDisposable {
  /**
   * Ends the pods because the board shuts down: hooks run, and sidecars end last. Resolves when no container runs. The pods
   * start again with the board. `onBegin` gets the longest grace period.
   */
  shutDownPods(onBegin: (graceMsMax: number) => Promise<void>): Promise<void>;
  /** Resolves when the pods have started as far as they can for now, and at once if one of them waits for a voter. */
  whenPodsStarted(): Promise<void>;
  /** Terminates all pods gracefully before the container engine stops. */
  endPodsBeforeEngine(): Promise<void>;
  /** Whether the pod is Ready now. Its status in the slice may be old, because a board's own reports are not sent back to it. */
  isPodReady(uid: string): boolean;
}

/** Starts the agent. It runs the slice's pods as soon as the engine answers, with or without a voter. */
export async function startAgent(context: BoardContext, options: AgentOptions): Promise<Agent> {
  const stopping = new AbortController();
  const { signal } = stopping;
  const built = await buildAgent(context, options, signal);
  const { agent, staticPods, images, disk, paused } = built;
  for (const extension of agent.extensions) await extension.start?.();
  subscribeToBoardChanges(context, options, agent);
  const closeStreams = options.streams && openStreams({ ...context, ...options, ...options.streams, paused }, agent);
  const engine = startEngine(context, options, built);
  const awaited = [...staticPods.parts, diskSpacePart(disk), podLinksPart(agent.workers, options.network)];
  const running = awaited.map((part) => runPart(part, context, signal));
  // Stopping the agent does not wait for these parts: counting all pods' files takes minutes on an SD card.
  for (const part of evictionParts(context, options, built, signal)) void runPart(part, context, signal);
  return {
    async shutDownPods(onBegin) {
      await onBegin(agent.graceMsMax);
      await agent.shutDown();
    },
    whenPodsStarted: () => agent.whenPodsStarted(),
    endPodsBeforeEngine: () => agent.stopPodsBeforeEngine(),
    isPodReady: (uid) => agent.readyUids.has(uid),
    async [Symbol.asyncDispose]() {
      stopping.abort(new Error("the agent is stopping"));
      engine.stop();
      closeStreams?.();
      images.end();
      await Promise.all([agent.end(), ...running]);
    },
  };
}

interface BuiltAgent {
  readonly agent: BoardAgent;
  readonly staticPods: StaticPods;
  readonly paused: PausedContainers;
  readonly images: ImageList;
  readonly disk: DiskSpaceOptions;
}

async function buildAgent(context: BoardContext, options: AgentOptions, signal: AbortSignal): Promise<BuiltAgent> {
  const { reporter, facts, link, clock, random, log } = context;
  const all = { ...context, ...options };
  const staticPods = new StaticPods({
    ...all,
    sources: options.manifests,
    onProblem: (message) => reporter.events.recordForSubject(reporter.ownNode, "Warning", "InvalidStaticPod", message),
    onChange: () => agent.sliceChanged(),
  });
  await staticPods.load(signal);
  const imageHistory = new ImageHistory(all);
  await imageHistory.load();
  const podsDirectory = join(options.dataDir, "pods");
  const uidsWithFiles = await podsWithFiles(podsDirectory);
  const mirrors = new MirrorPods({ clock, report: reporter.report, staticPods: () => staticPods.pods });
  const addresses = new AddressBook();
  const paused = new PausedContainers();
  const agent: BoardAgent = new BoardAgent(
    {
      ...options,
      ...openPublishers(context, options, addresses),
      staticPods,
      mirrors,
      uidsWithFiles,
      board: context,
    },
    {
      ...all,
      podsDirectory,
      addresses,
      imageHistory,
      arch: facts.arch,
      events: reporter.events,
      paused,
      seccompDirectory: join(options.dataDir, "seccomp"),
      starts: new StartQueue(parallelStartLimit(facts.memoryBytes)),
      async makeSpace(bytes, { keepsTrash } = { keepsTrash: false }) {
        await makeSpace(keepsTrash ? { ...disk, spareSpace: undefined } : disk, signal, { bytes });
      },
      onImagePulled: () => images.invalidate(),
      tokens: new PodTokens({
        questions: new TokenRequester(link, clock, random),
        keyId: options.tokenKeyId,
        clock,
        log,
      }),
      report: (item) => mirrors.report(item),
    },
  );
  const { images, disk } = setUpImageUpkeep(context, options, agent, imageHistory);
  return { agent, staticPods, paused, images, disk };
}

/** Sets up the Node's image list and the removal of unused images. */
function setUpImageUpkeep(context: BoardContext, options: AgentOptions, agent: BoardAgent, history: ImageHistory) {
  const { desired, reporter, upkeep } = context;
  const unfinished = () => [...agent.slice.pods.values()].filter((pod) => !isPodFinished(pod));
  // Undefined while the slice is unknown.
  const neededImages = () =>
    desired.slice.value.isKnown ? unfinished().flatMap((pod) => imageUsesOf(pod).map(({ image }) => image)) : undefined;
  const onImages = (list: NodeImages) => reporter.node.setImages(list);
  const images = new ImageList({ ...context, runtime: history, neededImages, onImages });
  const disk: DiskSpaceOptions = {
    ...context,
    ...options,
    history,
    async dropCaches() {
      for (const extension of agent.extensions) await extension.dropCache?.();
    },
    neededImages: () =>
      neededImages()?.concat(
        unfinished().flatMap((pod) => namesOfBuilds(pod, agent.context)),
        agent.extensions.flatMap((extension) => extension.neededImages?.() ?? []),
      ),
    restingImages: () => agent.extensions.flatMap((extension) => extension.restingImages?.() ?? []),
    hasEnded(uid) {
      const pod = agent.slice.pods.get(uid);
      return pod !== undefined && isPodFinished(pod);
    },
    marks: freeSpaceOf(upkeep).imageMarks,
    isPressed: () => reporter.node.has("DiskPressure"),
    onRemoved: () => images.invalidate(),
  };
  return { images, disk };
}

/** Creates the publishers of Services and NetworkPolicies. The agent owns them, as both depend on its pods' state. */
function openPublishers({ node, desired }: BoardContext, { unreachable }: AgentOptions, addresses: AddressBook) {
  const services = new ServicePublisher(node, (change) => desired.services.send(change));
  const policies = new PolicyPublisher({
    node,
    addressOf: (uid) => addresses.addressOf(uid),
    publish: (change) => desired.policies.send(change),
  });
  desired.followFleetPart((change) => {
    services.fleetChanged(change);
    policies.fleetChanged(change);
  });
  desired.fleetPartCurrent.subscribe(() => {
    services.fleetIsCurrent();
    policies.fleetIsCurrent();
  });
  unreachable.follow((nodes) => services.setUnreachable(nodes));
  return { services, policies };
}

function subscribeToBoardChanges(
  { desired, reporter, isConnected, voterTime }: BoardContext,
  options: AgentOptions,
  agent: BoardAgent,
): void {
  const { workers } = agent;
  const { tokens } = agent.context;
  desired.slice.follow(() => agent.sliceChanged());
  desired.isInStep.subscribe((isInStep) => isInStep && agent.sliceConfirmed());
  const renewDueTokens = () => {
    for (const [uid, worker] of workers) if (tokens.isRenewalDue(uid)) worker.wake();
  };
  isConnected.subscribe((connected) => {
    if (!connected) return;
    tokens.voterIsBack();
    renewDueTokens();
  });
  voterTime.subscribe((timeMs) => {
    tokens.judgeByVoterTime(timeMs);
    renewDueTokens();
  });
  reporter.overwritten.subscribe(() => {
    for (const worker of workers.values()) worker.reportAgain();
  });
  options.nameResolution.subscribe(() => {
    for (const worker of workers.values()) worker.namesChanged();
  });
}

function startEngine(context: BoardContext, options: AgentOptions, { agent, images }: BuiltAgent): EnginePart {
  return new EnginePart({
    ...context,
    runtime: options.runtime,
    arch: context.facts.arch,
    onReady(engine, containers) {
      context.reporter.node.setEngine(engine);
      agent.engineReady(containers);
      images.invalidate();
    },
    onChange(podUid, change) {
      agent.workers.get(podUid)?.containerChanged(change);
      images.containerChanged();
    },
  });
}

function evictionParts(
  context: BoardContext,
  options: AgentOptions,
  { agent, disk }: BuiltAgent,
  signal: AbortSignal,
): readonly Part[] {
  const { reporter, isConnected, upkeep } = context;
  const useOf = (...path: readonly string[]) => options.directoryUse(join(options.dataDir, "pods", ...path));
  const shared = {
    ...context,
    ...options,
    pods: () => agent.slice.pods,
    evict(uid: string, eviction: Eviction) {
      if (!signal.aborted) agent.workers.get(uid)?.evict(eviction);
    },
  };
  return [
    diskLimitsPart({ ...shared, volumeUse: (uid, volume) => useOf(uid, "volumes", volume) }),
    pressurePart({
      ...shared,
      thresholds: upkeep.evictionHard,
      volumesOf: (uid) => useOf(uid),
      freeDisk: async () => void (await makeSpace(disk, signal)),
      isPressed: (pressure) => reporter.node.has(pressure),
      onCalm() {
        // Restart evicted pods while the board is offline, because no controller can replace them here.
        if (!isConnected.value) for (const worker of agent.workers.values()) worker.undoEviction();
      },
    }),
  ];
}
