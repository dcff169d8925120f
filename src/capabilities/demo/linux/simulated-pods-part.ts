/** The real agent of a demo's board, with a simulated engine, network and measurements. */

import {
  agentExtensionList,
  claimDriverService,
  jobsMarkFeed,
  nameResolutionFeed,
  podsService,
  streamServersList,
  volumeUseService,
} from "#agent/agent-services.ts";
import { RestartRecords } from "#agent/engine/restart-records.ts";
import { withRestarts } from "#agent/engine/with-restarts.ts";
import type { PodNetwork } from "#agent/ports/network.ts";
import type { Runtime } from "#agent/ports/runtime.ts";
import { startAgent } from "#agent/start-agent.ts";
import type { StreamPorts } from "#agent/streams/open-streams.ts";
import { StreamRefusal } from "#agent/streams/stream-refusal.ts";
import { type StreamServers, textServer } from "#agent/streams/stream-servers.ts";
import { PodUsageWatch } from "#agent/telemetry/pod-usage-watch.ts";
import type { BoardGauge } from "#agent/telemetry/ports.ts";
import { MeasurementSender } from "#agent/telemetry/send-measurements.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import { unreachableFeed } from "#network/network-services.ts";
import { type BoardPart, definePart } from "#platform/board/board-part.ts";
import { simulatedPodsExtension } from "../board/simulate-pod.ts";
import { simulatedHardware, simulateGauge } from "../board/simulated-machine.ts";
import { explainLimit } from "../contract/explain-limit.ts";
import type { Peculiarity } from "../contract/plan-boards.ts";
import type { ConfinedSystem } from "./confined-system.ts";

const network: PodNetwork = { attach: async () => [], adopt() {}, isAttached: () => true, detach: async () => {} };

const refuse = (deed: string) => () => Promise.reject(new StreamRefusal("BadRequest", explainLimit(deed)));

const servers: StreamServers = {
  hardware: textServer(async () => JSON.stringify(simulatedHardware)),
  backup: refuse("make or read backups"),
  devices: refuse("use devices"),
  imageUpload: refuse("load images"),
  metrics: refuse("measure a board for Prometheus"),
  remoteAccess: refuse("open a shell or a tunnel on a board"),
  uplink: refuse("count an uplink's traffic"),
  volumeFiles: refuse("show or change a volume's files"),
  volumeRead: refuse("copy data"),
  volumeRemove: refuse("copy data"),
  volumeWrite: refuse("copy data"),
};

export function simulatedPodsPart(
  runtime: Runtime,
  system: ConfinedSystem,
  peculiarity: Peculiarity | undefined,
): BoardPart {
  return definePart({
    name: "pods",
    needs: {
      extensions: agentExtensionList,
      claims: claimDriverService,
      volumeUse: volumeUseService,
      streams: streamServersList,
      nameResolution: nameResolutionFeed,
      unreachable: unreachableFeed,
      jobsMark: jobsMarkFeed,
    },
    gives: { pods: podsService },
    async start(context) {
      const { board, services, desired, link, isConnected, clock, random } = context;
      const podCount = () => [...desired.slice.value.view.pods.values()].filter((pod) => !isPodFinished(pod)).length;
      const gauge = simulateGauge(clock, random, podCount, peculiarity);
      const runs = withRestarts(runtime, await RestartRecords.open(board.directory.path, context.log));
      const usage = new PodUsageWatch(({ id }) => runs.usage(id), clock);
      const agent = await startAgent(context, {
        ...services,
        dataDir: board.directory.path,
        runtime: runs,
        network,
        mounts: system.mounts,
        directoryUse: system.directoryUse,
        streams: {
          carrier: link,
          servers: Object.assign({}, ...services.streams, servers),
          dialler: { dial: refuse("connect to a port") },
          meter: meterOf(gauge),
        },
        extensions: [...services.extensions, () => usage, () => simulatedPodsExtension],
        manifests: [],
        whenLinkOpens: Promise.resolve(),
        spareSpace: undefined,
        cloneRepository: undefined,
        archiver: undefined,
        dataSpace: undefined,
        boardCapacity: undefined,
        apiAddress: undefined,
      });
      const stopping = new AbortController();
      const measuring = new MeasurementSender(
        {
          ...context,
          carrier: link,
          gauge,
          mesh: { peers: async () => [] },
          volumes: services.volumeUse,
          usage: () => usage.read(),
          podCount,
          jobsMark: () => services.jobsMark.value,
          intervalMs: board.telemetry.telemetryIntervalMs,
        },
        stopping.signal,
      );
      services.jobsMark.subscribe(() => measuring.onNews());
      isConnected.subscribe((connected) => connected && measuring.onHomeFound());
      return {
        pods: agent,
        async stop() {
          stopping.abort(new Error("the board is stopping"));
          await agent[Symbol.asyncDispose]();
        },
      };
    },
  });
}

function meterOf(gauge: BoardGauge): StreamPorts["meter"] {
  return {
    async read() {
      const { cpu, memory } = await gauge.read();
      return { cpuNs: Math.round(cpu.busyMs * 1e6), memoryBytes: memory.usedBytes };
    },
  };
}
