/** Tracks which of the paths that are always kept alive work, and computes the report to publish when that changes. */
import { endpointAnnotation } from "#api/mesh-annotations.ts";
import { sameJson } from "#lib/same-json.ts";
import type { TunnelPeer } from "../ports.ts";
import { type Mesh, type MeshNode, reportingBoardOf } from "../render/mesh.ts";
import { defaultKeepaliveSeconds } from "../render/peer-changes.ts";
import type { PathReport } from "../render/relays.ts";
import {
  awaitsFirstPacket,
  hasSessionEnded,
  isPathLost,
  judgePaths,
  type PathSight,
  type PathStates,
  reportPaths,
} from "./judge-paths.ts";

export interface PathCheck {
  readonly mesh: Mesh;
  readonly nodes: readonly MeshNode[];
  /** Names of the boards that may forward the packets of others. */
  readonly voters: readonly string[];
  /** Those of them that the board reaches on quiet paths. */
  readonly reachedVoters?: readonly string[];
  /** The peers before this check's changes. */
  readonly tunnelPeers: readonly TunnelPeer[];
  readonly nowMs: number;
}

export interface PathFindings {
  /** The report to publish; undefined if it has not changed. */
  readonly report: PathReport | undefined;
  /** The keys of new peers that have not answered yet. Send them a packet, and check again soon. */
  readonly awaited: readonly string[];
}

export class PathWatch {
  readonly #self: string;
  readonly #keepaliveMs: number;
  #unreachable: ReadonlySet<string> = new Set();
  #paths: PathStates = new Map();

  constructor(self: string, keepaliveSeconds = defaultKeepaliveSeconds) {
    this.#self = self;
    this.#keepaliveMs = keepaliveSeconds * 1_000;
  }

  setUnreachable(nodes: ReadonlySet<string>): void {
    this.#unreachable = nodes;
  }

  check({ mesh, nodes, voters, reachedVoters = [], tunnelPeers, nowMs }: PathCheck): PathFindings {
    const byKey = new Map(tunnelPeers.map((peer) => [peer.publicKey, peer]));
    const ownNode = nodes.find(({ metadata }) => metadata.name === this.#self);
    const ownEndpoint = ownNode?.metadata.annotations?.[endpointAnnotation];
    const keptAlive = mesh.peers.filter(({ quiet }) => quiet === undefined);
    const sights = keptAlive.map(({ node, publicKey, endpoint, via }): PathSight => {
      return {
        ...reportingBoardOf(node, nodes),
        place: [publicKey, endpoint, ownEndpoint].join(),
        handshakeSeconds: byKey.get(publicKey)?.handshakeSeconds,
        receivedBytes: byKey.get(publicKey)?.receivedBytes ?? 0,
        isUnreachable: this.#unreachable.has(node),
        isRelayed: via !== undefined,
      };
    });
    this.#paths = judgePaths(this.#paths, sights, { nowMs, keepaliveMs: this.#keepaliveMs });
    const { node, ...published } = reportingBoardOf(this.#self, nodes);
    const report = reportPaths({
      paths: this.#paths,
      sights,
      own: { node, ...published },
      voters,
      reachedVoters,
      nowMs,
    });
    return {
      report: sameJson(report, published) ? undefined : report,
      awaited: mesh.peers.flatMap(({ node, publicKey }) =>
        awaitsFirstPacket(this.#paths.get(node), nowMs) ? [publicKey] : [],
      ),
    };
  }

  /** Whether the session with the board has ended, as of the last check. */
  hasSessionEnded(node: string, nowMs: number): boolean {
    const path = this.#paths.get(node);
    return path !== undefined && hasSessionEnded(path, { nowMs, keepaliveMs: this.#keepaliveMs });
  }

  /** Whether nothing has come from the board for a while, as of the last check. */
  isLost(node: string, nowMs: number): boolean {
    return isPathLost(this.#paths.get(node), nowMs);
  }
}
