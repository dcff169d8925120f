/** An MqttBridge beside a Mosquitto bridge that saves every message: rate, bytes on the disk, and memory by backlog. */
import { mkdirSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { BridgeProcess, bundleBridge } from "#test/support/capabilities/bridges/bridge-process.ts";
import { startMosquittoBridge } from "#test/support/capabilities/bridges/mosquitto-bridge.ts";
import { SensorClient } from "#test/support/capabilities/bridges/sensor-client.ts";
import { Door } from "#test/support/platform/mqtt/door.ts";
import { Mosquitto } from "#test/support/platform/mqtt/mosquitto.ts";
import { nodeFlags } from "../releasing/node-flags.ts";
import { type BenchRun, isChosen } from "./bench-run.ts";
import { compareClients } from "./bridge-client.ts";
import { closedLoop } from "./closed-loop.ts";
import { leaves } from "./leftovers.ts";
import { type LoopDisk, makeLoopDisk } from "./loop-disk.ts";
import { mallocSettings } from "./our-voter.ts";
import { residentMb } from "./process-figures.ts";
import { median } from "./statistics.ts";

const payload = "x".repeat(100);
const keptBytes = 256 * 2 ** 20;
const fillClients = 100;
const asOnBoards = { execArgv: [...nodeFlags], env: { ...process.env, ...mallocSettings } };
const savesEveryMessage = ["autosave_on_changes true", "autosave_interval 1", "max_queued_messages 0"];

const systems = ["Bramble", "Mosquitto"] as const;
type System = (typeof systems)[number];

interface Load {
  readonly name: string;
  readonly clients: number;
  /** The messages that wait at the start, during an outage. With 0, the destination is reachable. */
  readonly backlog: number;
}

const loads: readonly Load[] = [
  { name: "20 clients, connected", clients: 20, backlog: 0 },
  { name: "20 clients, backlog of 10,000", clients: 20, backlog: 10_000 },
  { name: "1 client, backlog of 10,000", clients: 1, backlog: 10_000 },
];

interface Setup {
  readonly bench: BenchRun;
  readonly bundle: string;
  readonly disk: LoopDisk;
  readonly reachablePort: number;
  readonly unreachablePort: number;
}

interface Figures {
  readonly perSecond: number;
  /** The bytes that reach the device for each message, with the file system's journal. */
  readonly writtenBytes: number;
  /** The size of the files with the backlog of the start. */
  readonly fileBytes: number;
}

export async function readings(bench: BenchRun): Promise<void> {
  const bundle = await bundleBridge(bench.directory);
  const disk = await makeLoopDisk(bench.directory, "readings");
  const destination = await Mosquitto.startWith("allow_anonymous true\nset_tcp_nodelay true");
  const forget = leaves(() => destination.close());
  const brokenLink = await Door.open(destination.endpoint.port);
  brokenLink.shut();
  try {
    const setup = { bench, bundle, disk, reachablePort: destination.endpoint.port, unreachablePort: brokenLink.port };
    const rates = isChosen(bench, "rates") ? await compareLoads(setup) : undefined;
    const memory = isChosen(bench, "memory") ? await compareBacklogs(setup) : undefined;
    const client = isChosen(bench, "client") ? await compareClients(destination.endpoint) : undefined;
    bench.keep({ rates, memory, client });
  } finally {
    brokenLink.close();
    await destination.close();
    forget();
    await disk.remove();
  }
}

async function compareLoads(setup: Setup): Promise<Record<string, Record<System, Figures[]>>> {
  const results: Record<string, Record<System, Figures[]>> = {};
  console.log("goals: 5 × Mosquitto's rate with 20 clients; 0.1 × its written bytes with a backlog");
  for (const load of loads) {
    const rounds: Record<System, Figures[]> = { Bramble: [], Mosquitto: [] };
    for (let round = 0; round < (setup.bench.quick ? 1 : 3); round += 1) {
      for (const system of systems) rounds[system].push(await measureLoad(setup, system, load));
    }
    results[load.name] = rounds;
    console.log(`\n${load.name}`);
    printRow("messages a second", rounds, "perSecond");
    printRow("bytes written a message", rounds, "writtenBytes");
    if (load.backlog > 0) printRow("bytes in files", rounds, "fileBytes");
  }
  return results;
}

function printRow(title: string, rounds: Record<System, Figures[]>, figure: keyof Figures): void {
  const list = (system: System) => rounds[system].map((figures) => figures[figure]);
  const ratio = median(list("Bramble").map((ours, round) => ours / (list("Mosquitto")[round] ?? Number.NaN)));
  const cells = systems.map((system) => `${system} ${median(list(system)).toFixed(0).padStart(8)}`);
  console.log(`  ${title.padEnd(25)}${cells.join("   ")}   × ${ratio.toPrecision(2)}`);
}

let directoryCount = 0;

function makeDirectory({ disk }: Setup): string {
  directoryCount += 1;
  const directory = join(disk.directory, String(directoryCount));
  mkdirSync(directory);
  return directory;
}

async function startSystem(setup: Setup, system: System, directory: string, destinationPort: number) {
  if (system === "Mosquitto") {
    const mosquitto = await startMosquittoBridge(directory, destinationPort, ...savesEveryMessage);
    return { port: mosquitto.endpoint.port, stop: () => mosquitto.close() };
  }
  const bridge = await BridgeProcess.start(setup.bundle, { directory, destinationPort, keptBytes }, asOnBoards);
  return { port: bridge.port, stop: () => bridge.kill() };
}

async function measureLoad(setup: Setup, system: System, { clients, backlog }: Load): Promise<Figures> {
  const { bench, disk, reachablePort, unreachablePort } = setup;
  const directory = makeDirectory(setup);
  const { port, stop } = await startSystem(setup, system, directory, backlog === 0 ? reachablePort : unreachablePort);
  const forget = leaves(stop);
  try {
    const sensors = await Promise.all(
      Array.from({ length: backlog === 0 ? clients : fillClients }, (_, index) =>
        SensorClient.connect(port, `sensor-${index}`),
      ),
    );
    const publish = async (index: number) => {
      if (!(await sensors[index]?.publish(`sensors/${index}`, payload)))
        throw new Error(`${system} has refused a message`);
    };
    for (let sent = 0; sent < backlog; sent += fillClients)
      await Promise.all(sensors.map((_, index) => publish(index)));
    // Mosquitto saves after it has acknowledged.
    await pause(500);
    const fileBytes = sumFileBytes(directory);
    const before = await disk.bytesWritten();
    const { answered, opsPerSecond } = await closedLoop(
      clients,
      { warmUpMs: backlog === 0 ? 4_000 : 0, ms: bench.quick ? 2_000 : 5_000 },
      publish,
    );
    return { perSecond: opsPerSecond, writtenBytes: ((await disk.bytesWritten()) - before) / answered, fileBytes };
  } finally {
    await stop();
    forget();
  }
}

function sumFileBytes(directory: string): number {
  const files = readdirSync(directory, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  return files.reduce(
    (sum, file) => sum + (statSync(join(file.parentPath, file.name), { throwIfNoEntry: false })?.size ?? 0),
    0,
  );
}

async function compareBacklogs(setup: Setup): Promise<Record<string, unknown>> {
  const results: Record<string, unknown> = {};
  console.log("\nmemory of the bridge's process during an outage (goal: the same with each backlog)");
  for (const count of [1_000, 1_000_000]) {
    const opening = { directory: makeDirectory(setup), destinationPort: setup.unreachablePort, keptBytes };
    for (const when of ["after filling", "after a restart"]) {
      const bridge = await BridgeProcess.start(setup.bundle, opening, asOnBoards);
      try {
        if (when === "after filling") await bridge.ask({ type: "fill", count, payloadBytes: payload.length });
        const { resident, live, backlog } = await measureAtRest(bridge);
        const title = `${backlog} messages, ${when}`;
        results[title] = { resident, live };
        console.log(
          `  ${title.padEnd(36)}${resident.toFixed(1)} MB resident, ${live.toFixed(2)} MB of objects and buffers`,
        );
      } finally {
        await bridge.kill();
      }
    }
  }
  return results;
}

/** Collects the garbage first, as a board does when it has become idle. */
async function measureAtRest(bridge: BridgeProcess) {
  await pause(1_000);
  await bridge.ask({ type: "collectGarbage" });
  await pause(1_000);
  const { liveBytes, figures } = await bridge.ask({ type: "report" });
  return { resident: residentMb(bridge.pid), live: liveBytes / 1e6, backlog: figures.backlogMessages };
}
