/** The interfaces through which the network changes its board; implemented in `platform`. */

import type { Lan } from "#api/board-place.ts";
import { pulseMs } from "#lib/clock.ts";
import type { Canary } from "./render/canary.ts";
import type { MeshPeer } from "./render/mesh.ts";

/** Interface names: Linux allows 15 characters. */
export const bridgeName = "bramble0";
export const tunnelName = "bramble-wg";
export const tableName = "bramble";
/** The MTU of the bridge, tunnel and pods: Ethernet's 1500 minus WireGuard's 60 to 80 bytes. Routes may use less. */
export const mtuBytes = 1420;

/** The time after which a step counts as stuck. It is short enough to report a hanging command before its timeout. */
export const stepMsMax = 18_000;
/** The interval of probes for removed rules. It lets the board restore them within 2 s. */
export const rulesProbeMs = pulseMs;

/** A WireGuard peer as the interface has it. */
export interface TunnelPeer {
  readonly publicKey: string;
  /**
   * The peer's address, such as `10.99.0.2:51820`; undefined if unknown. May differ from the configured one, because
   * WireGuard follows a peer that moves.
   */
  readonly endpoint: string | undefined;
  /** The prefixes routed to the peer, such as `10.42.2.0/24`. */
  readonly allowedIps: readonly string[];
  readonly keepaliveSeconds: number | undefined;
  /** The time of the last handshake, in seconds since 1970; undefined before the first one. */
  readonly handshakeSeconds: number | undefined;
  readonly receivedBytes: number;
  readonly sentBytes: number;
}

/** Counters of one peer. */
export interface TunnelTraffic {
  readonly publicKey: string;
  readonly endpoint: string | undefined;
  /** The time of the last handshake, in seconds since 1970; undefined before the first one. */
  readonly handshakeSeconds: number | undefined;
  readonly receivedBytes: number;
  readonly sentBytes: number;
}

/** The board's WireGuard interface. */
export interface Tunnel {
  /** The board's public key. Creates the key pair if there is none. */
  publicKey(): Promise<string>;
  /**
   * Creates the interface with the board's key, or adopts that of an earlier process, and sets it up. Throws `UsageError` if
   * neither the kernel nor `wireguard-go` can create it, or if its port is taken.
   */
  open(): Promise<void>;
  /** Returns the public part of the next key, which will replace the current one. Creates it if missing and `isWanted`. */
  nextKey(options: { readonly isWanted: boolean }): Promise<string | undefined>;
  /** Replaces the board's key by the next one, and returns its public part. Sessions with all peers begin anew. */
  adoptNextKey(): Promise<string>;
  /** Returns the current peers; undefined if the interface is missing, or its settings were changed. */
  peers(): Promise<readonly TunnelPeer[] | undefined>;
  /** The counters of all peers since the interface was created. */
  traffic(): Promise<readonly TunnelTraffic[]>;
  /** Runs `wg set bramble-wg` with these arguments. */
  set(args: readonly string[]): Promise<void>;
  /** Runs `wg set` after the board's address has changed, so that the tunnel sends nothing more from the old one. */
  setFromNewAddress(args: readonly string[]): Promise<void>;
  close(): Promise<void>;
}

/** The loopback address of the doorbell. */
export const doorbellAddress = "127.66.0.4";

/** A socket on this board that stands in for the endpoint of a peer. A handshake there shows that packets wait for the peer. */
export interface Doorbell {
  /** Opens the socket, unless it is open. Returns its address and port. */
  open(onRing: () => void): Promise<string>;
  close(): void;
}

/** What one board tells another through the voters; `src/protocol/tunnel-notes.ts` has the meanings. */
export type PeerNote = "call" | "hangUp" | "seen" | "unseen";

/** What a board needs for paths that are silent while they are not used. */
export interface QuietPathPorts {
  readonly doorbell: Doorbell;
  /** Never throws. The note may be lost. */
  readonly sendNote: (note: PeerNote, to: readonly string[]) => void;
  readonly readLan: () => Promise<Lan>;
  /** The addresses with which this board and its pods have connections. Never rejects. */
  readonly listTalkers: () => Promise<readonly string[]>;
}

/** Records the board name of each WireGuard peer, for commands that run in other processes. */
export interface PeerRecord {
  /** Records the peers. Writes nothing if they have not changed. */
  write(peers: readonly MeshPeer[]): Promise<void>;
  remove(): Promise<void>;
}

export interface Route {
  /** The destination prefix, such as `10.42.2.0/24`. */
  readonly prefix: string;
  /** The source address, such as `10.42.1.1`. */
  readonly source: string | undefined;
  /** The route's MTU; undefined if it uses the interface's MTU. */
  readonly mtu?: number | undefined;
}

/** An IPv4 address of the board. */
export interface InterfaceAddress {
  readonly link: string;
  readonly address: string;
  /** The length of the network's prefix. */
  readonly bits: number;
  /** The interface's MTU. */
  readonly mtu: number;
}

export interface RoutingRule {
  readonly priority: number;
  /** A prefix, or `all`. */
  readonly destination: string;
  /** The priority to which the rule jumps. */
  readonly goto: number | undefined;
  /** Whether the rule does nothing. */
  readonly isNop: boolean;
}

/** The board's links, addresses and routes, as shown by `ip`. */
export interface Links {
  /** The addresses of all links. */
  addresses(): Promise<readonly InterfaceAddress[]>;
  /** IPv4 addresses with their prefix length (`10.42.1.1/24`); undefined if the link does not exist. */
  addressesOf(link: string): Promise<readonly string[] | undefined>;
  routesVia(link: string): Promise<readonly Route[]>;
  /** Empty if the kernel has only one routing table. */
  routingRules(): Promise<readonly RoutingRule[]>;
  /** Runs lines of `ip -batch`. Throws at the first that fails, and runs no others. */
  batch(lines: readonly string[]): Promise<void>;
  /** Lets the board forward packets between its interfaces, and from its own 127.0.0.1 to pods. */
  forwardPackets(): Promise<void>;
}

/** Bramble's own nftables table. */
export interface RuleTable {
  /** Replaces the table with `ruleset` in one transaction, unless the kernel already has it. May throw `RulesRefused`. */
  ensure(ruleset: string): Promise<void>;
  /** The table as the kernel prints it; undefined if there is none, or if it cannot be listed. */
  read(): Promise<string | undefined>;
  remove(): Promise<void>;
}

/** Docker's chain for the forwarding rules of others, on boards where Docker filters forwarded packets. */
export interface ForwardFilter {
  /**
   * Accepts the packets of pods, and with `relays` those between two other boards. Does nothing if there is no such
   * chain. If a rule is refused, it adds the others and throws an error with cause and remedy.
   */
  accept(options: { readonly relays: boolean }): Promise<void>;
  /** Adds or removes the rule that accepts connections to Services and host ports from outside the fleet. */
  acceptExposed(isWanted: boolean): Promise<void>;
  withdraw(): Promise<void>;
}

/** Kernel checks that start no process, and so can run every second. */
export interface NetworkProbes {
  /** False if the table was flushed or deleted. */
  hasRules(canary: Canary): Promise<boolean>;
  /** The number of routes by link. A link that is down has none. */
  routeCounts(): ReadonlyMap<string, number>;
  forwardsPackets(): boolean;
  /** Whether wireguard-go is frozen. The kernel's WireGuard cannot freeze. */
  isTunnelFrozen(): Promise<boolean>;
}

/** A network namespace, as `ip` takes it: a process in it, or the path of a file that holds it. */
export type Netns = number | string;

/** The state of both ends of a pod's veth link. */
export interface PodLinkState {
  readonly hostLinkExists: boolean;
  readonly sandboxAddresses: readonly string[];
  readonly sandboxHasDefaultRoute: boolean;
}

/** Links between the bridge and the network namespaces of sandboxes. */
export interface PodLinks {
  state(hostLink: string, netns: Netns): Promise<PodLinkState>;
  /** Whether the link is a port of the bridge, and both of its ends are up. Starts no process. */
  isOnBridge(hostLink: string): boolean;
  /** Runs lines of `ip -batch` on the board. */
  batch(lines: readonly string[]): Promise<void>;
  /** Runs lines of `ip -batch` in the sandbox's network namespace. */
  batchInside(netns: Netns, lines: readonly string[]): Promise<void>;
  /** The names of the board's links that start with `prefix`. */
  linksNamed(prefix: string): Promise<readonly string[]>;
}
