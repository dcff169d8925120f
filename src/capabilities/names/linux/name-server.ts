/**
 * Keeps one name server running and answering. A running server is never reconfigured: a new one starts beside it on
 * another port, and the old one ends once the new one has the zones and the board's rules direct queries to it.
 */
import { createHash } from "node:crypto";
import { delay, pulseMs } from "#lib/clock.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { type Outcome, type PartContext, PartLoop } from "#lib/parts/part-loop.ts";
import { FreezeDetector } from "#platform/host/frozen-process.ts";
import { endProcess, isRunning } from "#platform/host/lasting-process.ts";
import { listKernelDirectory } from "#platform/host/measurements/kernel-text.ts";
import { ServerRenewal } from "#platform/host/server-renewal.ts";
import { renderServerConfig, type ServerConfig } from "../board/server-config.ts";
import { askNameServer } from "./ask-name-server.ts";
import { detectSupportedSettings, startServer } from "./server-process.ts";
import { type RecordedServer, writeServerRecord } from "./server-record.ts";
import type { NameServerAddress } from "./zone-primary.ts";

/** The name server's possible ports. It listens on the bridge's address, where other programs rarely do. */
const ports = [10_053, 10_054, 10_055, 10_056] as const;
const answersWithinMs = 15_000;
const askMs = 500;
const pauseMs = 20;
/** The old server runs this much longer, for queries that were routed to it before the rules changed. */
const drainMs = 10_000;
/** Only every nth probe sends a DNS query. The others just check that the process exists. */
const probesPerQuery = 6;
const probeAnswerMs = 2_000;
/** After this many failures in a row, pods should use the board's own resolver. */
const failuresMax = 3;

const notRunning: Fault = {
  reason: "NameServerFailed",
  message: "pods cannot resolve the names of Services, because the board's name server does not work",
  remedy: "see bramble doctor on the board",
  condition: "Degraded",
};

export type WantedServer = Omit<ServerConfig, "port">;

interface IdentifiedServer extends WantedServer {
  /** The digest of the server's configuration, without the port. */
  readonly digest: string;
}

export interface NameServerOptions extends PartContext {
  readonly recordPath: string;
  /** Called with a new server once it answers. Queries and zone changes must go to that server from then on. */
  readonly onAnswering: (server: NameServerAddress) => void;
  /** Reports whether pods may rely on the name server. */
  readonly onTrust: (isTrusted: boolean) => void;
}

export class NameServer {
  readonly #options: NameServerOptions;
  /** The active server comes first; the others are stopping or starting. */
  #servers: readonly RecordedServer[];
  #wanted: IdentifiedServer | undefined;
  #drainEndsAtMs = 0;
  #failures = 0;
  readonly #loop: PartLoop;
  readonly #silence = new FreezeDetector();
  readonly #renewal: ServerRenewal;
  #probes = 0;
  /** The fewest files that the current server has had open. */
  #filesMin = Number.POSITIVE_INFINITY;

  /** Takes over the `servers` that an earlier bramble process started. */
  constructor(servers: readonly RecordedServer[], options: NameServerOptions) {
    this.#servers = servers;
    this.#options = options;
    this.#renewal = new ServerRenewal("unbound", options);
    this.#loop = new PartLoop(
      {
        name: "names",
        failure: notRunning,
        reconcile: (damage, signal) => this.#reconcile(damage, signal),
        probe: { everyMs: pulseMs, run: () => this.#probe() },
      },
      options,
    );
  }

  setWanted(wanted: WantedServer): void {
    const digest = hashServerConfig(wanted);
    if (digest === this.#wanted?.digest) return;
    this.#wanted = { ...wanted, digest };
    this.#loop.wake();
  }

  /** Whether unbound is waiting for a resolver. Each such query holds a socket, so this counts open files. */
  isWaiting(): boolean {
    const [current] = this.#servers;
    const files = current === undefined ? 0 : listKernelDirectory(`/proc/${current.pid}/fd`).length;
    if (files > 0) this.#filesMin = Math.min(this.#filesMin, files);
    return files > this.#filesMin;
  }

  /** Stops supervising the name server but leaves it running, because pods need it while bramble is down. */
  stop(): Promise<void> {
    return this.#loop.stop();
  }

  async #probe(): Promise<string | undefined> {
    const { clock } = this.#options;
    const [current] = this.#servers;
    if (current === undefined || !isRunning(current)) return "the name server had exited";
    this.#probes += 1;
    if (this.#probes % probesPerQuery !== 0 && !this.#silence.isSuspect) return undefined;
    const askedMs = clock.monotonicMs();
    // Query `localhost`, which unbound answers itself even while its resolvers are slow.
    if ((await askNameServer(current, "localhost", "A", probeAnswerMs)) !== undefined) this.#silence.end();
    else if (this.#silence.recordTimeout([current.pid], askedMs, clock.monotonicMs()))
      return "the name server was frozen";
    if (!this.#silence.isSuspect && this.#renewal.check(current.pid)) this.#loop.wake();
    return undefined;
  }

  async #reconcile(damage: string | undefined, signal: AbortSignal): Promise<Outcome> {
    const { onTrust, clock } = this.#options;
    const wanted = this.#wanted;
    const [current] = this.#servers;
    if (wanted === undefined) return {};
    if (damage === undefined && current?.config === wanted.digest && isRunning(current)) {
      await this.#stopOldServers(current, wanted.primaryPort);
      const faults = await this.#renewal.renewIfDue(() => this.#replaceServer(wanted, signal));
      return { faults, againMs: this.#servers.length > 1 ? this.#drainEndsAtMs - clock.monotonicMs() : undefined };
    }
    try {
      await this.#replaceServer(wanted, signal);
    } catch (error) {
      this.#failures += 1;
      if (!signal.aborted && (this.#failures === failuresMax || error instanceof UsageError)) onTrust(false);
      throw error;
    }
    this.#failures = 0;
    this.#silence.end();
    onTrust(true);
    return { againMs: drainMs };
  }

  async #replaceServer(wanted: IdentifiedServer, signal: AbortSignal): Promise<void> {
    const { log, onAnswering, clock } = this.#options;
    const others = this.#servers.filter(isRunning);
    // Try a different port after each failure, because another program may hold one.
    const free = ports.filter((port) => !others.some((other) => other.port === port));
    const port = free[this.#failures % free.length] ?? ports[0];
    const { address } = wanted;
    const { explain, ...started } = await startServer(
      renderServerConfig({ ...wanted, port }, await detectSupportedSettings()),
      log,
    );
    const next: RecordedServer = { ...started, address, port, config: wanted.digest };
    await this.#saveServerRecord([...others, next], wanted.primaryPort);
    try {
      await this.#waitUntilAnswering(next, wanted.zones, signal);
    } catch (error) {
      endProcess(next, "SIGKILL");
      await this.#saveServerRecord(others, wanted.primaryPort);
      throw new Error(await explain(messageOf(error)), { cause: error });
    }
    await this.#saveServerRecord([next, ...others], wanted.primaryPort);
    log.info("the name server of this board is ready", { address, port });
    // Count the idle server's open files now, before pods send queries.
    this.#filesMin = Number.POSITIVE_INFINITY;
    this.isWaiting();
    onAnswering({ address, port });
    this.#drainEndsAtMs = clock.monotonicMs() + drainMs;
  }

  async #waitUntilAnswering(server: RecordedServer, zones: readonly string[], signal: AbortSignal): Promise<void> {
    const { clock } = this.#options;
    const deadlineMs = clock.monotonicMs() + answersWithinMs;
    for (const zone of zones) {
      while ((await queryZoneSerial(server, zone)) === undefined) {
        if (!isRunning(server)) throw new Error("ended before it answered");
        if (clock.monotonicMs() > deadlineMs) throw new Error(`does not answer for ${zone}`);
        await delay(clock, pauseMs, signal);
      }
    }
  }

  async #stopOldServers(current: RecordedServer, primaryPort: number): Promise<void> {
    const others = this.#servers.slice(1);
    if (others.length === 0 || this.#options.clock.monotonicMs() < this.#drainEndsAtMs) return;
    for (const server of others) endProcess(server, "SIGKILL");
    await this.#saveServerRecord([current], primaryPort);
  }

  async #saveServerRecord(servers: readonly RecordedServer[], primaryPort: number): Promise<void> {
    this.#servers = servers;
    await writeServerRecord(this.#options.recordPath, { primaryPort, servers: [...servers] });
  }
}

/** The zone's serial number on the server; undefined while the server does not have the zone. */
export async function queryZoneSerial(server: NameServerAddress, zone: string): Promise<number | undefined> {
  const answer = await askNameServer(server, zone.slice(0, -1), "SOA", askMs);
  const [record] = answer?.answers ?? [];
  return record?.type === "SOA" ? record.data.serial : undefined;
}

function hashServerConfig(wanted: WantedServer): string {
  return createHash("sha256")
    .update(renderServerConfig({ ...wanted, port: 0 }, []))
    .digest("hex")
    .slice(0, 16);
}
