/** Decides from the fleet's Nodes which WireGuard peers the board has, and why a Node is rejected. */
import { siteLabel } from "#api/board-labels.ts";
import { placeReport } from "#api/board-place.ts";
import { endpointAnnotation, nextKeyAnnotation, placeAnnotation, publicKeyAnnotation } from "#api/mesh-annotations.ts";
import { contains, overlaps, type Prefix, parseAddress, parsePrefix } from "#lib/ipv4.ts";
import { type Path, type PathEnd, planPath } from "./paths.ts";

/** On Nodes, by `bramble mesh rotate-key`: with each new value, the board replaces its key. */
export const rotationAnnotation = "bramble.io/rotate-wireguard-key";

/** The parts of a Node that the mesh reads. */
export interface MeshNode {
  readonly metadata: {
    readonly name: string;
    readonly creationTimestamp?: string | undefined;
    readonly labels?: Readonly<Record<string, string>> | undefined;
    readonly annotations?: Readonly<Record<string, string>> | undefined;
  };
  readonly spec?: { readonly podCIDR?: string | undefined } | undefined;
}

export interface MeshVoter {
  readonly node: string;
  /** Whether the fleet has lost its board. */
  readonly isOffline?: boolean | undefined;
}

/** All fields of the Nodes that `planMesh` reads, as one text. Equal texts give equal meshes. */
export function meshFingerprint(nodes: readonly MeshNode[]): string {
  const facts = nodes.map(({ metadata: { name, creationTimestamp, labels, annotations }, spec }) =>
    JSON.stringify([
      name,
      creationTimestamp,
      spec?.podCIDR,
      annotations?.[publicKeyAnnotation],
      annotations?.[nextKeyAnnotation],
      annotations?.[rotationAnnotation],
      annotations?.[endpointAnnotation],
      annotations?.[placeAnnotation],
      labels?.[siteLabel],
    ]),
  );
  return facts.sort().join("\n");
}

interface DeclaredPeer {
  readonly node: string;
  readonly publicKey: string;
  /** The key that the board will use soon. */
  readonly nextKey?: string;
  /** Undefined for a board that cannot be reached from outside: it must send the first packet. */
  readonly endpoint: string | undefined;
  readonly podCidr: string;
}

export interface MeshPeer extends DeclaredPeer, Path {}

export interface Mesh {
  /** The board's own pod prefix; undefined until the leader has assigned one. */
  readonly ownCidr: string | undefined;
  readonly own: PathEnd;
  readonly peers: readonly MeshPeer[];
  readonly rejected: readonly { readonly node: string; readonly reason: string }[];
}

export interface MeshRequest {
  readonly self: string;
  readonly ownPublicKey: string;
  /** The range of all pod prefixes, `10.42.0.0/16`. */
  readonly fleetCidr: string;
  readonly nodes: readonly MeshNode[];
  readonly voters?: readonly MeshVoter[];
  /** The voters that leave this board's packets unanswered, while another one answers. */
  readonly lostRelays?: readonly string[] | undefined;
}

/**
 * Peers sorted by node name. A Node without a prefix or a key is omitted. A Node whose prefix lies outside the fleet's
 * range or overlaps another one is rejected: the board's own prefix wins, then that of the older Node.
 */
export function planMesh(request: MeshRequest): Mesh {
  const { self, ownPublicKey, fleetCidr, nodes } = request;
  const own = nodes.find((node) => node.metadata.name === self);
  const ownPrefix = podPrefix(own, fleetCidr);
  const rejected: { node: string; reason: string }[] = [];
  if (own?.spec?.podCIDR !== undefined && typeof ownPrefix === "string")
    rejected.push({ node: self, reason: ownPrefix });

  const claims = new Map<string, Prefix>();
  if (typeof ownPrefix === "object") claims.set(self, ownPrefix);
  const keys = new Map([[ownPublicKey, self]]);
  const peers: DeclaredPeer[] = [];
  for (const node of nodes.filter((each) => each !== own).sort(compareByAge)) {
    const candidate = parsePeerCandidate(node, fleetCidr);
    if (candidate === undefined) continue;
    const { name } = node.metadata;
    const reason = typeof candidate === "string" ? candidate : findPeerConflict(candidate, claims, keys);
    if (reason !== undefined || typeof candidate === "string") {
      rejected.push({ node: name, reason: reason ?? "" });
      continue;
    }
    claims.set(name, candidate.prefix);
    keys.set(candidate.peer.publicKey, name);
    peers.push(candidate.peer);
  }
  const withFreeNextKey = (peer: DeclaredPeer): DeclaredPeer => {
    const { nextKey, ...rest } = peer;
    if (nextKey === undefined || !keys.has(nextKey)) return peer;
    return rest;
  };
  return {
    ownCidr: typeof ownPrefix === "object" ? own?.spec?.podCIDR : undefined,
    ...withPaths(peers.map(withFreeNextKey).sort(compareByName), request),
    rejected,
  };
}

function withPaths(
  peers: readonly DeclaredPeer[],
  { self, nodes, voters = [], lostRelays = [] }: MeshRequest,
): Pick<Mesh, "own" | "peers"> {
  const byName = new Map(nodes.map((node) => [node.metadata.name, node]));
  const readEnd = (node: string): PathEnd => {
    const { metadata } = byName.get(node) ?? { metadata: undefined };
    const voter = voters.find((each) => each.node === node);
    return {
      node,
      place: metadata && placeReport.read({ metadata }).value,
      endpoint: metadata?.annotations?.[endpointAnnotation],
      site: metadata?.labels?.[siteLabel] || undefined,
      isVoter: voter !== undefined,
      isOffline: voter?.isOffline === true,
      isSilent: lostRelays.includes(node),
    };
  };
  const own = readEnd(self);
  const ends = peers.map((peer) => ({ peer, end: readEnd(peer.node) }));
  const relays = [own, ...ends.map(({ end }) => end)].filter(({ isVoter }) => isVoter).sort(compareByName);
  return { own, peers: ends.map(({ peer, end }) => ({ ...peer, ...planPath(own, end, relays) })) };
}

function compareByName(one: { readonly node: string }, other: { readonly node: string }): number {
  return one.node < other.node ? -1 : 1;
}

interface Candidate {
  readonly peer: DeclaredPeer;
  readonly prefix: Prefix;
}

/** A peer, the reason why the Node is rejected, or undefined while the Node is incomplete. */
function parsePeerCandidate(node: MeshNode, fleetCidr: string): Candidate | string | undefined {
  const { name, annotations } = node.metadata;
  const publicKey = annotations?.[publicKeyAnnotation];
  const podCidr = node.spec?.podCIDR;
  if (publicKey === undefined || podCidr === undefined) return undefined;
  const prefix = podPrefix(node, fleetCidr);
  if (typeof prefix === "string") return prefix;
  if (!isWireGuardKey(publicKey)) return "its WireGuard key is malformed";
  const endpoint = annotations?.[endpointAnnotation];
  if (endpoint !== undefined && !isEndpoint(endpoint)) return `its endpoint ${JSON.stringify(endpoint)} is malformed`;
  const nextKey = annotations?.[nextKeyAnnotation] ?? "";
  return { peer: { node: name, publicKey, ...(isWireGuardKey(nextKey) && { nextKey }), endpoint, podCidr }, prefix };
}

function isWireGuardKey(text: string): boolean {
  return /^[A-Za-z0-9+/]{42}[AEIMQUYcgkosw048]=$/.test(text);
}

function findPeerConflict(
  candidate: Candidate,
  claims: Map<string, Prefix>,
  keys: Map<string, string>,
): string | undefined {
  const keyHolder = keys.get(candidate.peer.publicKey);
  if (keyHolder !== undefined) return `its WireGuard key is ${keyHolder}'s`;
  for (const [holder, claimed] of claims) {
    if (overlaps(claimed, candidate.prefix)) return `its pod prefix ${candidate.peer.podCidr} overlaps ${holder}'s`;
  }
  return undefined;
}

function podPrefix(node: MeshNode | undefined, fleetCidr: string): Prefix | string {
  const text = node?.spec?.podCIDR;
  const fleet = parsePrefix(fleetCidr);
  if (text === undefined || fleet === undefined) return "it has no pod prefix";
  const prefix = parsePrefix(text);
  if (prefix === undefined || prefix.bits > 30) return `its pod prefix ${JSON.stringify(text)} is malformed`;
  return contains(fleet, prefix) ? prefix : `its pod prefix ${text} lies outside ${fleetCidr}`;
}

function isEndpoint(text: string): boolean {
  const match = /^([\d.]+):(\d{1,5})$/.exec(text);
  const port = Number(match?.[2]);
  return parseAddress(match?.[1] ?? "") !== undefined && port > 0 && port < 65536;
}

function compareByAge(a: MeshNode, b: MeshNode): number {
  const [aged, bged] = [a, b].map(({ metadata }) => `${metadata.creationTimestamp ?? "~"} ${metadata.name}`);
  return (aged ?? "") < (bged ?? "") ? -1 : 1;
}
