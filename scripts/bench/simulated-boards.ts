/** Boards without containers, for a real fleet: real certificates, real links and real agents over a simulated engine. */
import { join } from "node:path";
import { MeasurementSender } from "#agent/telemetry/send-measurements.ts";
import { defaultPorts } from "#api/services/kept-ports.ts";
import { SimulatedRuntime } from "#capabilities/demo/board/simulated-runtime.ts";
import { joinFleet } from "#daemon/commands/join.ts";
import { inParallel } from "#lib/in-parallel.ts";
import type { JoinToken } from "#lib/join-token.ts";
import { silentLogger } from "#lib/logger.ts";
import { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { readBoardFacts } from "#platform/host/measurements/board-facts.ts";
import { boardGauge } from "#platform/host/measurements/board-gauge.ts";
import { systemClock, systemRandom } from "#platform/host/system-clock.ts";
import { MqttAgentLink } from "#platform/mqtt/mqtt-agent-link.ts";
import { startTestAgent } from "#test/support/agent/start-test-agent.ts";
import { TestMounts, TestSliceStore } from "#test/support/agent/test-board.ts";

const joinsAtOnce = 8;
/** They share one process: while it is busy, the voter must not take a thousand boards for lost. */
const keepAliveSeconds = 60;
const environment = { clock: systemClock, random: systemRandom, log: silentLogger };

export interface SimulatedBoards {
  /** `pi-1` and so on. */
  readonly names: readonly string[];
  readonly image: string;
  readonly measureEveryMs: number;
  /** Any voter's API, `10.99.0.1:6443`. */
  readonly server: string;
  readonly token: JoinToken;
  /** For what they keep on disk. */
  readonly directory: string;
}

/** Joins the boards and runs their agents in this process until the signal. Resolves when all have joined. */
export async function runSimulatedBoards(boards: SimulatedBoards, signal: AbortSignal): Promise<void> {
  const facts = await readBoardFacts(boards.directory);
  await inParallel(boards.names, joinsAtOnce, async (name) => {
    const dataDir = join(boards.directory, name);
    const { server, token } = boards;
    const address = "127.0.0.1";
    await joinFleet({ dataDir, name, address, ports: defaultPorts, server, token, voter: false });
    const files = new FleetDirectory(dataDir);
    const [{ fleet, voters }, credentials] = await Promise.all([files.readIdentity(), files.readPki()]);
    const link = new MqttAgentLink({
      fleet,
      node: name,
      clock: systemClock,
      random: systemRandom,
      logger: silentLogger,
      credentials: () => credentials,
      keepAliveSeconds,
    });
    const agent = await startTestAgent({
      ...environment,
      node: name,
      dataDir,
      runtime: new SimulatedRuntime({ clock: systemClock, images: [boards.image] }),
      mounts: new TestMounts(),
      link,
      sliceStore: new TestSliceStore(),
      facts,
      address,
    });
    signal.addEventListener("abort", () => void agent[Symbol.asyncDispose](), { once: true });
    const measuring = new MeasurementSender(
      {
        ...environment,
        carrier: link,
        gauge: boardGauge(dataDir),
        mesh: { peers: async () => [] },
        podCount: () => 1,
        intervalMs: boards.measureEveryMs,
      },
      signal,
    );
    link.onConnection((connected) => {
      if (connected) measuring.onHomeFound();
    });
    signal.addEventListener("abort", () => link.close(), { once: true });
    link.setVoters(voters);
  });
}
