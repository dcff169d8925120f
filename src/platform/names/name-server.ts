/**
 * Keeps one name server running and answering. A running server is never reconfigured: a new one starts beside it on
 * another port, and the old one ends once the new one has the zones and the board's rules direct queries to it.
 */
import { createHash } from "node:crypto";
import { type Clock, delay, pulseMs, untilNext } from "../../lib/clock.ts";
import { messageOf, UsageError } from "../../lib/errors.ts";
import type { Logger } from "../../lib/logger.ts";
import { renderServerConfig, type ServerConfig } from "../../names/server-config.ts";
import { endProcess, isRunning } from "../host/lasting-process.ts";
import { askNameServer } from "./ask-name-server.ts";
import { knownSettings, startServer } from "./server-process.ts";
import { type RecordedServer, writeServerRecord } from "./server-record.ts";
import type { NameServerAddress } from "./zone-primary.ts";

/** On the bridge's address, where other programs rarely listen. */
const ports = [10_053, 10_054, 10_055, 10_056] as const;
const answersWithinMs = 15_000;
const askMs = 500;
const pauseMs = 20;
/** For questions that were led to the old one before the rules changed. */
const farewellMs = 10_000;
const firstRetryMs = 1_000;
const longestRetryMs = 60_000;
/** After so many failures in a row pods are better off with the board's own resolver. */
const failuresMax = 3;

export type WantedServer = Omit<ServerConfig, "port">;

interface IdentifiedServer extends WantedServer {
  /** Of its configuration, its port aside. */
  readonly digest: string;
}

export interface NameServerOptions {
  readonly recordPath: string;
  readonly clock: Clock;
  readonly log: Logger;
  /** The board's rules should lead there from now on, and changes of zones should be told there. */
  readonly onAnswering: (server: NameServerAddress) => void;
  /** Whether pods may rely on it. */
  readonly onTrust: (isTrusted: boolean) => void;
}

export class NameServer {
  readonly #options: NameServerOptions;
  /** The one that answers comes first; the others are on their way out, or not there yet. */
  #servers: readonly RecordedServer[];
  #wanted: IdentifiedServer | undefined;
  #farewellAtMs = 0;
  #failures = 0;
  /** What the log says already. */
  #complaint = "";
  #running: Promise<void> | undefined;
  readonly #stop = new AbortController();
  #cancelCheck = () => {};

  /** `servers`: those of an earlier process. */
  constructor(servers: readonly RecordedServer[], options: NameServerOptions) {
    this.#servers = servers;
    this.#options = options;
  }

  want(wanted: WantedServer): void {
    this.#wanted = { ...wanted, digest: digestOf(wanted) };
    this.#check();
  }

  /** Leaves the server running: pods need it while this process is away. */
  async stop(): Promise<void> {
    this.#stop.abort();
    this.#cancelCheck();
    await this.#running;
  }

  #check(): void {
    if (this.#running !== undefined || this.#stop.signal.aborted) return;
    this.#cancelCheck();
    this.#running = this.#keep().then((retryMs) => {
      this.#running = undefined;
      const { clock } = this.#options;
      const nextMs = retryMs ?? untilNext(clock, pulseMs);
      if (!this.#stop.signal.aborted) this.#cancelCheck = clock.after(nextMs, () => this.#check());
    });
  }

  /** Returns when to try again, if it failed. */
  async #keep(): Promise<number | undefined> {
    const { log, onTrust } = this.#options;
    const wanted = this.#wanted;
    const [current] = this.#servers;
    if (wanted === undefined) return undefined;
    if (current?.config === wanted.digest && isRunning(current)) {
      await this.#endOthers(current, wanted.primaryPort);
      return undefined;
    }
    try {
      await this.#replace(wanted);
      this.#failures = 0;
      this.#complaint = "";
      onTrust(true);
      return undefined;
    } catch (error) {
      if (this.#stop.signal.aborted) return undefined;
      this.#failures += 1;
      const cause = messageOf(error);
      if (cause !== this.#complaint)
        log.warn("pods cannot resolve the names of Services: this board's name server is not running", { cause });
      this.#complaint = cause;
      if (this.#failures === failuresMax || error instanceof UsageError) onTrust(false);
      return Math.min(firstRetryMs * 2 ** (this.#failures - 1), longestRetryMs);
    }
  }

  async #replace(wanted: IdentifiedServer): Promise<void> {
    const { log, onAnswering, clock } = this.#options;
    const others = this.#servers.filter(isRunning);
    // Another program may have the port.
    const free = ports.filter((port) => !others.some((other) => other.port === port));
    const port = free[this.#failures % free.length] ?? ports[0];
    const { address } = wanted;
    const { explain, ...started } = await startServer(
      renderServerConfig({ ...wanted, port }, await knownSettings()),
      log,
    );
    const next: RecordedServer = { ...started, address, port, config: wanted.digest };
    await this.#record([...others, next], wanted.primaryPort);
    try {
      await this.#untilAnswering(next, wanted.zones);
    } catch (error) {
      endProcess(next);
      await this.#record(others, wanted.primaryPort);
      throw new Error(await explain(messageOf(error)), { cause: error });
    }
    await this.#record([next, ...others], wanted.primaryPort);
    log.info("the name server of this board answers", { address, port });
    onAnswering({ address, port });
    this.#farewellAtMs = clock.monotonicMs() + farewellMs;
  }

  async #untilAnswering(server: RecordedServer, zones: readonly string[]): Promise<void> {
    const { clock } = this.#options;
    const deadlineMs = clock.monotonicMs() + answersWithinMs;
    for (const zone of zones) {
      while ((await serialOf(server, zone)) === undefined) {
        if (!isRunning(server)) throw new Error("ended before it answered");
        if (clock.monotonicMs() > deadlineMs) throw new Error(`does not answer for ${zone}`);
        await delay(clock, pauseMs, this.#stop.signal);
      }
    }
  }

  async #endOthers(current: RecordedServer, primaryPort: number): Promise<void> {
    const others = this.#servers.slice(1);
    if (others.length === 0 || this.#options.clock.monotonicMs() < this.#farewellAtMs) return;
    for (const server of others) endProcess(server);
    await this.#record([current], primaryPort);
  }

  async #record(servers: readonly RecordedServer[], primaryPort: number): Promise<void> {
    this.#servers = servers;
    await writeServerRecord(this.#options.recordPath, { primaryPort, servers: [...servers] });
  }
}

/** Of the zone as the server has it; undefined while it has none. */
export async function serialOf(server: NameServerAddress, zone: string): Promise<number | undefined> {
  const answer = await askNameServer(server, zone.slice(0, -1), "SOA", askMs);
  const [record] = answer?.answers ?? [];
  return record?.type === "SOA" ? record.data.serial : undefined;
}

function digestOf(wanted: WantedServer): string {
  return createHash("sha256")
    .update(renderServerConfig({ ...wanted, port: 0 }, []))
    .digest("hex")
    .slice(0, 16);
}
