/** What a board knows about one peer whose path is silent while it is not used, from the tunnel's counters. */
import type { TunnelPeer } from "../ports.ts";

/** The most that handshakes and keep-alives amount to between two checks. More than that is traffic. */
const ownBytesMax = { sent: 300, received: 200 };
/** A session lasts 180 s. The peer's keep-alive may come 25 s before its end. */
const sessionMsMax = 205_000;

export class PeerContact {
  /** Whether the peer has left a greeting unanswered, and sent nothing since. */
  isSilent = false;
  /** When the peer last called this board. */
  calledMs = Number.NEGATIVE_INFINITY;
  /** The calls of this board since the peer became unreachable, and the tries of a direct path beside a relay. */
  readonly calls = new Attempts();
  readonly tries = new Attempts();
  /** The tries of a direct path since this board lost its link, and its relay too. */
  readonly bypasses = new Attempts();
  /** When a handshake for the peer last went to the doorbell. */
  rangMs = Number.NEGATIVE_INFINITY;
  /** When this board last told the peer where its packets come from. */
  toldMs = Number.NEGATIVE_INFINITY;
  #counters: Pick<TunnelPeer, "handshakeSeconds" | "receivedBytes" | "sentBytes">;
  #heardMs: number;
  #usedMs: number;
  #awaited: { readonly untilMs: number; readonly isCaller: boolean } | undefined;

  constructor(held: TunnelPeer | undefined, nowMs: number) {
    this.#counters = held ?? unused;
    this.#heardMs = nowMs;
    this.#usedMs = nowMs;
  }

  get hasSession(): boolean {
    return this.#counters.handshakeSeconds !== undefined;
  }

  /** When the wait for an answer ends; undefined if there is none. */
  get awaitedUntilMs(): number | undefined {
    return this.#awaited?.untilMs;
  }

  /** Takes the counters, and returns what has happened since the last ones. */
  observe(held: TunnelPeer | undefined, nowMs: number): Observation {
    const before = this.#counters;
    const now = held ?? unused;
    this.#counters = now;
    const [sent, received] = [now.sentBytes - before.sentBytes, now.receivedBytes - before.receivedBytes];
    const isHeard = this.hasSession && (now.handshakeSeconds !== before.handshakeSeconds || received !== 0);
    const isUsed = sent > ownBytesMax.sent || received > ownBytesMax.received;
    if (isUsed || before.handshakeSeconds === undefined) this.#usedMs = nowMs;
    if (isHeard) this.#heardMs = nowMs;
    const awaited = this.#awaited;
    const isOverdue = !isHeard && awaited !== undefined && nowMs >= awaited.untilMs;
    if (isHeard || isOverdue) {
      this.#awaited = undefined;
      this.isSilent = isOverdue;
    }
    return { isHeard, isUsed, hasSent: sent > 0, isOverdue, isCallerOverdue: isOverdue && awaited.isCaller };
  }

  /** Expects a packet by then. An earlier limit stays. `isCaller` says that the peer is known to run. */
  expectAnswer(untilMs: number, isCaller = false): void {
    const isSameWait = this.#awaited !== undefined && (this.#awaited.isCaller || !isCaller);
    if (isSameWait && this.#awaited !== undefined && this.#awaited.untilMs <= untilMs) return;
    this.#awaited = { untilMs, isCaller: isCaller || this.#awaited?.isCaller === true };
  }

  /** Records that the peer is removed and added again, which clears its counters. */
  reset(): void {
    this.#counters = unused;
  }

  hasSessionEnded(nowMs: number): boolean {
    return this.hasSession && nowMs - this.#heardMs >= sessionMsMax;
  }

  /** Whether the peer is silent although it has called. A peer that still needs the path calls again within the longest pause. */
  isSilentCaller(nowMs: number): boolean {
    return this.isSilent && this.calledMs >= this.#heardMs && nowMs - this.calledMs < 2 * pauseMsMax;
  }

  unusedForMs(nowMs: number): number {
    return nowMs - this.#usedMs;
  }
}

export interface Observation {
  readonly isHeard: boolean;
  /** Whether more than handshakes and keep-alives has passed. */
  readonly isUsed: boolean;
  readonly hasSent: boolean;
  /** Whether the wait for an answer has just ended without one. */
  readonly isOverdue: boolean;
  /** Whether it has, although the peer runs. So the path is missing. */
  readonly isCallerOverdue: boolean;
}

const unused = { handshakeSeconds: undefined, receivedBytes: 0, sentBytes: 0 };

const pauseMsMax = 3_600_000;

/** Attempts whose pauses double, up to an hour. */
class Attempts {
  #count = 0;
  #lastMs = 0;

  isDue(firstPauseMs: number, nowMs: number): boolean {
    return this.#count === 0 || nowMs - this.#lastMs >= Math.min(firstPauseMs * 2 ** (this.#count - 1), pauseMsMax);
  }

  get count(): number {
    return this.#count;
  }

  record(nowMs: number): void {
    this.#count += 1;
    this.#lastMs = nowMs;
  }

  clear(): void {
    this.#count = 0;
  }
}
