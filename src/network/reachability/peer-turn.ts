/** The steps of one check for one quiet peer: its session, its calls and its keep-alive. */
import type { PeerNote, TunnelPeer } from "../ports.ts";
import type { MeshPeer } from "../render/mesh.ts";
import type { QuietPath } from "../render/paths.ts";
import { defaultKeepaliveSeconds, isDoorbell, type PeerOrder } from "../render/peer-changes.ts";
import type { Observation, PeerContact } from "./peer-contact.ts";

/** WireGuard tries a handshake every 5 s. A greeted peer gets three tries, and one that is known to run gets two. */
export const answerMsMax = { greeted: 15_000, caller: 7_000, unreachable: 5_000 };
/** A router's mapping is kept open for this long after traffic. It is less than WireGuard's time between handshakes. */
const recentMs = 100_000;
/** The keep-alive of a voter that does not answer. It is long: each packet causes 90 s of failed handshakes. */
const retrySeconds = { usual: 300, metered: 21_600 };
const callPauseMs = 10_000;
/** A call within this time after another one is already being answered. */
const sameCallMs = 3_000;
/** If a call brings no session, WireGuard's next handshake, after 5 s, goes to the peer's own endpoint. */
const knockAfterMs = { from: 3_000, to: 8_000 };
export const tryPauseMs = 60_000;
const tellPauseMs = 30_000;
/** When to check again after a new peer or a greeting. */
const soonMs = 5_000;

/** What has happened to a peer since the last check, other than packets. */
export type PeerEvent = PeerNote | "unreachable" | "givenUp" | "relayedUse";

/** One peer during one check. */
export interface Turn {
  readonly peer: MeshPeer;
  readonly path: QuietPath;
  readonly contact: PeerContact;
  readonly held: TunnelPeer | undefined;
  readonly seen: Observation;
  readonly events: ReadonlySet<PeerEvent>;
  /** Whether the peer is new, has moved, or is a voter that has returned. */
  readonly isNew: boolean;
  readonly isUnreachable: boolean;
  /** Whether this board's own link is metered. */
  readonly isMetered: boolean;
  /** Whether this board has been without its link for seconds, so that no note passes and its Node cannot change. */
  readonly isCutOff: boolean;
  readonly nowMs: number;
  resets: boolean;
  greets: boolean;
  readonly notes: Set<PeerNote>;
}

/** Whether the board keeps the path alive although it is not used. */
function isKeptAlive({ path, isMetered, isCutOff }: Turn): boolean {
  return !isMetered && (path.isVoter || (isCutOff && path.shielded === "self"));
}

/** Whether packets go directly although the Nodes name a relay. The peer has the same session, and does the same. */
function bypassesRelay({ peer, path, contact, isCutOff }: Turn): boolean {
  return isCutOff && peer.via !== undefined && !path.isVoter && contact.hasSession;
}

function ringsDoorbell({ path, contact, isCutOff, nowMs }: Turn): boolean {
  const rangAgoMs = nowMs - contact.rangMs;
  const knocks = rangAgoMs >= knockAfterMs.from && rangAgoMs < knockAfterMs.to;
  return path.shielded === "peer" && !contact.hasSession && !isCutOff && !knocks;
}

/** Whether the board keeps its router's mapping open for the present session. */
function isHeldOpen(turn: Turn): boolean {
  return turn.path.shielded === "self" && turn.contact.hasSession && !isKeptAlive(turn);
}

/**
 * Resets a peer whose session is over. Packets to it then wait for a handshake, instead of getting lost at its router.
 * The peer can also return with an earlier clock, and WireGuard stops repeating a handshake that nobody needs.
 */
export function endSession(turn: Turn): void {
  const { contact, seen, events, nowMs } = turn;
  const hangsUp = isHeldOpen(turn) && contact.unusedForMs(nowMs) >= recentMs;
  if (hangsUp) turn.notes.add("hangUp");
  const hasEnded = contact.hasSessionEnded(nowMs);
  const isGivenUp = events.has("givenUp") && contact.hasSession;
  if (hangsUp || hasEnded || isGivenUp || events.has("hangUp") || (seen.isOverdue && !contact.hasSession)) reset(turn);
  if (hasEnded && isKeptAlive(turn)) greet(turn);
}

export function exchangeCalls(turn: Turn): void {
  const { peer, contact, held, seen, events, nowMs } = turn;
  if (events.has("call") && nowMs - contact.calledMs >= sameCallMs) {
    contact.calledMs = nowMs;
    // The caller may have lost the session that this board still has.
    reset(turn);
    greet(turn);
    contact.expectAnswer(nowMs + answerMsMax.caller, true);
  }
  const isUnreachable = turn.isUnreachable && peer.via === undefined;
  if (!isUnreachable) contact.calls.clear();
  const isDue = isUnreachable && contact.calls.isDue(callPauseMs, nowMs);
  if (isDue) contact.calls.record(nowMs);
  const hasRung = seen.hasSent && isDoorbell(held?.endpoint);
  if (seen.isHeard) contact.rangMs = Number.NEGATIVE_INFINITY;
  if (hasRung && nowMs - contact.rangMs >= knockAfterMs.to) contact.rangMs = nowMs;
  if (isDue || hasRung) turn.notes.add("call");
}

/** While the board is cut off, tries the direct path to a peer whose relay is gone too, and leaves it when the relay is heard. */
export function bypassRelay(turn: Turn, isRelayHeard: boolean): void {
  const { peer, contact, isCutOff, isMetered, isUnreachable, nowMs } = turn;
  if (!isCutOff || isRelayHeard) contact.bypasses.clear();
  if (isRelayHeard && bypassesRelay(turn)) reset(turn);
  const isNeeded = isCutOff && !isRelayHeard && isUnreachable && peer.via !== undefined && !contact.hasSession;
  if (!isNeeded || isMetered || !contact.bypasses.isDue(tryPauseMs, nowMs)) return;
  contact.bypasses.record(nowMs);
  greet(turn);
}

/** `isMissed` says whether the peer is a voter that this board's place lists as missed. */
export function orderFor(turn: Turn, isMissed: boolean): PeerOrder {
  const { peer, contact, resets, greets } = turn;
  return {
    publicKey: peer.publicKey,
    resets,
    greets,
    keepaliveSeconds: keepaliveSeconds(turn, isMissed),
    ringsDoorbell: ringsDoorbell(turn),
    bypassesRelay: bypassesRelay(turn),
    isLost: contact.isSilent || (peer.via !== undefined && !contact.hasSession),
  };
}

function keepaliveSeconds(turn: Turn, isMissed: boolean): number {
  const { path, contact } = turn;
  if (!path.isVoter) return isKeptAlive(turn) || isHeldOpen(turn) || bypassesRelay(turn) ? defaultKeepaliveSeconds : 0;
  if (!turn.isMetered)
    return isMissed || (contact.isSilent && path.isOffline) ? retrySeconds.usual : defaultKeepaliveSeconds;
  if (isMissed || contact.isSilent) return retrySeconds.metered;
  return isHeldOpen(turn) ? defaultKeepaliveSeconds : 0;
}

export function dueMs(turn: Turn): number {
  const { contact, isNew, greets, notes, nowMs } = turn;
  const untilMs = contact.awaitedUntilMs;
  // Nothing but the counters tells of a peer that bypasses the relay.
  const mayBypass = turn.isCutOff && turn.peer.via !== undefined;
  const isSoon = isNew || greets || mayBypass || notes.has("call") || untilMs !== undefined;
  const knockMs = [knockAfterMs.from, knockAfterMs.to].map((ms) => contact.rangMs + ms).find((ms) => ms > nowMs);
  return Math.min(
    (contact.hasSession ? undefined : knockMs) ?? Number.POSITIVE_INFINITY,
    untilMs ?? Number.POSITIVE_INFINITY,
    isSoon ? nowMs + soonMs : Number.POSITIVE_INFINITY,
    isHeldOpen(turn) ? nowMs + recentMs - contact.unusedForMs(nowMs) : Number.POSITIVE_INFINITY,
  );
}

export function isAwaited(contact: PeerContact): boolean {
  return contact.awaitedUntilMs !== undefined;
}

export function reset(turn: Turn): void {
  turn.resets = true;
  turn.contact.reset();
}

/** Sends the peer an empty packet. Only a handshake gets an answer. */
export function greet(turn: Turn): void {
  turn.greets = true;
  // The note would arrive after the handshake, and end the new session at the peer.
  turn.notes.delete("hangUp");
  if (!turn.contact.hasSession) turn.contact.expectAnswer(turn.nowMs + answerMsMax.greeted);
}

/** As a voter, tells a board whether its packets come from its own address, if its Node says otherwise. */
export function tellSource({ peer, path, contact, held, notes, nowMs }: Turn): void {
  if (path.isNeighbour || !contact.hasSession || nowMs - contact.toldMs < tellPauseMs) return;
  const isSeen = held?.endpoint === peer.endpoint;
  if (isSeen === path.isSeen) return;
  contact.toldMs = nowMs;
  notes.add(isSeen ? "seen" : "unseen");
}
