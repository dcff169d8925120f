/** The board's pods: connects the agent to this machine's engine, disks and network, and measures the board. */

import {
  agentExtensionList,
  awaitsNamesFeed,
  bridgeFiguresService,
  claimDriverService,
  diskWritesService,
  jobsMarkFeed,
  metricSourcesList,
  nameResolutionFeed,
  podsService,
  spareSpaceService,
  streamServersList,
  trafficFeed,
  uplinkUseService,
  volumeUseService,
} from "#agent/agent-services.ts";
import { RestartRecords } from "#agent/engine/restart-records.ts";
import { withRestarts } from "#agent/engine/with-restarts.ts";
import { systemLogDirectory } from "#agent/logs/log-links.ts";
import { PodLogs } from "#agent/logs/pod-logs.ts";
import type { ManifestSource } from "#agent/ports/manifests.ts";
import type { PodNetwork } from "#agent/ports/network.ts";
import { startAgent } from "#agent/start-agent.ts";
import { type StreamServers, textServer } from "#agent/streams/stream-servers.ts";
import { OpenPortsWatch } from "#agent/telemetry/open-ports-watch.ts";
import { PodUsageWatch } from "#agent/telemetry/pod-usage-watch.ts";
import type { BoardGauge } from "#agent/telemetry/ports.ts";
import { MeasurementSender } from "#agent/telemetry/send-measurements.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import { serviceRangeOf } from "#api/services/service-range.ts";
import { defaultStaticPodPath } from "#cli/cli-actions.ts";
import { messageOf } from "#lib/errors.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { optional } from "#lib/parts/part-service.ts";
import { networkService, unreachableFeed } from "#network/network-services.ts";
import type { Board } from "#platform/board/board.ts";
import { type ContextFor, definePart } from "#platform/board/board-part.ts";
import { meshGauge } from "#platform/board/read-slice.ts";
import { keptLogsDirectory } from "#platform/docker/docker-runtime.ts";
import { engineSocketPath } from "#platform/docker/engine-socket.ts";
import { openRuntime } from "#platform/docker/open-runtime.ts";
import { serveLocalCommands } from "#platform/host/local-commands.ts";
import { readBoardCapacity } from "#platform/host/measurements/board-capacity.ts";
import { boardGauge } from "#platform/host/measurements/board-gauge.ts";
import { boardMeter } from "#platform/host/measurements/board-meter.ts";
import { connectionGauge } from "#platform/host/measurements/connection-gauge.ts";
import { containerGauge, usageGauge } from "#platform/host/measurements/container-gauge.ts";
import { readDiskSpace } from "#platform/host/measurements/disk-space.ts";
import { hardwareReader } from "#platform/host/measurements/hardware-reader.ts";
import { podDialler } from "#platform/host/network/pod-dialler.ts";
import { boardMounts } from "#platform/host/volumes/board-mounts.ts";
import { cloneRepository, removeInterruptedClones } from "#platform/host/volumes/clone-repository.ts";
import { directoryUse } from "#platform/host/volumes/directory-use.ts";
import { tarArchiver } from "#platform/host/volumes/tar-archiver.ts";
import { manifestFolder } from "#platform/manifests/manifest-folder.ts";
import { manifestUrl } from "#platform/manifests/manifest-url.ts";
import type { HomeStreamCarrier } from "#protocol/board-streams/stream-carriers.ts";
import { latestRekey } from "#protocol/rekey-exchange.ts";
import type { HomeTelemetryCarrier } from "#protocol/telemetry/carriers.ts";
import { votersFeed } from "../board-services.ts";

/** The longest time that a pod waits for the name server; the pod may not need DNS at all. */
const namesMsMax = 5_000;

const needs = {
  extensions: agentExtensionList,
  network: networkService,
  unreachable: unreachableFeed,
  nameResolution: nameResolutionFeed,
  awaitsNames: awaitsNamesFeed,
  traffic: trafficFeed,
  jobsMark: jobsMarkFeed,
  claims: optional(claimDriverService),
  spareSpace: optional(spareSpaceService),
  streams: streamServersList,
  volumeUse: optional(volumeUseService),
  uplinkUse: optional(uplinkUseService),
  bridgeFigures: optional(bridgeFiguresService),
  diskWrites: diskWritesService,
  metricSources: metricSourcesList,
  voters: votersFeed,
};
type Context = ContextFor<typeof needs>;

export const podsPart = definePart({
  name: "pods",
  needs,
  gives: { pods: podsService },
  start: startPods,
});

async function startPods(context: Context) {
  const { board, services, health, isConnected, clock, log } = context;
  const dataDir = board.directory.path;
  const gauge = boardGauge(dataDir);
  const figures = {
    pods: () => countPods(context),
    isConnected: () => isConnected.value,
    health,
    sources: services.metricSources,
  };
  const metrics = async () =>
    (await import("#platform/host/measurements/board-metrics.ts")).renderBoardMetrics(gauge, figures);
  removeInterruptedClones().catch((thrown: unknown) =>
    log.warn("cannot remove interrupted Git clones from /var/tmp", { error: messageOf(thrown) }),
  );
  const socketPath = engineSocketPath(process.env);
  const onDamage = (damage: string): void => health.recordRepair("pods", damage);
  const onCommandFaults = (faults: readonly Fault[]): void => health.set("probes", faults);
  const engine = await openRuntime(socketPath, { onDamage, onCommandFaults });
  const logs = new PodLogs({
    ...context,
    runtime: withRestarts(engine, await RestartRecords.open(dataDir, log)),
    budget: context.upkeep.keptLogs,
    linkDirectory: systemLogDirectory,
    findKeptDirectory: () => keptLogsDirectory(socketPath),
  });
  const keptLogs = () => logs.keptDirectory();
  const carrier = countingCarrier(context);
  const servers: StreamServers = { metrics: textServer(metrics), hardware: textServer(hardwareReader(clock)) };
  const isMeasuring = board.telemetry.telemetryIntervalMs > 0;
  const ports = new OpenPortsWatch(containerGauge, clock);
  const usage = new PodUsageWatch(usageGauge, clock);
  const agent = await startAgent(
    { ...context, log: log.with({ room: "agent" }) },
    {
      dataDir,
      cloneRepository,
      directoryUse,
      mounts: boardMounts,
      archiver: tarArchiver,
      tokenKeyId: board.credentials.succession && latestRekey(board.credentials.succession).tokenKeyId,
      nameResolution: services.nameResolution,
      unreachable: services.unreachable,
      claims: services.claims,
      spareSpace: services.spareSpace,
      runtime: logs.runtime,
      dropKeptLogs: () => logs.dropKept(),
      network: networkWaitingForDns(context),
      streams: {
        carrier,
        dialler: podDialler(clock),
        meter: boardMeter,
        keptLogs,
        servers: Object.assign(servers, ...services.streams),
      },
      manifests: manifestSources(board.staticPods),
      dataSpace: () => readDiskSpace(dataDir),
      boardCapacity: async () => readBoardCapacity(),
      apiAddress: serviceRangeOf(board.identity.serviceCidr).apiAddress,
      extensions: isMeasuring ? [...services.extensions, () => ports, () => usage] : services.extensions,
      whenLinkOpens: new Promise((resolve) => services.voters.subscribe(() => resolve())),
    },
  );
  const stopping = new AbortController();
  if (isMeasuring) startMeasuring(context, carrier, gauge, { ports, usage }, stopping.signal);
  const serving = serveLocalCommands({ "end-pods": agent.endPodsBeforeEngine }, stopping.signal).catch(
    (error: unknown) => log.warn("`bramble end-pods` cannot reach this process", { error: messageOf(error) }),
  );
  return {
    pods: agent,
    async stop() {
      stopping.abort(new Error("the board is stopping"));
      await Promise.all([agent[Symbol.asyncDispose](), serving, logs.stop()]);
    },
  };
}

type Carrier = HomeStreamCarrier & HomeTelemetryCarrier;

/** Wraps the link, and counts the bytes of streams and measurements for the uplink part. */
function countingCarrier({ link, services: { traffic } }: Context): Carrier {
  link.onStream(({ length }) => traffic.send({ kind: "streams", bytes: length }));
  return {
    onStream: (handler) => link.onStream(handler),
    onConnection: (handler) => link.onConnection(handler),
    sendStream(message) {
      traffic.send({ kind: "streams", bytes: message.length });
      link.sendStream(message);
    },
    sendTelemetry(payload) {
      const bytes = link.sendTelemetry(payload);
      traffic.send({ kind: "telemetry", bytes });
      return bytes;
    },
  };
}

/** Delays attaching pods to the network until the name server answers, so that their first DNS lookups work. */
function networkWaitingForDns({ services: { network, awaitsNames }, clock }: Context): PodNetwork {
  const { podNetwork } = network;
  const settled = Promise.withResolvers<void>();
  awaitsNames.follow((isAwaited) => isAwaited || settled.resolve());
  return {
    ...podNetwork,
    async attach(pod) {
      const cancel = clock.after(namesMsMax, settled.resolve);
      await settled.promise;
      cancel();
      return podNetwork.attach(pod);
    },
  };
}

function manifestSources({ path, url }: Board["staticPods"]): readonly ManifestSource[] {
  return [
    ...(path === undefined ? [] : [manifestFolder(path, path === defaultStaticPodPath)]),
    ...(url === undefined ? [] : [manifestUrl(url)]),
  ];
}

/** Counts the unfinished pods in the slice. */
function countPods({ desired }: Context): number {
  const { pods, mirrorPods } = desired.slice.value.view;
  return [...pods.values(), ...mirrorPods].filter((pod) => !isPodFinished(pod)).length;
}

/** Sends measurements to the home voter. */
function startMeasuring(
  context: Context,
  carrier: Carrier,
  gauge: BoardGauge,
  { ports, usage }: { readonly ports: OpenPortsWatch; readonly usage: PodUsageWatch },
  signal: AbortSignal,
): void {
  const { board, services, isConnected } = context;
  const mesh = meshGauge({ traffic: () => services.network.traffic().catch(() => []) });
  const measuring = new MeasurementSender(
    {
      ...context,
      carrier,
      gauge,
      mesh,
      connection: connectionGauge(context.clock),
      volumes: services.volumeUse,
      uplink: services.uplinkUse,
      diskWrites: services.diskWrites,
      bridges: services.bridgeFigures,
      jobsMark: () => services.jobsMark.value,
      podCount: () => countPods(context),
      ports: () => ports.read(),
      usage: () => usage.read(),
      intervalMs: board.telemetry.telemetryIntervalMs,
    },
    signal,
  );
  services.jobsMark.subscribe(() => measuring.onNews());
  ports.onNews = () => measuring.onNews();
  isConnected.subscribe((connected) => connected && measuring.onHomeFound());
}
