/**
 * Reports the NetworkPolicies for this board's pods to its packet rules. Policies and pods come with the slice, the
 * peers on other boards with the fleet part. The board finds out by itself which of its own pods are peers, so that they
 * reach each other at once and without a voter.
 */
import type { Pod } from "#api/kinds/pod.ts";
import type { BoardPolicyChange, IsolatedPod } from "#api/rules/network-policy/board-policies.ts";
import { podIsolation } from "#api/rules/network-policy/pod-isolation.ts";
import { collectAllPeers, describePeer, type PolicyPeer } from "#api/rules/network-policy/policy-peers.ts";
import { sameJson } from "#lib/same-json.ts";
import type { FleetChange } from "#protocol/fleet-part.ts";
import { policyPeerKind, policyPeerSchema } from "#protocol/policy-peer.ts";
import type { NeighbourPod } from "../services/neighbour-pod.ts";
import type { SliceView } from "../slice/slice-view.ts";

export interface PolicyPublisherOptions {
  /** The name of the board's own Node. */
  readonly node: string;
  /** Returns the pod's IP address; undefined until it has one. */
  readonly addressOf: (podUid: string) => string | undefined;
  readonly publish: (change: BoardPolicyChange) => void;
}

interface OwnPod {
  readonly isolated: IsolatedPod | undefined;
  readonly peer: PolicyPeer | undefined;
}

export class PolicyPublisher {
  readonly #options: PolicyPublisherOptions;
  /** Peers on other boards that are not published yet, by their keys in the fleet part. */
  readonly #unreported = new Map<string, PolicyPeer>();
  /** This board's pods, by uid. A deleted pod keeps its policies until all of its containers have stopped. */
  readonly #ownPods = new Map<string, OwnPod>();
  #slice: Pick<SliceView, "pods" | "networkPolicies" | "namespace"> | undefined;
  /** The peers that the NetworkPolicies of this board's pods refer to. */
  #named = collectAllPeers([]);
  /** The addresses of pods that were already checked against the current policies, by pod uid. */
  readonly #compared = new Map<string, string>();
  #neighbourPods: readonly NeighbourPod[] = [];
  /** The peers that were made from `#neighbourPods`. Their keys differ from those of the fleet's and the own pods. */
  #neighbourPeers: ReadonlyMap<string, PolicyPeer> = new Map();
  #hasBegun = false;
  #isCurrent = false;

  constructor(options: PolicyPublisherOptions) {
    this.#options = options;
  }

  fleetChanged({ upserts, removes }: FleetChange): void {
    const peers = new Map<string, PolicyPeer>();
    const removedPeers = removes.filter((key) => key.startsWith(`${policyPeerKind} `));
    for (const object of upserts) {
      const { data } = policyPeerSchema.safeParse(object);
      if (data === undefined) continue;
      const key = `${policyPeerKind} ${data.metadata.namespace}/${data.metadata.name}`;
      // Drop the remote peer if the pod is on this board: a StatefulSet's pod may have moved here.
      if (data.spec.node === this.#options.node) removedPeers.push(key);
      else peers.set(key, data.spec);
    }
    this.#changeRemotePeers(peers, removedPeers);
  }

  setNeighbourPods(pods: readonly NeighbourPod[]): void {
    this.#neighbourPods = pods;
    this.#updateNeighbourPeers();
  }

  #updateNeighbourPeers(): void {
    const before = this.#neighbourPeers;
    const peers = new Map<string, PolicyPeer>();
    for (const { pod } of this.#neighbourPods) {
      const { namespace = "", name } = pod.metadata;
      const address = pod.status.podIP;
      const peer = describePeer(pod, this.#slice?.namespace(namespace)?.metadata.labels, this.#named);
      if (address !== undefined && peer !== undefined)
        peers.set(`neighbour ${namespace}/${name}`, { address, ...peer });
    }
    this.#neighbourPeers = peers;
    const changed = new Map(peers.entries().filter(([key, peer]) => !sameJson(peer, before.get(key))));
    const removed = Array.from(before.keys()).filter((key) => !peers.has(key));
    this.#changeRemotePeers(changed, removed);
  }

  #changeRemotePeers(peers: ReadonlyMap<string, PolicyPeer>, removedPeers: readonly string[]): void {
    if (peers.size + removedPeers.length === 0) return;
    if (this.#hasBegun) {
      this.#publish({ peers, removedPeers });
      return;
    }
    for (const key of removedPeers) this.#unreported.delete(key);
    for (const [key, peer] of peers) this.#unreported.set(key, peer);
  }

  /** Called when a voter has sent all current peers. */
  fleetIsCurrent(): void {
    if (this.#isCurrent) return;
    this.#isCurrent = true;
    if (this.#hasBegun) this.#publish({});
  }

  sliceChanged(slice: Pick<SliceView, "pods" | "networkPolicies" | "namespace">): void {
    this.#slice = slice;
    this.#named = collectAllPeers(slice.networkPolicies);
    this.#compared.clear();
    this.#updateNeighbourPeers();
    this.podsChanged();
  }

  /** Called once the addresses of all running pods are known. Publishes the first complete state. */
  engineWasRead(): void {
    if (this.#hasBegun) return;
    this.#updateOwnPods();
    this.#hasBegun = true;
    const own = Array.from(this.#ownPods).flatMap(([uid, { peer }]) =>
      peer === undefined ? [] : [[uid, peer] as const],
    );
    this.#publish({ pods: this.#isolatedPods, peers: new Map([...this.#unreported, ...own]) });
    this.#unreported.clear();
  }

  /** Publishes the policy changes of this board's pods, for example after a pod got its address. */
  podsChanged(): void {
    if (!this.#hasBegun) return;
    const before = new Map(this.#ownPods);
    this.#updateOwnPods();
    this.#publishChangesSince(before);
  }

  podGone(uid: string): void {
    this.#compared.delete(uid);
    const before = new Map(this.#ownPods);
    if (this.#ownPods.delete(uid) && this.#hasBegun) this.#publishChangesSince(before);
  }

  get #isolatedPods(): readonly IsolatedPod[] {
    return Array.from(this.#ownPods.values()).flatMap(({ isolated }) => isolated ?? []);
  }

  #updateOwnPods(): void {
    const { pods = new Map<string, Pod>(), networkPolicies = [], namespace } = this.#slice ?? {};
    for (const [uid, pod] of pods) {
      const address = this.#options.addressOf(uid);
      if (address === undefined || this.#compared.get(uid) === address) continue;
      this.#compared.set(uid, address);
      const isolation = podIsolation(pod, networkPolicies);
      const peer = describePeer(pod, namespace?.(pod.metadata.namespace ?? "")?.metadata.labels, this.#named);
      const next: OwnPod = {
        isolated: isolation && { address, ...isolation },
        peer: peer && { address, ...peer },
      };
      if (next.isolated === undefined && next.peer === undefined) this.#ownPods.delete(uid);
      else if (!sameJson(next, this.#ownPods.get(uid))) this.#ownPods.set(uid, next);
    }
  }

  #publishChangesSince(before: ReadonlyMap<string, OwnPod>): void {
    const uids = new Set([...before.keys(), ...this.#ownPods.keys()]);
    const changed = Array.from(uids).filter((uid) => before.get(uid) !== this.#ownPods.get(uid));
    if (changed.length === 0) return;
    const peers = new Map<string, PolicyPeer>();
    const removedPeers: string[] = [];
    for (const uid of changed) {
      const peer = this.#ownPods.get(uid)?.peer;
      if (peer !== undefined) peers.set(uid, peer);
      else if (before.get(uid)?.peer !== undefined) removedPeers.push(uid);
    }
    this.#publish({ pods: this.#isolatedPods, peers, removedPeers });
  }

  #publish({ pods, peers = new Map(), removedPeers = [] }: Partial<BoardPolicyChange>): void {
    this.#options.publish({ pods, peers, removedPeers, isCurrent: this.#isCurrent });
  }
}
