/**
 * Boards that run the real decisions about their paths, on a model of WireGuard and of routers that forget. Time passes in
 * steps, and all boards with a link see a changed Node at once.
 */
import { siteLabel } from "#api/board-labels.ts";
import { type Lan, placeReport } from "#api/board-place.ts";
import { endpointAnnotation, publicKeyAnnotation } from "#api/mesh-annotations.ts";
import { doorbellAddress, type PeerNote, type TunnelPeer } from "#network/ports.ts";
import { type QuietFindings, QuietPaths } from "#network/reachability/quiet-paths.ts";
import { type Mesh, type MeshNode, type MeshRequest, type MeshVoter, planMesh } from "#network/render/mesh.ts";
import { isDoorbell, renderPeerChanges } from "#network/render/peer-changes.ts";

export interface BoardPlan {
  /** The NAT router in front of the board; undefined for a public address. */
  readonly router?: number | undefined;
  /** Boards with the same router, or without one, reach each other also in different LANs. */
  readonly lan?: number;
  readonly site?: string;
  readonly isMetered?: boolean;
}

type Peer = { -readonly [Key in keyof TunnelPeer]: TunnelPeer[Key] } & {
  sentMs: number;
  /** The number of the session, which is the same at both ends. */
  session: number | undefined;
};

const stepMs = 5_000;
const forgetMs = 30_000;

export class SimulatedBoard {
  readonly name: string;
  readonly key: string;
  readonly plan: BoardPlan;
  readonly endpoint: string;
  readonly lan: Lan;
  readonly peers = new Map<string, Peer>();
  paths: QuietPaths;
  findings: QuietFindings | undefined;
  isOn = true;
  /** The packets and notes that it has sent and received. */
  packets = 0;
  dueMs = 0;
  /** What it has last received over its link. */
  slice: Pick<MeshRequest, "nodes" | "voters"> = { nodes: [] };

  constructor(index: number, plan: BoardPlan) {
    const { router, lan = 0, isMetered = false } = plan;
    const network = `${router === undefined ? 198 : 10}.${lan}`;
    this.name = `b${String(index).padStart(3, "0")}`;
    this.key = `${String(index).padStart(42, "A")}A=`;
    this.plan = plan;
    this.endpoint = `${network}.${index >> 7}.${(index % 128) + 2}:51820`;
    this.lan = { lan: `${network}.0.0/16`, router: `${router}-${lan}` };
    this.paths = new QuietPaths({ isMetered, isReturning: false });
  }
}

export class SimulatedMesh {
  readonly boards: readonly SimulatedBoard[];
  /** Pairs of names between which no packet passes. */
  readonly blocked = new Set<string>();
  writes = 0;
  /** Without a leader, no Node changes and no voter counts as lost. */
  hasLeader = true;
  readonly #nodes = new Map<string, MeshNode>();
  readonly #byKey: ReadonlyMap<string, SimulatedBoard>;
  readonly #meshes = new Map<string, Mesh>();
  /** When a board behind a router last sent a packet to another one. */
  readonly #mappings = new Map<string, number>();
  #voters: readonly MeshVoter[];
  #nowMs = 1_000_000;
  #sessions = 0;

  /** The first `voterCount` boards are voters. If that is none, a voter-only machine leads. */
  constructor(plans: readonly BoardPlan[], voterCount: number) {
    this.boards = plans.map((plan, index) => new SimulatedBoard(index, plan));
    this.#byKey = new Map(this.boards.map((board) => [board.key, board]));
    const voters = voterCount === 0 ? ["nas"] : this.boards.slice(0, voterCount).map(({ name }) => name);
    this.#voters = voters.map((node) => ({ node }));
    for (const [index, { name, key, endpoint, lan, plan, paths }] of this.boards.entries()) {
      const annotations = { [publicKeyAnnotation]: key, [endpointAnnotation]: endpoint, ...placeReport.entry(lan) };
      const labels = plan.site === undefined ? {} : { [siteLabel]: plan.site };
      const podCIDR = `10.42.${index >> 1}.${(index % 2) * 128}/25`;
      this.#nodes.set(name, { metadata: { name, labels, annotations }, spec: { podCIDR } });
      paths.setConnected(true, this.#nowMs);
    }
    this.pass(60_000);
  }

  board(index: number): SimulatedBoard {
    const board = this.boards[index];
    if (board === undefined) throw new Error(`no board ${index}`);
    return board;
  }

  annotationsOf({ name }: SimulatedBoard): Readonly<Record<string, string>> {
    return this.#nodes.get(name)?.metadata.annotations ?? {};
  }

  meshOf(board: SimulatedBoard): Mesh {
    const { name, key, paths } = board;
    const known = this.#meshes.get(name);
    if (known !== undefined) return known;
    if (paths.isConnected) board.slice = { nodes: [...this.#nodes.values()], voters: this.#voters };
    const { lostRelays } = paths;
    const mesh = planMesh({ self: name, ownPublicKey: key, fleetCidr: "10.42.0.0/16", lostRelays, ...board.slice });
    this.#meshes.set(name, mesh);
    return mesh;
  }

  relayOf(from: SimulatedBoard, to: SimulatedBoard): string | undefined {
    return this.meshOf(from).peers.find(({ node }) => node === to.name)?.via;
  }

  setSite({ name }: SimulatedBoard, site: string): void {
    const { metadata, spec } = this.#nodes.get(name) ?? { metadata: { name } };
    this.#nodes.set(name, { metadata: { ...metadata, labels: { [siteLabel]: site } }, spec });
    this.#changeFleet();
  }

  /** Cuts the power, or brings it back. The fleet notices at once. */
  setPower(board: SimulatedBoard, isOn: boolean): void {
    board.isOn = isOn;
    board.peers.clear();
    this.#meshes.delete(board.name);
    board.paths = new QuietPaths({ isMetered: board.plan.isMetered === true, isReturning: true });
    board.paths.setConnected(true, this.#nowMs);
    board.dueMs = 0;
    if (!this.hasLeader || !this.#voters.some(({ node }) => node === board.name)) return;
    this.#voters = this.#voters.map((voter) => (voter.node === board.name ? { ...voter, isOffline: !isOn } : voter));
    this.#changeFleet();
  }

  /** Cuts the uplink between these boards and all others, or restores it. */
  setUplink(site: readonly SimulatedBoard[], works: boolean): void {
    for (const board of site) {
      const pairs = this.boards.filter((other) => !site.includes(other)).map(({ name }) => `${board.name} ${name}`);
      for (const pair of pairs) this.blocked[works ? "delete" : "add"](pair);
      board.paths.setConnected(works, this.#nowMs);
    }
    this.#changeFleet();
  }

  pass(ms: number): void {
    for (const untilMs = this.#nowMs + ms; this.#nowMs < untilMs; this.#nowMs += stepMs) {
      this.#checkDueBoards();
      for (const board of this.boards) {
        for (const peer of board.peers.values()) {
          if (peer.keepaliveSeconds && this.#nowMs - peer.sentMs >= peer.keepaliveSeconds * 1_000)
            this.#send(board, peer, 32);
        }
      }
    }
  }

  /** Sends one packet of a pod, and returns whether it arrives before any time passes. */
  deliver(from: SimulatedBoard, to: SimulatedBoard): boolean {
    const { podCidr = "" } = this.meshOf(from).peers.find(({ node }) => node === to.name) ?? {};
    const source = this.meshOf(from).ownCidr ?? "";
    let at = from;
    while (at !== to) {
      const peer = [...at.peers.values()].find(({ allowedIps }) => allowedIps.includes(podCidr));
      const next = peer && this.#byKey.get(peer.publicKey);
      if (peer === undefined || next === undefined || !this.#sendData(at, peer.publicKey)) return false;
      if (!next.peers.get(at.key)?.allowedIps.includes(source)) return false;
      at = next;
    }
    return true;
  }

  /** Packets that wait for a handshake are sent if a call brings one about. */
  #sendData(board: SimulatedBoard, key: string): boolean {
    const send = () => {
      const peer = board.peers.get(key);
      return peer !== undefined && this.#send(board, peer, 500);
    };
    const waits = board.peers.get(key)?.session === undefined;
    const isSent = send();
    board.dueMs = 0;
    this.#checkDueBoards();
    return isSent || (waits && board.peers.get(key)?.session !== undefined && send());
  }

  #checkDueBoards(): void {
    for (let due = this.boards; due.length > 0;) {
      due = this.boards.filter(({ isOn, dueMs }) => isOn && dueMs <= this.#nowMs);
      for (const board of due) this.#check(board);
    }
  }

  #check(board: SimulatedBoard): void {
    const { peers, own } = this.meshOf(board);
    const tunnelPeers = Array.from(board.peers.values(), (peer) => ({ ...peer }));
    const published = own.place ?? board.lan;
    const lostBefore = board.paths.lostRelays.join();
    const findings = board.paths.check({
      peers,
      tunnelPeers,
      published,
      lan: board.lan,
      isVoter: own.isVoter,
      nowMs: this.#nowMs,
    });
    board.findings = findings;
    if (lostBefore !== board.paths.lostRelays.join()) this.#meshes.delete(board.name);
    board.dueMs = this.#nowMs + Math.max(1, Math.min(findings.againMs, 60_000));
    const orders = { byNode: findings.orders, doorbell: `${doorbellAddress}:1` };
    this.#apply(board, renderPeerChanges(tunnelPeers, peers, { declared: new Map(), orders }));
    for (const [note, to] of findings.notes) this.#passNote(board, note, to);
    if (!this.hasLeader || !board.paths.isConnected) return;
    if (placeReport.text(findings.place) === placeReport.text(published)) return;
    const { metadata, spec } = this.#nodes.get(board.name) ?? { metadata: { name: "" } };
    const annotations = { ...metadata.annotations, ...placeReport.entry(findings.place) };
    this.#nodes.set(board.name, { metadata: { ...metadata, annotations }, spec });
    this.writes += 1;
    this.#changeFleet();
  }

  #changeFleet(): void {
    this.#meshes.clear();
    for (const board of this.boards) board.dueMs = 0;
  }

  #passNote(from: SimulatedBoard, note: PeerNote, to: readonly string[]): void {
    if (!from.paths.isConnected) return;
    from.packets += 1;
    for (const board of this.boards.filter(({ name, isOn, paths }) => isOn && paths.isConnected && to.includes(name))) {
      board.packets += 1;
      board.paths.hear(from.name, note);
      board.dueMs = 0;
    }
  }

  /** Runs the arguments of `wg set`. */
  #apply(board: SimulatedBoard, args: readonly string[]): void {
    const words = args.values();
    let peer = createPeer("");
    for (const word of words) {
      const value = word === "remove" ? "" : (words.next().value ?? "");
      if (word === "peer") peer = board.peers.get(value) ?? createPeer(value);
      board.peers.set(peer.publicKey, peer);
      if (word === "remove") board.peers.delete(peer.publicKey);
      if (word === "endpoint") peer.endpoint = value;
      if (word === "allowed-ips") peer.allowedIps = value === "" ? [] : value.split(",");
      if (word !== "persistent-keepalive") continue;
      const wasOff = !peer.keepaliveSeconds;
      peer.keepaliveSeconds = Number(value) || undefined;
      if (wasOff && peer.keepaliveSeconds) this.#send(board, peer, 32);
    }
  }

  /** Sends one packet, after a handshake if the session is missing or old. Returns whether the peer accepts it. */
  #send(board: SimulatedBoard, peer: Peer, bytes: number): boolean {
    const other = this.#byKey.get(peer.publicKey);
    const back = other?.peers.get(board.key);
    const carry = (from: SimulatedBoard, to: SimulatedBoard, ends: readonly [Peer, Peer | undefined], size: number) => {
      const [out, into] = ends;
      out.sentBytes += size;
      out.sentMs = this.#nowMs;
      const source = this.#route(from, to, out.endpoint);
      if (source === undefined || into === undefined || (size !== 148 && into.session !== out.session)) return false;
      to.packets += 1;
      Object.assign(into, { receivedBytes: into.receivedBytes + size, endpoint: source });
      return true;
    };
    if (other === undefined) return false;
    if (peer.handshakeSeconds === undefined || this.#nowMs / 1_000 - peer.handshakeSeconds >= 120) {
      if (!carry(board, other, [peer, back], 148) || back === undefined) return false;
      this.#sessions += 1;
      for (const end of [peer, back])
        Object.assign(end, { session: this.#sessions, handshakeSeconds: this.#nowMs / 1_000 });
      carry(other, board, [back, peer], 92);
    }
    return carry(board, other, [peer, back], bytes);
  }

  /** Returns the packet's source as the receiver sees it; undefined if it does not arrive. */
  #route(from: SimulatedBoard, to: SimulatedBoard, endpoint: string | undefined): string | undefined {
    if (isDoorbell(endpoint)) {
      from.dueMs = 0;
      return undefined;
    }
    from.packets += 1;
    const outside = ({ plan, name, endpoint }: SimulatedBoard) =>
      plan.router === undefined ? endpoint : `router:${name}`;
    if (!to.isOn || this.blocked.has(`${from.name} ${to.name}`) || this.blocked.has(`${to.name} ${from.name}`))
      return undefined;
    if (from.plan.router === to.plan.router) return endpoint === to.endpoint ? from.endpoint : undefined;
    if (endpoint !== outside(to)) return undefined;
    this.#mappings.set(`${from.name} ${to.name}`, this.#nowMs);
    const isOpen = this.#nowMs - (this.#mappings.get(`${to.name} ${from.name}`) ?? -forgetMs) < forgetMs;
    return to.plan.router === undefined || isOpen ? outside(from) : undefined;
  }
}

function createPeer(publicKey: string): Peer {
  const unused = { handshakeSeconds: undefined, session: undefined, receivedBytes: 0, sentBytes: 0, sentMs: 0 };
  return { publicKey, endpoint: undefined, allowedIps: [], keepaliveSeconds: undefined, ...unused };
}
