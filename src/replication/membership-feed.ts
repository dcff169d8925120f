/** Tells the transport and the listeners which voters there are and at which addresses. */
import type { Peer } from "#raft/message.ts";
import { peersOf, type Raft } from "#raft/raft.ts";
import type { MemberChange } from "./encoding/call-codec.ts";
import { encodePeerContext, memberOf, parseContext } from "./membership.ts";
import type { Member, VoterId, VoterTransport } from "./ports.ts";

export interface MembershipFeedOptions {
  readonly raft: Raft;
  readonly transport: VoterTransport;
  /** Voters known from elsewhere, for use while the log does not name them. */
  readonly contacts: readonly Member[];
  /** This voter's board name and address, as JSON; undefined to use those in the membership. */
  readonly context: string | undefined;
  /** Called with the members that a new configuration has removed. */
  readonly onDeparted: (ids: readonly string[]) => void;
}

export class MembershipFeed {
  readonly #options: MembershipFeedOptions;
  readonly #addresses = new VoterAddresses();
  readonly #listeners = new Set<() => void>();
  #announcedPeers: readonly Peer[] | undefined;
  /** Caches the members of the last configuration, which are needed after every message and rarely change. */
  #parsed: { readonly peers: readonly Peer[]; readonly members: readonly Member[] } | undefined;

  constructor(options: MembershipFeedOptions) {
    this.#options = options;
    for (const contact of options.contacts) this.#addresses.recordAddress(contact.id, encodePeerContext(contact));
  }

  get members(): readonly Member[] {
    const peers = peersOf(this.#options.raft);
    if (this.#parsed?.peers !== peers) this.#parsed = { peers, members: peers.map(memberOf) };
    return this.#parsed.members;
  }

  /** Returns a membership change for each voter whose new address is not in the membership yet. */
  addressChanges(): MemberChange[] {
    return this.#addresses.addressChanges();
  }

  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Records the address (`context`) that a voter reports for itself. */
  noteContext(from: VoterId, context: string): void {
    if (this.#addresses.recordAddress(from, context)) this.#updateTransport();
  }

  /** Announces the configuration if it has changed. */
  update(): void {
    const { raft, context, onDeparted } = this.#options;
    const peers = peersOf(raft);
    if (peers === this.#announcedPeers) return;
    const departed = this.#announcedPeers?.filter(({ id }) => !peers.some((peer) => peer.id === id)) ?? [];
    onDeparted(departed.map(({ id }) => id));
    this.#announcedPeers = peers;
    this.#addresses.setPeers(peers);
    if (context !== undefined) this.#addresses.recordAddress(raft.id as VoterId, context);
    this.#updateTransport();
    for (const listener of this.#listeners) listener();
  }

  #updateTransport(): void {
    const { raft, transport } = this.#options;
    const located = this.#addresses.withCurrentAddresses(this.members);
    transport.setMembers(located.filter(({ id }) => id !== raft.id));
  }
}

/** The maximum number of remembered addresses: far more than a fleet has voters, even counting recent changes. */
const knownVotersMax = 16;

/**
 * The current addresses of the other voters. A board may get another address at any time, so the address that a voter
 * gives for itself counts, and the membership follows. Also keeps voters that this voter's own log does not name: a new
 * voter has no log yet, and one that was away during changes of the membership has an old one.
 */
class VoterAddresses {
  /** The address that each voter has reported for itself, oldest first. */
  readonly #contexts = new Map<VoterId, string>();
  #peers: readonly Peer[] = [];

  /** Records the address that a verified voter reports for itself. Returns whether it is valid and new. */
  recordAddress(from: VoterId, context: string): boolean {
    if (context === "" || this.#contexts.get(from) === context || parseContext(context) === undefined) return false;
    this.#contexts.set(from, context);
    for (const oldest of this.#contexts.keys()) {
      if (this.#contexts.size <= knownVotersMax) break;
      this.#contexts.delete(oldest);
    }
    return true;
  }

  /** Sets the peers. If the membership changes a voter's address, it overrides the one that the voter reported. */
  setPeers(peers: readonly Peer[]): void {
    for (const { id, context } of peers) {
      const former = this.#peers.find((peer) => peer.id === id);
      if (former?.context !== context) this.#contexts.delete(id as VoterId);
    }
    this.#peers = peers;
  }

  /** `members` at their current addresses, followed by the other voters that have been heard. */
  withCurrentAddresses(members: readonly Member[]): Member[] {
    const named = new Set(members.map(({ id }) => id));
    const current = members.map((member) => ({ ...member, ...this.#reportedAddressOf(member.id) }));
    const others = Array.from(this.#contexts.keys(), (id) => ({ id, place: this.#reportedAddressOf(id) }));
    return [
      ...current,
      ...others.flatMap(({ id, place }): Member[] =>
        named.has(id) || place === undefined ? [] : [{ id, role: "learner", ...place }],
      ),
    ];
  }

  /** Returns a membership change for each voter whose new address is not in the membership yet. */
  addressChanges(): MemberChange[] {
    return this.#peers.flatMap(({ id, context }) => {
      const present = this.#contexts.get(id as VoterId);
      return present === undefined || present === context ? [] : [{ type: "move", id, context: present }];
    });
  }

  #reportedAddressOf(id: VoterId): Pick<Member, "node" | "address"> | undefined {
    const context = this.#contexts.get(id);
    return context === undefined ? undefined : parseContext(context);
  }
}
