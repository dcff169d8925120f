/** Throughput and round trips between two network namespaces, by iperf3 and by a small program. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { z } from "zod";
import { runCommandWithPrefix } from "#platform/host/run-command.ts";
import { leaves } from "./leftovers.ts";
import { cpuSeconds } from "./process-figures.ts";
import { quantile } from "./statistics.ts";

const roundTrips = fileURLToPath(new URL("round-trips.ts", import.meta.url));
const echoPort = 7001;
const streamPort = 7002;
const timesSchema = z.array(z.number());
const receivedSchema = z.object({ bits_per_second: z.number(), bytes: z.number() });
const streamSchema = z.object({ end: z.object({ sum_received: receivedSchema }) });

/** Network namespaces as paths on this machine, and where the server is for the client. */
export interface Path {
  readonly client: string;
  readonly server: string;
  readonly address: string;
}

export interface PathFigures {
  readonly megabits: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /**
   * Processor time of the path's tunnels for each MB of the stream, which other load changes little. Undefined where the
   * kernel carries the packets.
   */
  readonly tunnelMsPerMb: number | undefined;
}

export class MeasuredPath {
  readonly #path: Path;
  readonly #servers: readonly ChildProcess[];
  readonly #tunnels: readonly number[];
  readonly #ended: () => void;

  private constructor(path: Path, servers: readonly ChildProcess[], tunnels: readonly number[]) {
    this.#path = path;
    this.#tunnels = tunnels;
    this.#servers = servers;
    this.#ended = leaves(() => this.#end());
  }

  /** `tunnels` are the processes of wireguard-go on both boards, if there are any. */
  static async open(path: Path, tunnels: readonly number[] = []): Promise<MeasuredPath> {
    const echo = startIn(path.server, process.execPath, roundTrips, "serve", String(echoPort));
    const stream = startIn(path.server, "iperf3", "--server", "--port", String(streamPort), "--forceflush");
    const measured = new MeasuredPath(path, [echo, stream], tunnels);
    await Promise.all([echo, stream].map((server) => firstOutput(server)));
    return measured;
  }

  async measure(seconds: { readonly stream: number; readonly roundTrips: number }): Promise<PathFigures> {
    const { client, address } = this.#path;
    const run = runCommandWithPrefix("nsenter", `--net=${client}`);
    const stream = ["--client", address, "--port", `${streamPort}`, "--time", `${seconds.stream}`];
    const tunnelSeconds = () => this.#tunnels.reduce((sum, pid) => sum + cpuSeconds(pid), 0);
    const before = tunnelSeconds();
    const { sum_received: received } = streamSchema.parse(JSON.parse(await run(["iperf3", "--json", ...stream]))).end;
    const tunnelMs = (tunnelSeconds() - before) * 1_000;
    const exchanges = [roundTrips, address, String(echoPort), String(seconds.roundTrips)];
    const ms = timesSchema.parse(JSON.parse(await run([process.execPath, ...exchanges])));
    return {
      megabits: received.bits_per_second / 1e6,
      p50Ms: quantile(ms, 0.5),
      p99Ms: quantile(ms, 0.99),
      tunnelMsPerMb: this.#tunnels.length === 0 ? undefined : tunnelMs / (received.bytes / 1e6),
    };
  }

  close(): void {
    this.#end();
    this.#ended();
  }

  #end(): void {
    for (const server of this.#servers) server.kill("SIGKILL");
  }
}

/** Ends with this process at the latest, as its standard input does, or when it is killed. */
export function startIn(network: string, ...command: readonly string[]): ChildProcess {
  return spawn("nsenter", [`--net=${network}`, ...command], { stdio: ["pipe", "pipe", "inherit"] });
}

async function firstOutput(server: ChildProcess): Promise<void> {
  if (server.stdout === null) throw new Error("its output is read");
  const isReady = once(server.stdout, "data").then(() => true);
  const hasEnded = once(server, "exit").then(() => false);
  if (!(await Promise.race([isReady, hasEnded]))) throw new Error(`${server.spawnargs.join(" ")} ended at once`);
}
