/**
 * Decides what a board does on the paths that are silent while they are not used: whom it keeps alive, greets and calls,
 * and what it publishes about its place. It has no clock and sends nothing itself.
 */

import { type Lan, lists, movePlace, type Place, type PlaceList, withListed } from "#api/board-place.ts";
import type { PeerNote, TunnelPeer, TunnelTraffic } from "../ports.ts";
import type { MeshPeer } from "../render/mesh.ts";
import { type PeerOrder, withCurrentKey } from "../render/peer-changes.ts";
import { PeerContact } from "./peer-contact.ts";
import {
  answerMsMax,
  bypassRelay,
  dueMs,
  endSession,
  exchangeCalls,
  greet,
  isAwaited,
  orderFor,
  type PeerEvent,
  reset,
  type Turn,
  tellSource,
  tryPauseMs,
} from "./peer-turn.ts";

/** After so long without a link, a voter may have booted, and peers may have stopped asking for this board. */
const linkDownMs = { voterBooted: 5_000, forgotten: 60_000 };
/** A link that only changes its voter is back sooner than this. */
const cutOffMs = 5_000;
/** A direct path that has failed is tried so often even if it is not used. That takes about an hour. */
const idleTriesMax = 7;
const reachedLansMax = 8;

export interface QuietPathsOptions {
  readonly isMetered: boolean;
  /** Whether other boards may know this one from before its start. */
  readonly isReturning: boolean;
}

export interface QuietCheck {
  readonly peers: readonly MeshPeer[];
  /** The peers before this check's changes. */
  readonly tunnelPeers: readonly TunnelPeer[];
  /** The place on the board's Node. */
  readonly published: Place;
  readonly lan: Lan;
  readonly isVoter: boolean;
  readonly nowMs: number;
}

export interface QuietFindings {
  /** By node. */
  readonly orders: ReadonlyMap<string, PeerOrder>;
  /** The notes to send, with their receivers. */
  readonly notes: ReadonlyMap<PeerNote, readonly string[]>;
  readonly place: Place;
  /** The voters that leave this board's packets unanswered. */
  readonly silentVoters: readonly string[];
  /** Whether this is a plain board, and a peer that is known to run leaves them unanswered. */
  readonly hasSilentCaller: boolean;
  /** Whether packets have passed through a relay. Then `setRelayedUse` should say whose they are. */
  readonly isRelayUsed: boolean;
  readonly againMs: number;
}

export class QuietPaths {
  readonly #isMetered: boolean;
  #isKnownToPeers: boolean;
  #contacts = new Map<
    string,
    {
      readonly contact: PeerContact;
      readonly publicKey: string;
      readonly identity: string;
      readonly isOffline: boolean;
    }
  >();
  #events = new Map<string, Set<PeerEvent>>();
  #unreachable: ReadonlySet<string> = new Set();
  /** The latest place, which the Node may not show yet. */
  #place: Place = { lan: "" };
  #isConnected = false;
  #linkLostMs: number | undefined;
  /** For how long the link was down, if it has returned since the last check. */
  #linkWasDownMs: number | undefined;
  /** When the board counts as cut off; infinite while it has its link. */
  #cutOffAtMs = Number.POSITIVE_INFINITY;
  /** The keys of the peers whose sessions need a keep-alive as soon as they begin. */
  #sleeping: ReadonlySet<string> = new Set();
  #lostRelays: readonly string[] = [];

  constructor({ isMetered, isReturning }: QuietPathsOptions) {
    this.#isMetered = isMetered;
    this.#isKnownToPeers = isReturning;
  }

  hear(from: string, note: PeerNote): void {
    if (this.#contacts.has(from)) this.#record(from, note);
  }

  setUnreachable(nodes: ReadonlySet<string>): void {
    for (const node of nodes.difference(this.#unreachable)) this.#record(node, "unreachable");
    this.#unreachable = nodes;
  }

  giveUp(node: string): void {
    this.#record(node, "givenUp");
  }

  /** Takes the boards with which this one has connections through a relay. */
  setRelayedUse(nodes: Iterable<string>): void {
    for (const node of nodes) this.#record(node, "relayedUse");
  }

  /** The voters that were silent when another one was last heard. A cut uplink therefore changes no relay. */
  get lostRelays(): readonly string[] {
    return this.#lostRelays;
  }

  get isConnected(): boolean {
    return this.#isConnected;
  }

  setConnected(isConnected: boolean, nowMs: number): void {
    this.#cutOffAtMs = isConnected ? Number.POSITIVE_INFINITY : Math.min(this.#cutOffAtMs, nowMs + cutOffMs);
    if (isConnected === this.#isConnected) return;
    this.#isConnected = isConnected;
    if (isConnected) this.#linkWasDownMs = nowMs - (this.#linkLostMs ?? nowMs);
    this.#linkLostMs = isConnected ? undefined : nowMs;
  }

  /** Whether these counters show a session that needs a keep-alive. */
  hasWoken(traffic: readonly TunnelTraffic[]): boolean {
    return traffic.some(({ publicKey, handshakeSeconds }) => handshakeSeconds && this.#sleeping.has(publicKey));
  }

  check(check: QuietCheck): QuietFindings {
    const { tunnelPeers, published, lan, nowMs } = check;
    // What seemed missing just before the link was lost is not published.
    const latest = this.#isConnected && this.#contacts.size > 0 ? this.#place : published;
    const { isMetered: _, ...place } = movePlace(latest, lan);
    this.#place = check.isVoter && this.#isMetered ? { ...place, isMetered: true } : place;
    const turns = this.#beginTurns(check);
    this.#forgetFormerBoards(check.peers);
    const linkWasDownMs = this.#linkWasDownMs;
    this.#linkWasDownMs = undefined;
    const isBack = (tunnelPeers.length === 0 && this.#isKnownToPeers) || (linkWasDownMs ?? 0) >= linkDownMs.forgotten;
    this.#isKnownToPeers ||= turns.length > 0;
    const voters = turns.filter(({ path }) => path.isVoter);
    // If no voter answers, the board's own uplink is probably down. That says nothing about any path.
    const hasUplink = this.#isConnected && voters.some(({ contact }) => !contact.isSilent && !isAwaited(contact));
    const heardVoters = new Set<string | undefined>(
      voters.flatMap(({ peer, seen }) => (seen.isHeard ? peer.node : [])),
    );
    for (const turn of turns) {
      endSession(turn);
      if (!turn.path.isVoter) bypassRelay(turn, heardVoters.has(turn.peer.via));
      if (isBack && turn.peer.via === undefined && turn.path.shielded !== "peer") greet(turn);
      if (turn.path.isVoter) this.#watchVoter(turn, hasUplink, linkWasDownMs);
      else if (!check.isVoter) this.#watchBoard(turn, hasUplink);
      if (check.isVoter) tellSource(turn);
      exchangeCalls(turn);
    }
    const orders = new Map(
      turns.map((turn) => [turn.peer.node, orderFor(turn, lists(this.#place, "missedVoters", turn.peer.node))]),
    );
    const sleeping = turns.filter(
      ({ peer, path }) => path.shielded === "self" && !orders.get(peer.node)?.keepaliveSeconds,
    );
    this.#sleeping = new Set(sleeping.map(({ peer }) => peer.publicKey));
    const relays = new Set(turns.map(({ peer }) => peer.via));
    const sent = turns.flatMap(({ peer, notes }) => Array.from(notes, (note) => ({ note, node: peer.node })));
    const byNote = Map.groupBy(sent, ({ note }) => note);
    const silentVoters = voters.flatMap(({ peer, contact }) => (contact.isSilent ? peer.node : []));
    const changesRelays = heardVoters.size > 0 && silentVoters.join() !== this.#lostRelays.join();
    if (changesRelays) this.#lostRelays = silentVoters;
    const nextMs = Math.min(...turns.map((turn) => dueMs(turn)), ...[this.#cutOffAtMs].filter((ms) => ms > nowMs));
    return {
      orders,
      notes: new Map(Array.from(byNote, ([note, all]) => [note, all.map(({ node }) => node)])),
      place: this.#place,
      silentVoters,
      hasSilentCaller: !check.isVoter && turns.some(({ contact }) => contact.isSilentCaller(nowMs)),
      isRelayUsed: turns.some(({ peer, seen }) => seen.isUsed && relays.has(peer.node)),
      againMs: changesRelays ? 0 : nextMs - nowMs,
    };
  }

  #record(node: string, event: PeerEvent): void {
    this.#events.set(node, (this.#events.get(node) ?? new Set<PeerEvent>()).add(event));
  }

  #list(list: PlaceList, name: string, isListed: boolean): void {
    this.#place = withListed(this.#place, list, name, isListed);
  }

  #forgetFormerBoards(peers: readonly MeshPeer[]): void {
    for (const list of ["missedVoters", "seenBy", "relayed"] as const) {
      for (const name of this.#place[list] ?? []) {
        if (!peers.some(({ node }) => node === name)) this.#list(list, name, false);
      }
    }
  }

  #beginTurns({ peers, tunnelPeers, nowMs }: QuietCheck): Turn[] {
    const byKey = new Map(tunnelPeers.map((peer) => [peer.publicKey, peer]));
    const [known, allEvents] = [this.#contacts, this.#events];
    [this.#contacts, this.#events] = [new Map(), new Map()];
    return peers.map((declared) => {
      const before = known.get(declared.node);
      const peer = withCurrentKey(declared, byKey, before?.publicKey);
      const { node, publicKey, endpoint, quiet: path } = peer;
      const held = byKey.get(publicKey);
      const contact = before?.contact ?? new PeerContact(held, nowMs);
      const identity = `${publicKey} ${endpoint} ${path.isVoter}`;
      this.#contacts.set(node, { contact, publicKey, identity, isOffline: path.isOffline });
      const hasChanged = before?.identity !== identity || (before.isOffline && !path.isOffline);
      // A session from before this process goes on.
      const isNew = before === undefined ? !contact.hasSession : hasChanged;
      const [seen, events] = [contact.observe(held, nowMs), allEvents.get(node) ?? new Set<PeerEvent>()];
      const isUnreachable = this.#unreachable.has(node);
      const facts = { isNew, isUnreachable, isMetered: this.#isMetered, isCutOff: nowMs >= this.#cutOffAtMs, nowMs };
      return { peer, path, contact, held, seen, events, ...facts, resets: false, greets: false, notes: new Set() };
    });
  }

  #watchVoter(turn: Turn, hasUplink: boolean, linkWasDownMs: number | undefined): void {
    const { peer, path, contact, seen, events, nowMs } = turn;
    const isReconnected = linkWasDownMs !== undefined && (contact.isSilent || contact.hasSession || isAwaited(contact));
    if (turn.isNew || (isReconnected && (linkWasDownMs >= linkDownMs.voterBooted || !contact.hasSession))) reset(turn);
    if (turn.isNew || isReconnected) greet(turn);
    if (events.has("unreachable")) contact.expectAnswer(nowMs + answerMsMax.unreachable);
    if (seen.isHeard) this.#list("missedVoters", peer.node, false);
    const isMissed = contact.isSilent && !isAwaited(contact) && hasUplink && !path.isOffline;
    if (isMissed) this.#list("missedVoters", peer.node, true);
    if (events.has("seen") || events.has("unseen")) this.#list("seenBy", peer.node, events.has("seen"));
  }

  /** Learns where the path to a plain board differs from what the Nodes suggest. */
  #watchBoard(turn: Turn, hasUplink: boolean): void {
    const { peer, path, contact, held, seen, events, nowMs } = turn;
    if (seen.isCallerOverdue && hasUplink && path.isDirect && path.hasRelay && path.shielded !== "peer") {
      this.#list("relayed", peer.node, true);
      contact.tries.clear();
      contact.tries.record(nowMs);
    }
    if (seen.isHeard) this.#list("relayed", peer.node, false);
    // Without its link the board could not publish what it finds.
    if (peer.via === undefined || !this.#isConnected) return;
    const hasSpace = (this.#place.reachedLans?.length ?? 0) < reachedLansMax;
    const isReached = seen.isHeard && contact.tries.count > 0 && held?.endpoint === peer.endpoint;
    if (isReached && hasSpace && path.newLan !== undefined) this.#list("reachedLans", path.newLan, true);
    const hasFailed = lists(this.#place, "relayed", peer.node) && contact.tries.count < idleTriesMax;
    // With a session, one of the two boards has found the path, and publishes that.
    if (contact.hasSession || !(hasFailed || events.has("relayedUse")) || !contact.tries.isDue(tryPauseMs, nowMs))
      return;
    contact.tries.record(nowMs);
    greet(turn);
  }
}
