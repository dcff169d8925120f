/** Keeps the board's tunnel, bridge, routes and rules up to date with the fleet's Nodes. */

import type { Clock } from "../lib/clock.ts";
import { messageOf } from "../lib/errors.ts";
import type { Logger } from "../lib/logger.ts";
import { sameJson } from "../lib/same-json.ts";
import { type ReportRefusal, RulesRefused } from "./kernel-support/ports.ts";
import { KeyRotation } from "./key-rotation.ts";
import type { ForwardFilter, Links, PeerRecord, RuleTable, Tunnel, TunnelPeer, TunnelTraffic } from "./ports.ts";
import { PathWatch } from "./reachability/path-watch.ts";
import { reconcileMesh } from "./reconcile-mesh.ts";
import { type Mesh, type MeshNode, type MeshPeer, meshFacts, planMesh } from "./render/mesh.ts";
import { renderGreetings } from "./render/peer-changes.ts";
import { readPathReport, writePathReport } from "./render/relays.ts";
import { type Routes, readRoutes } from "./render/rule-table.ts";
import { RetryingLoop } from "./retrying-loop.ts";

export interface BoardMeshPorts {
  readonly tunnel: Tunnel;
  readonly peerRecord: PeerRecord;
  readonly links: Links;
  readonly ruleTable: RuleTable;
  readonly forwardFilter: ForwardFilter;
  readonly clock: Clock;
  readonly log: Logger;
}

export interface BoardMeshOptions {
  /** The name of the board's own Node. */
  readonly node: string;
  /** The range of all boards' pod prefixes, `10.42.0.0/16`. */
  readonly podCidrFleet: string;
  /** `10.43.0.0/16` */
  readonly serviceCidr: string;
  /** Interval of keep-alive packets to peers, which keep the mapping of a NAT router open. */
  readonly keepaliveSeconds?: number;
  /** Called with annotations for the board's Node when its key or its paths to other boards have changed. */
  readonly onAnnotations?: (annotations: Readonly<Record<string, string>>) => void;
  /** Called for each object that does not work as declared, because the kernel refuses its rules. */
  readonly onRefusal?: ReportRefusal;
}

export interface NodeTraffic extends Omit<TunnelTraffic, "publicKey"> {
  readonly node: string;
  /** The board's pod prefix. */
  readonly podCidr: string;
  /** The board that forwards packets to this one; undefined if they go there directly. */
  readonly via: string | undefined;
}

const retryMs = 2_000;
/**
 * Interval of checks for changes by others: a flushed rule set, a deleted link, or a Docker engine that was installed
 * later.
 */
const checkMs = 60_000;
/** Interval of checks while a new peer has made no handshake. */
const newPeerCheckMs = 5_000;

export class BoardMesh {
  readonly #ports: BoardMeshPorts;
  readonly #options: BoardMeshOptions;
  readonly #onChecked: (podCidr: string) => void;
  readonly #rotation: KeyRotation;
  readonly #paths: PathWatch;
  readonly #loop: RetryingLoop;
  /** The peers' endpoints by public key, as their Nodes had them at the last check. */
  readonly #declared = new Map<string, string>();
  #publicKey: string;
  #routes: Routes;
  #nodes: readonly MeshNode[] | undefined;
  #voters: readonly string[] = [];
  #knownFacts = "";
  #podCidr: string | undefined;
  #peersByKey: ReadonlyMap<string, MeshPeer> = new Map();
  #loggedRejections = "";
  #refusal: RulesRefused | undefined;
  #filterRefusal: string | undefined;
  #cancelCheck = () => {};

  private constructor(
    ports: BoardMeshPorts,
    options: BoardMeshOptions,
    found: { readonly publicKey: string; readonly routes: Routes },
    onChecked: (podCidr: string) => void,
  ) {
    this.#ports = ports;
    this.#options = options;
    this.#onChecked = onChecked;
    this.#publicKey = found.publicKey;
    this.#routes = found.routes;
    this.#rotation = new KeyRotation(ports.tunnel);
    this.#paths = new PathWatch(options.node, options.keepaliveSeconds);
    this.#loop = new RetryingLoop({
      attempt: () => this.#attempt(),
      onFailure: (error) => {
        this.#refusal = error instanceof RulesRefused ? error : undefined;
        if (this.#refusal !== undefined) options.onRefusal?.({ kind: "Node" }, this.#refusal.message);
      },
      logCause: (cause) => ports.log.warn("cannot update the board's network, will retry", { cause }),
      retryMs,
      clock: ports.clock,
    });
  }

  /**
   * Creates the tunnel. The rest follows with the first `update` that contains the board's pod prefix. `onChecked` is called
   * after every check of the bridge, the routes and the rules.
   */
  static async open(
    ports: BoardMeshPorts,
    options: BoardMeshOptions,
    onChecked: (podCidr: string) => void,
  ): Promise<BoardMesh> {
    const publicKey = await ports.tunnel.open();
    // Rules of an earlier process stay until they are replaced.
    const routes = readRoutes((await ports.ruleTable.read()) ?? "");
    return new BoardMesh(ports, options, { publicKey, routes }, onChecked);
  }

  get publicKey(): string {
    return this.#publicKey;
  }

  /** See `BoardNetwork`, as for the next three. */
  update(nodes: readonly MeshNode[], voters: readonly string[]): void {
    const facts = `${meshFacts(nodes)}\n${voters.join()}`;
    // The slice changes with every pod, but the mesh depends only on a few fields of Nodes.
    if (facts === this.#knownFacts) return;
    this.#knownFacts = facts;
    this.#nodes = nodes;
    this.#voters = voters;
    this.#loop.kick();
  }

  setUnreachable(nodes: ReadonlySet<string>): void {
    this.#paths.setUnreachable(nodes);
    this.#loop.kick();
  }

  async greetPeers(): Promise<void> {
    const args = renderGreetings(this.#peersByKey.keys(), this.#options.keepaliveSeconds);
    if (args.length === 0) return;
    await this.#ports.tunnel.setFromNewAddress(args).catch((error: unknown) => {
      this.#ports.log.warn("cannot send this board's address to its peers", { cause: messageOf(error) });
    });
  }

  async traffic(): Promise<readonly NodeTraffic[]> {
    return (await this.#ports.tunnel.traffic()).flatMap(({ publicKey, ...traffic }) => {
      const peer = this.#peersByKey.get(publicKey);
      return peer === undefined ? [] : [{ node: peer.node, podCidr: peer.podCidr, via: peer.via, ...traffic }];
    });
  }

  /** Changes where the API's address and the name server's address lead. */
  lead(change: Partial<Routes>): void {
    const routes = { ...this.#routes, ...change };
    if (sameJson(routes, this.#routes)) return;
    this.#routes = routes;
    this.#loop.kick();
  }

  /** The board's pod prefix, once there is a bridge for it. Throws `RulesRefused` if the kernel cannot run pods' networks. */
  async podCidr(): Promise<string | undefined> {
    if (this.#podCidr === undefined) await this.#loop.whenIdle();
    if (this.#podCidr === undefined && this.#refusal !== undefined) throw this.#refusal;
    return this.#podCidr;
  }

  /** The pod prefix of another board. */
  podCidrOf(node: string): string | undefined {
    return Array.from(this.#peersByKey.values()).find((peer) => peer.node === node)?.podCidr;
  }

  async stop(): Promise<void> {
    await this.#loop.stop();
    this.#cancelCheck();
  }

  async #attempt(): Promise<void> {
    this.#cancelCheck();
    if (this.#nodes === undefined) return;
    const nextMs = await this.#check(this.#nodes);
    this.#cancelCheck = this.#ports.clock.after(nextMs, () => this.#loop.kick());
  }

  /** Returns the time until the next check. */
  async #check(nodes: readonly MeshNode[]): Promise<number> {
    const { node: self, podCidrFleet: fleetCidr } = this.#options;
    const mesh = planMesh({ self, ownPublicKey: this.#publicKey, fleetCidr, nodes });
    this.#logRejections(mesh);
    const podCidr = mesh.ownCidr;
    if (podCidr === undefined) return checkMs;
    const isLost = (node: string) => this.#paths.isLost(node, this.#ports.clock.monotonicMs());
    const routes = { podCidr, ...this.#routes };
    const peersBefore = await reconcileMesh(this.#ports, this.#options, mesh, routes, {
      declared: this.#declared,
      isLost,
    });
    await this.#openFilter(nodes);
    this.#onChecked(podCidr);
    this.#podCidr = podCidr;
    this.#peersByKey = new Map(mesh.peers.map((peer) => [peer.publicKey, peer]));
    await this.#ports.peerRecord.write(mesh.peers);
    const areAllHeard = await this.#checkPaths(mesh, nodes, peersBefore);
    const isKeySettled = await this.#rotateKey(nodes);
    return areAllHeard && isKeySettled ? checkMs : newPeerCheckMs;
  }

  /** A failure holds up nothing else: on many boards Docker's filter drops no packets. */
  async #openFilter(nodes: readonly MeshNode[]): Promise<void> {
    const relays = nodes.some(({ metadata }) => readPathReport(metadata.annotations).relayed.length > 0);
    try {
      await this.#ports.forwardFilter.accept({ relays });
      this.#filterRefusal = undefined;
    } catch (error) {
      const cause = `Docker's packet filter may drop the packets of pods: ${messageOf(error)}`;
      if (cause !== this.#filterRefusal) this.#ports.log.warn("cannot open Docker's filter", { cause });
      this.#filterRefusal = cause;
      this.#options.onRefusal?.({ kind: "Node" }, cause);
    }
  }

  /** Publishes changed paths. Returns whether every new peer has been heard. */
  async #checkPaths(mesh: Mesh, nodes: readonly MeshNode[], tunnelPeers: readonly TunnelPeer[]): Promise<boolean> {
    const nowMs = this.#ports.clock.monotonicMs();
    const { report, awaited } = this.#paths.look({ mesh, nodes, voters: this.#voters, tunnelPeers, nowMs });
    if (awaited.length > 0) await this.#ports.tunnel.set(renderGreetings(awaited, this.#options.keepaliveSeconds));
    if (report !== undefined) this.#options.onAnnotations?.(writePathReport(report));
    return awaited.length === 0;
  }

  /** Takes a step of the key's rotation, if one is due. Returns whether none will follow. */
  async #rotateKey(nodes: readonly MeshNode[]): Promise<boolean> {
    const own = nodes.find(({ metadata }) => metadata.name === this.#options.node)?.metadata.annotations ?? {};
    const { publicKey, annotations, isSettled } = await this.#rotation.step(own, this.#ports.clock.monotonicMs());
    if (publicKey !== undefined) {
      this.#publicKey = publicKey;
      this.#ports.log.info("this board has a new WireGuard key");
      await this.greetPeers();
    }
    if (annotations !== undefined) this.#options.onAnnotations?.(annotations);
    return isSettled;
  }

  #logRejections({ rejected }: Mesh): void {
    const text = JSON.stringify(rejected);
    if (text === this.#loggedRejections) return;
    this.#loggedRejections = text;
    for (const { node, reason } of rejected) this.#ports.log.warn("Node is not added to the mesh", { node, reason });
  }
}
