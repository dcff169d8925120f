/** Starts and removes name resolution on a board: its zones and its name server. */
import type { BoardServiceChange } from "../../../api/services/board-service.ts";
import { clusterDomain } from "../../../api/services/cluster-dns.ts";
import { defaultServiceRange } from "../../../api/services/service-range.ts";
import type { PartContext } from "../../../lib/parts/part-loop.ts";
import { endProcess, isRunning } from "../../../platform/host/lasting-process.ts";
import { podZone } from "../board/answer-query.ts";
import { FleetZones } from "../board/fleet-zones.ts";
import type { Zone } from "../board/zone.ts";
import { NameServer, serialOf, type WantedServer } from "./name-server.ts";
import { hasServerProgram } from "./server-process.ts";
import { asOutdated, readServerRecord, removeServerRecord } from "./server-record.ts";
import { type NameServerAddress, ZonePrimary, type ZonePrimaryOptions } from "./zone-primary.ts";

const defaultRecordPath = "/run/bramble/name-server.json";
/** Only root may listen there, so that no other program can answer queries while this process is not running. */
const primaryPorts = [653, 654, 655, 656] as const;

export interface NamesOptions extends PartContext {
  /** Prefixes whose addresses have names: of pods and of Services. */
  readonly prefixes: readonly string[];
  /** At which pods find the name server; that of `defaultServiceRange` unless given. */
  readonly address?: string;
  /** Where the board's rules should route queries to `address`. */
  readonly onServer: (server: NameServerAddress) => void;
  /** Whether pods may rely on the board's name server; said at the start and whenever it changes. */
  readonly onTrust: (isTrusted: boolean) => void;
  readonly recordPath?: string;
}

/** How the board looks from the name server. */
export type NamesSettings = Pick<WantedServer, "address" | "clients" | "forwarders" | "own">;

export interface Names {
  /** The first change holds everything; the server of an earlier process goes on answering until it comes. */
  update(change: BoardServiceChange): void;
  setBoards(boards: Parameters<FleetZones["setBoards"]>[0]): void;
  setSettings(settings: NamesSettings): void;
  /** The resolvers for names outside the fleet. */
  readonly forwarders: readonly string[];
  /** Whether a query of a pod waits for one of them now. */
  isWaiting(): boolean;
  /** Leaves the name server running. */
  stop(): Promise<void>;
}

/** Rejects where no port on loopback is left to hand out the zones at. */
export async function startNames(options: NamesOptions): Promise<Names> {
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
  const primary = await openPrimary(record?.primaryPort, { zones, domain: clusterDomain, clock });
  let answering: NameServerAddress | undefined;
  const routeTo = (server: NameServerAddress) => {
    answering = server;
    onServer(server);
    primary.tell(server);
  };
  let servers = record?.servers ?? [];
  const [adopted] = servers;
  if (adopted !== undefined && isRunning(adopted)) {
    if (await continueSerials(adopted, book.zones)) routeTo(adopted);
    else {
      // unbound ignores zones with a serial number below its own. Pods use this server until its replacement answers.
      options.log.info("the name server does not say which names it has, so it is replaced");
      servers = servers.map(asOutdated);
      onServer(adopted);
    }
  }
  onTrust(hasServerProgram());
  const server = new NameServer(servers, { ...options, recordPath, onAnswering: routeTo });
  let settings: NamesSettings | undefined;
  const wantServer = () => {
    if (!isComplete || settings === undefined) return;
    server.want({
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
      if (answering !== undefined) primary.tell(answering);
      if (isFirst) wantServer();
    },
    setBoards(boards) {
      if (book.setBoards(boards).length > 0 && answering !== undefined) primary.tell(answering);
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
export async function removeNames(recordPath = defaultRecordPath): Promise<void> {
  for (const server of (await readServerRecord(recordPath))?.servers ?? []) endProcess(server, "SIGKILL");
  await removeServerRecord(recordPath);
}

/** Makes each zone newer than the server's copy of it. False if the server does not answer for one of them. */
async function continueSerials(server: NameServerAddress, zones: readonly Zone[]): Promise<boolean> {
  for (const zone of zones) {
    const serial = await serialOf(server, zone.name);
    if (serial === undefined) return false;
    zone.raiseSerialAbove(serial);
  }
  return true;
}

/** At the port that a running server knows, if possible: another port means another server. */
async function openPrimary(known: number | undefined, options: ZonePrimaryOptions): Promise<ZonePrimary> {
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
