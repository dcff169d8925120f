/** Every board's share of the process: its network and its agent, with or without a voter to speak to. */

import { join } from "node:path";
import type { ManifestSource } from "../../agent/ports.ts";
import { type Agent, type AgentOptions, startAgent } from "../../agent/start-agent.ts";
import { MeasurementSender } from "../../agent/telemetry/send-measurements.ts";
import { serviceRangeOf } from "../../api/services/service-range.ts";
import { defaultStaticPodPath } from "../../cli/cli-actions.ts";
import { messageOf } from "../../lib/errors.ts";
import type { BoardNetwork } from "../../network/board-network.ts";
import { dockerRuntime, dockerSocketPath } from "../../platform/docker/docker-runtime.ts";
import { readBoardCapacity } from "../../platform/host/measurements/board-capacity.ts";
import { readBoardFacts } from "../../platform/host/measurements/board-facts.ts";
import { boardGauge } from "../../platform/host/measurements/board-gauge.ts";
import { boardMeter } from "../../platform/host/measurements/board-meter.ts";
import { boardMetrics } from "../../platform/host/measurements/board-metrics.ts";
import { readDiskSpace } from "../../platform/host/measurements/disk-space.ts";
import { podDialler } from "../../platform/host/network/pod-dialler.ts";
import { boardMounts } from "../../platform/host/volumes/board-mounts.ts";
import { cloneRepository, removeInterruptedClones } from "../../platform/host/volumes/clone-repository.ts";
import { directoryUse } from "../../platform/host/volumes/directory-use.ts";
import { tarArchiver } from "../../platform/host/volumes/tar-archiver.ts";
import { boardCipher } from "../../platform/level/board-cipher.ts";
import { LevelSliceStore } from "../../platform/level/level-slice-store.ts";
import { manifestFolder } from "../../platform/manifests/manifest-folder.ts";
import { manifestUrl } from "../../platform/manifests/manifest-url.ts";
import type { SliceObject } from "../../protocol/board-link.ts";
import { bramble } from "../release.ts";
import { isInvited } from "../voter/voter-invitations.ts";
import { openAgentLink } from "./agent-link.ts";
import type { Board } from "./board.ts";
import { BoardIngress } from "./board-ingress.ts";
import { startBoardPaths } from "./board-paths.ts";
import { notifyConsumers } from "./board-services.ts";
import { LanAddresses } from "./lan-addresses.ts";
import { boardsOfSlice, meshGauge, nodesOfSlice, podsOfSlice, votersOfSlice } from "./read-slice.ts";
import { refusalEvents } from "./refusal-events.ts";
import { VoterAddresses } from "./voter-addresses.ts";
import { watchNeighbours } from "./watch-neighbours.ts";

/** Longer than the timeout of many NATs: a metered board may have to send the first packet. */
const meteredTunnelKeepaliveSeconds = 600;
const tunnelKeepaliveSeconds = 25;

export interface RunningBoard {
  /** Control brokers of the voters, as last heard of, and those that may be. */
  voters(): readonly string[];
  /** Whether the board has a home among the voters. */
  isConnected(): boolean;
  /** Further addresses of control brokers to try. */
  setFound(brokers: readonly string[]): void;
  /** See `BoardNetwork`. */
  greetPeers(): Promise<void>;
  readonly shutDownPods: Agent["shutDownPods"];
  readonly endPodsBeforeEngine: Agent["endPodsBeforeEngine"];
  readonly stopped: Promise<void>;
}

/**
 * Resolves once the slice on disk is loaded and its pods are looked after. Ends, pods running on, with the signal.
 * `onInvited` is called repeatedly while the board is invited to become a voter, with the voters' addresses.
 */
export async function startBoard(
  board: Board,
  onInvited: (brokers: readonly string[]) => void,
  signal: AbortSignal,
): Promise<RunningBoard> {
  const { identity, directory, environment } = board;
  const { node, address, ports, labels } = identity;
  const { clock, random, log } = environment;
  let agent: Agent | undefined;
  let slice: readonly SliceObject[] = [];

  const keepaliveSeconds = board.telemetry.metered ? meteredTunnelKeepaliveSeconds : tunnelKeepaliveSeconds;
  const ownVoter = identity.voterId === undefined ? undefined : `${address}:${ports.mqtt}`;
  const paths = await startBoardPaths(board, {
    ownVoter,
    keepaliveSeconds,
    onResolution: (resolution) => agent?.setNameResolution(resolution),
    onAnnotations: (annotations) => agent?.setAnnotations(annotations),
    onRefusal: refusalEvents(
      node,
      () => slice,
      (...event) => agent?.recordEvent(...event),
    ),
  });
  const { network, names } = paths;
  const ingress = await BoardIngress.start({
    ...{ node, address, ports: board.ingressPorts, clock },
    dnsAddress: serviceRangeOf(identity.serviceCidr).dnsAddress,
    log: log.with({ room: "ingress" }),
    agent: () => agent,
  });
  const link = openAgentLink(board);
  let isConnected = false;
  let podCount = 0;
  link.onConnection((connected) => {
    isConnected = connected;
    paths.checkVoter();
  });
  const gauge = boardGauge(directory.path);
  const metrics = boardMetrics(gauge, { pods: () => podCount, isConnected: () => isConnected });
  const cipher = boardCipher(board.credentials.current.keyPem);
  removeInterruptedClones().catch((thrown: unknown) =>
    log.warn("cannot remove interrupted Git clones from /var/tmp", { error: messageOf(thrown) }),
  );
  const sliceStore = await LevelSliceStore.open(join(directory.path, "slice"), cipher, log.with({ room: "slice" }));
  const addresses = new VoterAddresses({ own: ownVoter, known: identity.voters, link, paths });
  const lanAddresses = new LanAddresses({
    node,
    recordEvent: (...event) => agent?.recordEvent(...event),
    clock,
    log: log.with({ room: "network" }),
  });
  agent = await startAgent(
    {
      node,
      dataDir: directory.path,
      version: bramble.kubeletVersion,
      ...(await machinePorts(board)),
      network: names.podNetwork,
      link,
      streams: { carrier: link, dialler: podDialler(clock), meter: boardMeter, metrics },
      sliceStore,
      ...(board.upkeep !== undefined && { upkeep: board.upkeep }),
      nameResolution: names.resolution,
      address,
      clock,
      random,
      log: log.with({ room: "agent" }),
      apiAddress: serviceRangeOf(identity.serviceCidr).apiAddress,
      annotations: {
        "bramble.io/wireguard-public-key": network.publicKey,
        "bramble.io/wireguard-endpoint": `${address}:${ports.wireguard}`,
        ...ingress.annotations,
      },
      onTime: (timeMs) => board.time.learn(timeMs),
      onServices: notifyConsumers(
        [{ name: "rules", update: network.updateServices }, names, lanAddresses, ingress],
        log.with({ room: "services" }),
      ),
      onFleetPart: (change) => ingress.fleetChanged(change),
      onPolicies: network.updatePolicies,
      isMetered: board.telemetry.metered,
      ...(labels !== undefined && { firstLabels: labels }),
      onSlice(objects) {
        slice = objects;
        const nodes = nodesOfSlice(objects);
        const fleetVoters = votersOfSlice(objects);
        const voterNodes = fleetVoters.map((voter) => voter.node);
        network.update(nodes, voterNodes);
        names.setPodCidr(nodes.find(({ metadata }) => metadata.name === node)?.spec?.podCIDR);
        const { boards, isExcluded } = boardsOfSlice(objects, node);
        lanAddresses.setBoards(boards, !isExcluded);
        podCount = podsOfSlice(objects);
        ingress.sliceChanged(objects);
        addresses.update(fleetVoters.map((voter) => voter.address));
        if (isInvited(objects, node)) onInvited(addresses.voters);
      },
    },
    signal,
  );
  const { setUnreachable, shutDownPods, endPodsBeforeEngine } = agent;
  const watching = watchNeighbours(
    { network, setUnreachable, keepaliveSeconds, clock, log: log.with({ room: "network" }) },
    signal,
  );
  startMeasuring(board, { link, gauge, network, podCount: () => podCount }, signal);
  addresses.connect();
  return {
    voters: () => addresses.all,
    isConnected: () => isConnected,
    setFound: (brokers) => addresses.setFound(brokers),
    greetPeers: () => network.greetPeers(),
    shutDownPods,
    endPodsBeforeEngine,
    stopped: agent.stopped.then(async () => {
      link.close();
      await lanAddresses.stop();
      await ingress.stop();
      await paths.stop();
      await watching;
      await network.stop();
      await sliceStore.close();
    }),
  };
}

/** The agent's ports to this machine: its engine, disks and files. */
async function machinePorts({ directory, staticPods }: Board) {
  return {
    runtime: dockerRuntime(dockerSocketPath(process.env)),
    mounts: boardMounts,
    cloneRepository,
    archiver: tarArchiver,
    directoryUse,
    boardFacts: await readBoardFacts(directory.path),
    dataSpace: () => readDiskSpace(directory.path),
    boardCapacity: async () => readBoardCapacity(),
    manifests: manifestSources(staticPods),
  } satisfies Partial<AgentOptions>;
}

function manifestSources({ path, url }: Board["staticPods"]): readonly ManifestSource[] {
  return [
    ...(path === undefined ? [] : [manifestFolder(path, path === defaultStaticPodPath)]),
    ...(url === undefined ? [] : [manifestUrl(url)]),
  ];
}

/** Sends measurements to the board's home, unless the configuration says never. */
function startMeasuring(
  { telemetry: { telemetryIntervalMs: intervalMs }, environment }: Board,
  { link, gauge, network, podCount }: MeasuringOptions,
  signal: AbortSignal,
): void {
  if (intervalMs === 0) return;
  const log = environment.log.with({ room: "agent" });
  const mesh = meshGauge(network);
  const measuring = new MeasurementSender(
    { ...environment, log, carrier: link, gauge, mesh, podCount, intervalMs },
    signal,
  );
  link.onConnection((connected) => {
    if (connected) measuring.homeFound();
  });
}

interface MeasuringOptions {
  readonly link: ReturnType<typeof openAgentLink>;
  readonly gauge: ReturnType<typeof boardGauge>;
  readonly network: BoardNetwork;
  readonly podCount: () => number;
}
