/** The board's pods: connects the agent to this machine's engine, disks and network, and measures the board. */

import { join } from "node:path";
import {
  agentExtensionList,
  awaitsNamesFeed,
  type ClaimUse,
  claimUseService,
  nameResolutionFeed,
  podsService,
  trafficFeed,
} from "../../../agent/agent-services.ts";
import { systemLogDirectory } from "../../../agent/logs/log-links.ts";
import { PodLogs } from "../../../agent/logs/pod-logs.ts";
import type { ManifestSource } from "../../../agent/ports/manifests.ts";
import type { PodNetwork } from "../../../agent/ports/network.ts";
import { startAgent } from "../../../agent/start-agent.ts";
import type { BoardGauge } from "../../../agent/telemetry/ports.ts";
import { MeasurementSender } from "../../../agent/telemetry/send-measurements.ts";
import { VolumeGauge } from "../../../agent/telemetry/volume-gauge.ts";
import { isPodFinished } from "../../../api/kinds/pod-state.ts";
import { serviceRangeOf } from "../../../api/services/service-range.ts";
import type { BackupJobServer } from "../../../capabilities/backups/linux/serve-backup-job.ts";
import { imageService } from "../../../capabilities/images/board/ports.ts";
import { uplinkService } from "../../../capabilities/monitoring/contract/uplink-service.ts";
import { directoriesService } from "../../../capabilities/volumes/board/volume-directories.ts";
import { defaultStaticPodPath } from "../../../cli/cli-actions.ts";
import { messageOf } from "../../../lib/errors.ts";
import { Lazy } from "../../../lib/lazy.ts";
import { networkService, unreachableFeed } from "../../../network/network-services.ts";
import type { Board } from "../../../platform/board/board.ts";
import { type ContextFor, definePart } from "../../../platform/board/board-part.ts";
import { meshGauge } from "../../../platform/board/read-slice.ts";
import { keptLogsDirectory } from "../../../platform/docker/docker-runtime.ts";
import { engineSocketPath } from "../../../platform/docker/engine-socket.ts";
import { openRuntime } from "../../../platform/docker/open-runtime.ts";
import { serveLocalCommands } from "../../../platform/host/local-commands.ts";
import { readBoardCapacity } from "../../../platform/host/measurements/board-capacity.ts";
import { boardGauge } from "../../../platform/host/measurements/board-gauge.ts";
import { boardMeter } from "../../../platform/host/measurements/board-meter.ts";
import { boardMetrics } from "../../../platform/host/measurements/board-metrics.ts";
import { readDiskSpace, readLocalDiskSpace } from "../../../platform/host/measurements/disk-space.ts";
import { hardwareReader } from "../../../platform/host/measurements/hardware-reader.ts";
import { podDialler } from "../../../platform/host/network/pod-dialler.ts";
import { boardMounts } from "../../../platform/host/volumes/board-mounts.ts";
import { cloneRepository, removeInterruptedClones } from "../../../platform/host/volumes/clone-repository.ts";
import { directoryUse } from "../../../platform/host/volumes/directory-use.ts";
import { tarArchiver } from "../../../platform/host/volumes/tar-archiver.ts";
import { manifestFolder } from "../../../platform/manifests/manifest-folder.ts";
import { manifestUrl } from "../../../platform/manifests/manifest-url.ts";
import type { HomeStreamCarrier } from "../../../protocol/board-streams/stream-carriers.ts";
import type { HomeTelemetryCarrier } from "../../../protocol/telemetry/carriers.ts";

/** A pod waits no longer for names: it may need none. */
const namesMsMax = 5_000;

const deviceFiles = async () =>
  (await import("../../../capabilities/devices/linux/device-files.ts")).boardDeviceFiles();

const needs = {
  extensions: agentExtensionList,
  network: networkService,
  unreachable: unreachableFeed,
  nameResolution: nameResolutionFeed,
  awaitsNames: awaitsNamesFeed,
  traffic: trafficFeed,
  images: imageService,
  uplink: uplinkService,
  directories: directoriesService,
};
type Context = ContextFor<typeof needs>;

export const podsPart = definePart({
  name: "pods",
  needs,
  gives: { pods: podsService, claimUse: claimUseService },
  start: startPods,
});

async function startPods(context: Context) {
  const { board, services, health, isConnected, clock, log } = context;
  const dataDir = board.directory.path;
  const gauge = boardGauge(dataDir);
  const metrics = boardMetrics(gauge, { pods: () => podCount(context), isConnected: () => isConnected.value, health });
  removeInterruptedClones().catch((thrown: unknown) =>
    log.warn("cannot remove interrupted Git clones from /var/tmp", { error: messageOf(thrown) }),
  );
  const socketPath = engineSocketPath(process.env);
  const logs = new PodLogs({
    ...context,
    runtime: await openRuntime(socketPath),
    budget: context.upkeep.keptLogs,
    linkDirectory: systemLogDirectory,
    findKeptDirectory: () => keptLogsDirectory(socketPath),
  });
  const hardware = hardwareReader(clock);
  const keptLogs = () => logs.keptDirectory();
  const { images, uplink, directories } = services;
  const carrier = countingCarrier(context);
  const backupJobs = new Lazy(async (): Promise<BackupJobServer> => {
    const { openBackupJobs } = await import("../../../capabilities/backups/linux/serve-backup-job.ts");
    return openBackupJobs({ ...context, services: { directories, claimUse: () => claimUse } });
  });
  let claimUse: ClaimUse | undefined;
  const agent = await startAgent(
    { ...context, log: log.with({ room: "agent" }) },
    {
      dataDir,
      cloneRepository,
      directoryUse,
      mounts: boardMounts,
      archiver: tarArchiver,
      nameResolution: services.nameResolution,
      unreachable: services.unreachable,
      directories,
      runtime: logs.runtime,
      dropKeptLogs: () => logs.dropKept(),
      network: networkAfterNames(context),
      streams: {
        devices: async () => JSON.stringify({ devices: await (await deviceFiles()).scan() }),
        carrier,
        dialler: podDialler(clock),
        meter: boardMeter,
        metrics,
        hardware,
        keptLogs,
        receiveImage: images.receive,
        uplink: async () => JSON.stringify(await uplink.current()),
        serveBackup: async (stream, signal) => (await backupJobs.get())(stream, signal),
      },
      manifests: manifestSources(board.staticPods),
      dataSpace: () => readDiskSpace(dataDir),
      boardCapacity: async () => readBoardCapacity(),
      apiAddress: serviceRangeOf(board.identity.serviceCidr).apiAddress,
      extensions: services.extensions,
    },
  );
  claimUse = agent;
  const stopping = new AbortController();
  startMeasuring(context, carrier, gauge, stopping.signal);
  const serving = serveLocalCommands({ "end-pods": agent.endPodsBeforeEngine }, stopping.signal).catch(
    (error: unknown) => log.warn("`bramble end-pods` cannot reach this process", { error: messageOf(error) }),
  );
  return {
    pods: agent,
    claimUse,
    async stop() {
      stopping.abort(new Error("the board is stopping"));
      await Promise.all([agent[Symbol.asyncDispose](), serving, logs.stop()]);
    },
  };
}

type Carrier = HomeStreamCarrier & HomeTelemetryCarrier;

/** The link, which tells the uplink's part of its streams and measurements. */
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
      traffic.send({ kind: "telemetry", bytes: payload.length });
      link.sendTelemetry(payload);
    },
  };
}

/** Pods get their network once names are answered, so that a first process finds what it looks for. */
function networkAfterNames({ services: { network, awaitsNames }, clock }: Context): PodNetwork {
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

/** How many pods of the slice have not ended. */
function podCount({ desired }: Context): number {
  const { pods, mirrorPods } = desired.slice.value.view;
  return [...pods.values(), ...mirrorPods].filter((pod) => !isPodFinished(pod)).length;
}

/** Sends measurements to the board's home, unless the configuration says never. */
function startMeasuring(context: Context, carrier: Carrier, gauge: BoardGauge, signal: AbortSignal): void {
  const { board, services, isConnected } = context;
  const intervalMs = board.telemetry.telemetryIntervalMs;
  if (intervalMs === 0) return;
  const mesh = meshGauge({ traffic: () => services.network.traffic().catch(() => []) });
  const volumes = new VolumeGauge({
    clock: context.clock,
    diskSpace: readLocalDiskSpace,
    directoryUse,
    volumesDirectory: join(board.directory.path, "volumes"),
    volumes: () => context.desired.slice.value.view.persistentVolumes.filter(({ status }) => status.phase === "Bound"),
  });
  const measuring = new MeasurementSender(
    {
      ...context,
      carrier,
      gauge,
      mesh,
      volumes,
      uplink: () => services.uplink.last(),
      podCount: () => podCount(context),
      intervalMs,
    },
    signal,
  );
  isConnected.subscribe((connected) => connected && measuring.homeFound());
}
