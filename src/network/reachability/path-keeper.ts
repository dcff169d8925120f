/** Joins the decisions about quiet paths with the board: it sends the notes, opens the doorbell and publishes the place. */

import { placeReport } from "#api/board-place.ts";
import { includesAddress, parsePrefix } from "#lib/ipv4.ts";
import type { Fault } from "#lib/parts/fault.ts";
import type { PartContext } from "#lib/parts/part-loop.ts";
import type { QuietPathPorts, TunnelPeer } from "../ports.ts";
import type { Mesh, MeshPeer } from "../render/mesh.ts";
import { type PeerOrders, withOrders } from "../render/peer-changes.ts";
import { judgeRelays } from "./judge-relays.ts";
import { type QuietFindings, QuietPaths, type QuietPathsOptions } from "./quiet-paths.ts";

/** Listing the connections starts a process, so it is not done at every check. */
const listPauseMs = 20_000;

export interface PathKeeperOptions extends QuietPathsOptions, QuietPathPorts, Pick<PartContext, "clock"> {
  readonly onAnnotations: (annotations: Readonly<Record<string, string>>) => void;
  /** Asks for a check at once, because packets wait for it. */
  readonly hurry: () => void;
}

export class PathKeeper {
  readonly paths: QuietPaths;
  readonly #options: PathKeeperOptions;
  #findings: QuietFindings | undefined;
  #listedMs = Number.NEGATIVE_INFINITY;

  constructor(options: PathKeeperOptions) {
    this.#options = options;
    this.paths = new QuietPaths(options);
  }

  setConnected(isConnected: boolean): void {
    this.paths.setConnected(isConnected, this.#options.clock.monotonicMs());
  }

  /** Decides on the changes of the peers, given the tunnel's present ones. */
  async steer({ peers, own }: Mesh, tunnelPeers: readonly TunnelPeer[]): Promise<PeerOrders> {
    const { clock, doorbell, readLan, sendNote, onAnnotations, hurry } = this.#options;
    const lan = await readLan();
    const nowMs = clock.monotonicMs();
    const published = own.place ?? lan;
    const findings = this.paths.check({ peers, tunnelPeers, published, lan, isVoter: own.isVoter, nowMs });
    this.#findings = findings;
    for (const [note, to] of findings.notes) sendNote(note, to);
    onAnnotations(placeReport.entry(findings.place));
    const needsDoorbell = findings.orders.values().some(({ ringsDoorbell }) => ringsDoorbell);
    return { byNode: findings.orders, doorbell: needsDoorbell ? await doorbell.open(hurry) : undefined };
  }

  /** Ends a check. Returns its faults, and when the next one is due. */
  async finish({ peers }: Mesh): Promise<{ readonly faults: readonly Fault[]; readonly againMs: number }> {
    if (this.#findings === undefined) return { faults: [], againMs: Number.POSITIVE_INFINITY };
    const { isRelayUsed, againMs } = this.#findings;
    const { clock, listTalkers, isMetered } = this.#options;
    const fault = this.paths.isConnected ? judgeRelays(peers, this.#findings, isMetered) : undefined;
    const faults = fault === undefined ? [] : [fault];
    if (!isRelayUsed || clock.monotonicMs() - this.#listedMs < listPauseMs) return { faults, againMs };
    this.#listedMs = clock.monotonicMs();
    const talkers = await listTalkers();
    const used = peers.filter(({ via, podCidr }) => {
      const prefix = parsePrefix(podCidr);
      return via !== undefined && prefix !== undefined && talkers.some((address) => includesAddress(prefix, address));
    });
    this.paths.setRelayedUse(used.map(({ node }) => node));
    return { faults, againMs: used.length > 0 ? 0 : againMs };
  }

  routedPeers({ peers }: Mesh): readonly MeshPeer[] {
    return withOrders(peers, this.#findings?.orders ?? new Map());
  }

  /** The present keep-alive of a peer; zero for none. */
  keepaliveSecondsOf(node: string): number {
    return this.#findings?.orders.get(node)?.keepaliveSeconds ?? 0;
  }

  stop(): void {
    this.#options.doorbell.close();
  }
}
