/** Starts and removes name resolution on a board: its zones and its name server. */
import type { BoardServiceChange } from "#api/services/board-service.ts";
import { clusterDomain } from "#api/services/cluster-dns.ts";
import { defaultServiceRange } from "#api/services/service-range.ts";
import type { PartContext } from "#lib/parts/part-loop.ts";
import { endProcess, isRunning } from "#platform/host/lasting-process.ts";
import { podZone } from "../board/answer-query.ts";
import { FleetZones } from "../board/fleet-zones.ts";
import type { Zone } from "../board/zone.ts";
import { NameServer, queryZoneSerial, type WantedServer } from "./name-server.ts";
import { hasServerProgram } from "./server-process.ts";
import { markServerOutdated, readServerRecord, removeServerRecord } from "./server-record.ts";
import { type NameServerAddress, ZonePrimary, type ZonePrimaryOptions } from "./zone-primary.ts";

const defaultRecordPath = "/run/bramble/name-server.json";
/** Privileged ports, so that no other user's program can answer queries while this process is not running. */
const primaryPorts = [653, 654, 655, 656] as const;

export interface NamesOptions extends PartContext {
  /** Prefixes whose addresses have names: of pods and of Services. */
  readonly prefixes: readonly string[];
  /** The name server's address for pods; by default that of `defaultServiceRange`. */
  readonly address?: string;
  /** Called with the server to which the board's rules should route queries for `address`. */
  readonly onServer: (server: NameServerAddress) => void;
  /** Whether pods may rely on the board's name server. Called at the start and after each change. */
  readonly onTrust: (isTrusted: boolean) => void;
  readonly recordPath?: string;
}

/** The board's network settings that the name server needs. */
export type NamesSettings = Pick<WantedServer, "address" | "clients" | "forwarders" | "own">;

export interface Names {
  /** Applies a change of Services; the first must list them all. Until then, an earlier process's server answers. */
  update(change: BoardServiceChange): void;
  setBoards(boards: Parameters<FleetZones["setBoards"]>[0]): void;
  setPods(pods: Parameters<FleetZones["setPods"]>[0]): void;
  setSettings(settings: NamesSettings): void;
  /** The resolvers for names outside the fleet. */
  readonly forwarders: readonly string[];
  /** Whether a query of a pod is waiting for one of those resolvers. */
  isWaiting(): boolean;
  /** Stops serving zone transfers, but leaves the name server running. */
  stop(): Promise<void>;
}

/** Starts name resolution on this board. Rejects if no loopback port is free to serve the zones. */
export async function startNameResolution(options: NamesOptions): Promise<Names> {
  const {
    prefixes,
    address = defaultServiceRange.dnsAddress,
    clock,
    onServer,
    onTrust,
    recordPath = defaultRecordPath,
  } = options;
  const book = new FleetZones({ domain: clusterDomain, address, prefixes });
  let isComplete = false;
  const record = await readServerRecord(recordPath);
  const zones = () => (isComplete ? book.zones : []);
  const primary = await openZonePrimary(record?.primaryPort, { zones, domain: clusterDomain, clock });
  let answering: NameServerAddress | undefined;
  const routeTo = (server: NameServerAddress) => {
    answering = server;
    onServer(server);
    primary.notify(server);
  };
  let servers = record?.servers ?? [];
  const [adopted] = servers;
  if (adopted !== undefined && isRunning(adopted)) {
    if (await raiseSerials(adopted, book.zones)) routeTo(adopted);
    else {
      // Replace the server, because unbound may ignore zones with a lower serial number. Pods use it until then.
      options.log.info("the name server does not report which names it serves, replacing it");
      servers = servers.map(markServerOutdated);
      onServer(adopted);
    }
  }
  onTrust(hasServerProgram());
  const server = new NameServer(servers, { ...options, recordPath, onAnswering: routeTo });
  let settings: NamesSettings | undefined;
  const wantServer = () => {
    if (!isComplete || settings === undefined) return;
    server.setWanted({
      ...settings,
      zones: book.zones.map(({ name }) => name),
      computedZone: podZone(clusterDomain),
      primaryPort: primary.port,
    });
  };
  return {
    update(change) {
      book.update(change);
      const isFirst = !isComplete;
      isComplete = true;
      if (answering !== undefined) primary.notify(answering);
      if (isFirst) wantServer();
    },
    setBoards(boards) {
      if (book.setBoards(boards).length > 0 && answering !== undefined) primary.notify(answering);
    },
    setPods(pods) {
      if (book.setPods(pods).length > 0 && answering !== undefined) primary.notify(answering);
    },
    setSettings(next) {
      settings = next;
      wantServer();
    },
    get forwarders() {
      return settings?.forwarders ?? [];
    },
    isWaiting: () => server.isWaiting(),
    async stop() {
      await server.stop();
      await primary.close();
    },
  };
}

/** Ends the name servers of a board on which bramble does not run any more. */
export async function removeNameServers(recordPath = defaultRecordPath): Promise<void> {
  for (const server of (await readServerRecord(recordPath))?.servers ?? []) endProcess(server, "SIGKILL");
  await removeServerRecord(recordPath);
}

/** Raises each zone's serial number above the server's. False if the server does not answer for one of the zones. */
async function raiseSerials(server: NameServerAddress, zones: readonly Zone[]): Promise<boolean> {
  for (const zone of zones) {
    const serial = await queryZoneSerial(server, zone.name);
    if (serial === undefined) return false;
    zone.raiseSerialAbove(serial);
  }
  return true;
}

/** Starts the zone transfer server, preferably on the previous port: a new port requires restarting unbound. */
async function openZonePrimary(known: number | undefined, options: ZonePrimaryOptions): Promise<ZonePrimary> {
  const candidates = new Set([...(known === undefined ? [] : [known]), ...primaryPorts]);
  let failure: unknown;
  for (const port of candidates) {
    try {
      return await ZonePrimary.open(port, options);
    } catch (error) {
      failure = error;
    }
  }
  throw failure;
}
