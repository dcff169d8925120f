/** Keeps the board's tunnel, bridge, routes and rules up to date with the fleet's Nodes. */

import { messageOf } from "#lib/errors.ts";
import { type Fault, FaultError } from "#lib/parts/fault.ts";
import { type Outcome, type PartContext, PartLoop } from "#lib/parts/part-loop.ts";
import { sameJson } from "#lib/same-json.ts";
import { type ReportRefusal, RulesRefused, refusalFaults } from "./kernel-support/ports.ts";
import { KeyRotation } from "./key-rotation.ts";
import {
  bridgeName,
  type ForwardFilter,
  type InterfaceAddress,
  type Links,
  mtuBytes,
  type NetworkProbes,
  type PeerNote,
  type PeerRecord,
  type QuietPathPorts,
  type RuleTable,
  rulesProbeMs,
  stepMsMax,
  type Tunnel,
  type TunnelPeer,
  type TunnelTraffic,
  tunnelName,
} from "./ports.ts";
import { PathKeeper } from "./reachability/path-keeper.ts";
import type { QuietPathsOptions } from "./reachability/quiet-paths.ts";
import { reconcileBridge, reconcileRoutingRules, reconcileTunnel } from "./reconcile-mesh.ts";
import { type Mesh, type MeshNode, type MeshPeer, type MeshVoter, meshFingerprint, planMesh } from "./render/mesh.ts";
import { isDoorbell, renderKeepalives } from "./render/peer-changes.ts";
import { type Routes, readRoutes, renderRuleTable } from "./render/rule-table.ts";
import { attachedNetworks } from "./render/segment-sizes.ts";

export interface BoardMeshPorts extends PartContext {
  readonly tunnel: Tunnel;
  readonly peerRecord: PeerRecord;
  readonly links: Links;
  readonly ruleTable: RuleTable;
  readonly forwardFilter: ForwardFilter;
  readonly probes: NetworkProbes;
}

export interface BoardMeshOptions {
  /** The name of the board's own Node. */
  readonly node: string;
  /** The range of all boards' pod prefixes, `10.42.0.0/16`. */
  readonly podCidrFleet: string;
  /** The range of Service addresses, such as `10.43.0.0/16`. */
  readonly serviceCidr: string;
  readonly quietPaths: QuietPathPorts & QuietPathsOptions;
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
  /** The MTU of the route to this board. */
  readonly mtu: number;
}

const meshFailed: Fault = {
  reason: "PodNetworkFailed",
  message: "the bridge, routes or rules of the pod network cannot be set up",
  remedy: "see bramble doctor on the board",
  condition: "NetworkUnavailable",
};

const bridgeDamage = `the bridge ${bridgeName} was down or gone, or had lost a route`;

/** Interval of checks of the tunnel's peers and routes, for changes that the probe does not see. */
const checkMs = 60_000;
/** Only every fifth check covers the bridge and the rules: listing them starts a process, and probes find damage sooner. */
const checksPerFullCheck = 5;
/** Interval of checks while the board replaces its key. */
const newKeyCheckMs = 5_000;
const probesPerTunnelProbe = 6;

export class BoardMesh {
  readonly #ports: BoardMeshPorts;
  readonly #options: BoardMeshOptions;
  readonly #onChecked: (podCidr: string) => void;
  readonly #rotation: KeyRotation;
  readonly #keeper: PathKeeper;
  readonly #loop: PartLoop;
  /** The peers' endpoints by public key, as their Nodes had them at the last check. */
  readonly #declared = new Map<string, string>();
  #publicKey: string;
  #routes: Routes;
  #nodes: readonly MeshNode[] | undefined;
  #voters: readonly MeshVoter[] = [];
  #knownFacts = "";
  #podCidr: string | undefined;
  #peersByKey: ReadonlyMap<string, MeshPeer> = new Map();
  #loggedRejections = "";
  #refusal: RulesRefused | undefined;
  #filterFaults: readonly Fault[] = [];
  #probes = 0;
  #lightChecksLeft = 0;
  /** Whether packets wait for the next check. */
  #isUrgent = false;
  #isFullCheckPutOff = false;
  /** The board's own addresses, as of the last full check. */
  #addresses: readonly InterfaceAddress[] = [];
  /** Whether the tunnel had too few peers when its counters were last read. */
  #lacksPeers = false;
  #areSessionsLost = false;
  readonly #mtuLimits = new Map<string, number>();
  #mtus: ReadonlyMap<string, number> = new Map();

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
    const { quietPaths, onAnnotations = () => {} } = options;
    const hurry = () => this.#hurry();
    this.#keeper = new PathKeeper({ ...quietPaths, clock: ports.clock, onAnnotations, hurry });
    const probe = { everyMs: rulesProbeMs, runsBeforeReconcile: true, run: () => this.#probeForDamage() };
    const reconcile = (damage: string | undefined) =>
      this.#reconcile(damage).catch((error: unknown) => {
        this.#lightChecksLeft = 0;
        throw error;
      });
    this.#loop = new PartLoop(
      { name: "mesh", failure: meshFailed, reconcileMsMax: stepMsMax, reconcile, probe },
      ports,
    );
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
    const publicKey = await ports.tunnel.publicKey();
    // Ignore a failure: the first check retries and reports the cause. This board's pods can run meanwhile.
    await ports.tunnel.open().catch(() => {});
    // Start from the rules that an earlier process left in the kernel. They stay until they are replaced.
    const routes = readRoutes((await ports.ruleTable.read()) ?? "");
    return new BoardMesh(ports, options, { publicKey, routes }, onChecked);
  }

  get publicKey(): string {
    return this.#publicKey;
  }

  /** Sets the fleet's Nodes and voters, and updates the mesh if a relevant field has changed. */
  update(nodes: readonly MeshNode[], voters: readonly MeshVoter[]): void {
    const facts = `${meshFingerprint(nodes)}\n${JSON.stringify(voters)}`;
    // The slice changes with every pod, but the mesh depends only on a few fields of Nodes.
    if (facts === this.#knownFacts) return;
    this.#knownFacts = facts;
    this.#nodes = nodes;
    this.#voters = voters;
    this.check();
  }

  setUnreachable(nodes: ReadonlySet<string>): void {
    this.#keeper.paths.setUnreachable(nodes);
    this.#hurry();
    this.check();
  }

  setConnected(isConnected: boolean): void {
    this.#keeper.setConnected(isConnected);
    this.#hurry();
  }

  hear(from: string, note: PeerNote): void {
    this.#keeper.paths.hear(from, note);
    this.#hurry();
  }

  async greetPeers(): Promise<void> {
    const args = Array.from(this.#peersByKey.values()).flatMap(({ node, publicKey, via, quiet }) => {
      const isDirect = via === undefined || quiet.isVoter;
      return isDirect ? renderKeepalives(publicKey, this.#keeper.keepaliveSecondsOf(node)) : [];
    });
    if (args.length === 0) return;
    await this.#ports.tunnel.setFromNewAddress(args).catch((error: unknown) => {
      this.#ports.log.warn("cannot send this board's address to its peers", { cause: messageOf(error) });
    });
  }

  async readTraffic(): Promise<readonly NodeTraffic[]> {
    const counters = await this.#ports.tunnel.traffic();
    this.#lacksPeers = counters.length < this.#peersByKey.size;
    if (this.#keeper.paths.hasWoken(counters)) this.#hurry();
    return counters.flatMap(({ publicKey, ...traffic }) => {
      const peer = this.#peersByKey.get(publicKey);
      if (peer === undefined) return [];
      const { node, podCidr, via } = peer;
      return [{ node, podCidr, via, mtu: this.#mtus.get(node) ?? mtuBytes, ...traffic }];
    });
  }

  /** Checks everything now, because another program may have changed it. */
  check(): void {
    this.#lightChecksLeft = 0;
    this.#loop.wake();
  }

  renewSessions(): void {
    this.#areSessionsLost = true;
    this.check();
  }

  /** Resets a board's peer, after it has not answered packets for a long time. */
  giveUp(node: string): void {
    this.#keeper.paths.giveUp(node);
    this.#loop.wake();
  }

  /** Sets or removes the MTU limit of the route to a board. Resolves with the route's new MTU. */
  async limitMtu(node: string, mtu: number | undefined): Promise<number> {
    if (mtu === undefined) this.#mtuLimits.delete(node);
    else this.#mtuLimits.set(node, mtu);
    this.check();
    await this.#loop.whenIdle();
    return this.#mtus.get(node) ?? mtuBytes;
  }

  /** Changes where the API's address and the name server's address are routed. */
  updateRoutes(change: Partial<Routes>): void {
    const routes = { ...this.#routes, ...change };
    if (sameJson(routes, this.#routes)) return;
    this.#routes = routes;
    this.check();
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
    await this.#leaveDoorbell().catch((error: unknown) => {
      this.#ports.log.warn("cannot give idle peers their own endpoints back", { cause: messageOf(error) });
    });
    this.#keeper.stop();
  }

  /** Nobody answers the doorbell from now on, but a peer's own endpoint may work. */
  async #leaveDoorbell(): Promise<void> {
    const peers = this.#peersByKey;
    if (!peers.values().some(({ quiet }) => quiet.shielded === "peer")) return;
    const { tunnel } = this.#ports;
    const args = ((await tunnel.peers()) ?? []).flatMap(({ publicKey, endpoint }) => {
      const declared = peers.get(publicKey)?.endpoint;
      return isDoorbell(endpoint) && declared !== undefined ? ["peer", publicKey, "endpoint", declared] : [];
    });
    if (args.length > 0) await tunnel.set(args);
  }

  /** Checks the tunnel before anything else. */
  #hurry(): void {
    if (this.#podCidr === undefined) return;
    this.#isUrgent = true;
    this.#loop.wake();
  }

  async #probeForDamage(): Promise<string | undefined> {
    if (this.#podCidr === undefined) return undefined;
    const { probes } = this.#ports;
    // Runs the slow check first, so that the results of the fast ones are still current when they are reported.
    const hasRules = await probes.hasRules("mesh");
    const routes = probes.routeCounts();
    // The bridge needs two routes: one to the board's pods, and one to Services.
    if ((routes.get(bridgeName) ?? 0) < 2) return bridgeDamage;
    if ((routes.get(tunnelName) ?? 0) < this.#peersByKey.size)
      return `the tunnel ${tunnelName} was down or gone, or had lost a route`;
    if (!probes.forwardsPackets()) return "another program switched off net.ipv4.ip_forward";
    if (!hasRules) return "another program removed the rules of the pod network";
    this.#probes += 1;
    if (this.#probes % probesPerTunnelProbe !== 0) return undefined;
    if (await probes.isTunnelFrozen()) return "wireguard-go was frozen";
    // Reads the peers again, because the last read may have overlapped a change.
    if (!this.#lacksPeers) return undefined;
    await this.readTraffic();
    return this.#lacksPeers ? `another program removed peers from ${tunnelName}` : undefined;
  }

  async #reconcile(damage: string | undefined): Promise<Outcome> {
    const nodes = this.#nodes;
    if (nodes === undefined) return {};
    const { node: self, podCidrFleet: fleetCidr } = this.#options;
    const lostRelays = this.#keeper.paths.lostRelays;
    const mesh = planMesh({ self, ownPublicKey: this.#publicKey, fleetCidr, nodes, voters: this.#voters, lostRelays });
    this.#logRejections(mesh);
    const podCidr = mesh.ownCidr;
    if (podCidr === undefined) return {};
    const { tunnel, links } = this.#ports;
    const isFull = this.#beginCheck(damage);
    if (this.#areSessionsLost && this.#peersByKey.size > 0) {
      this.#areSessionsLost = false;
      // Remove all peers to force new handshakes. They are added again below.
      await tunnel.set([...this.#peersByKey.keys()].flatMap((key) => ["peer", key, "remove"]));
    }
    // Writes the rules first, so that a flushed table is restored even if a link cannot be set up.
    const [ofRules] = await Promise.allSettled([isFull && this.#writeRules(podCidr)]);
    if (isFull) await this.#checkBridge(podCidr, damage);
    const steer = (actual: readonly TunnelPeer[]) => this.#keeper.steer(mesh, actual);
    const known = { declared: this.#declared, mtuLimits: this.#mtuLimits, steer };
    const [ofTunnel] = await Promise.allSettled([
      reconcileTunnel(tunnel, links, { ...known, ...mesh, podCidr, addresses: this.#addresses }),
    ]);
    await links.forwardPackets();
    if (ofRules.status === "rejected") throw ofRules.reason;
    if (isFull) this.#filterFaults = await this.#openDockerFilter(mesh);
    if (this.#filterFaults.length > 0) this.#lightChecksLeft = 0;
    this.#onChecked(podCidr);
    this.#podCidr = podCidr;
    if (ofTunnel.status === "rejected") throw this.#tunnelFailure(mesh, ofTunnel.reason);
    this.#mtus = ofTunnel.value;
    const peers = this.#keeper.routedPeers(mesh);
    this.#peersByKey = new Map(peers.map((peer) => [peer.publicKey, peer]));
    await this.#ports.peerRecord.write(peers);
    const isKeySettled = await this.#rotateKey(nodes);
    const { faults, againMs } = await this.#keeper.finish(mesh);
    return {
      faults: [...this.#filterFaults, ...faults],
      againMs: Math.min(againMs, isKeySettled ? checkMs : newKeyCheckMs),
    };
  }

  /** Returns whether this check covers the bridge and the rules. If it is urgent, the next one does that. */
  #beginCheck(damage: string | undefined): boolean {
    const isUrgent = this.#isUrgent && damage === undefined && !this.#isFullCheckPutOff;
    this.#isUrgent = false;
    const isFull = damage !== undefined || this.#lightChecksLeft === 0;
    this.#isFullCheckPutOff = isUrgent && isFull;
    if (this.#isFullCheckPutOff) this.#loop.wake();
    if (!isUrgent) this.#lightChecksLeft = (isFull ? checksPerFullCheck : this.#lightChecksLeft) - 1;
    return isFull && !isUrgent;
  }

  async #checkBridge(podCidr: string, damage: string | undefined): Promise<void> {
    const { addresses, wasChanged } = await reconcileBridge(this.#ports.links, { ...this.#options, podCidr });
    this.#addresses = addresses;
    // On a slow board a check takes seconds, so it may meet damage that came after its probe.
    const wasMissedByProbe = wasChanged && podCidr === this.#podCidr && damage !== bridgeDamage;
    if (wasMissedByProbe) this.#ports.health.recordRepair("mesh", bridgeDamage);
  }

  async #writeRules(podCidr: string): Promise<void> {
    const flatCidrs = [this.#options.podCidrFleet, this.#options.serviceCidr];
    this.#refusal = undefined;
    const isBesideVpn = await reconcileRoutingRules(this.#ports.links, flatCidrs);
    const attachedCidrs = attachedNetworks(await this.#ports.links.addresses().catch(() => this.#addresses));
    await this.#ports.ruleTable
      .ensure(renderRuleTable({ podCidr, flatCidrs, attachedCidrs, isBesideVpn, ...this.#routes }))
      .catch((error: unknown) => {
        if (error instanceof RulesRefused) this.#refusal = error;
        throw error;
      });
  }

  /** Builds the fault for a failed tunnel update. The tunnel still carries packets for the peers that it has. */
  #tunnelFailure({ peers }: Mesh, cause: unknown): FaultError {
    const isCutOff = peers.length > 0 && !this.#ports.probes.routeCounts().has(tunnelName);
    const effect = isCutOff ? "pods cannot reach other boards" : "pods cannot reach boards that join or move";
    return new FaultError({
      reason: "TunnelFailed",
      message: `${effect}, because the WireGuard tunnel cannot be set up: ${messageOf(cause)}`,
      remedy: "see bramble doctor on the board",
      condition: isCutOff ? "NetworkUnavailable" : "Degraded",
    });
  }

  /** Lets pod traffic through Docker's filter. A failure blocks nothing else: on many boards that filter drops nothing. */
  async #openDockerFilter({ own }: Mesh): Promise<readonly Fault[]> {
    try {
      await this.#ports.forwardFilter.accept({ relays: own.isVoter });
      return [];
    } catch (error) {
      return refusalFaults([`Docker's packet filter may drop the packets of pods: ${messageOf(error)}`]);
    }
  }

  /** Runs the next step of a key rotation, if one is due. Returns true if no further step is pending. */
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
