/**
 * Detects dead machines earlier than a timeout would. While all peers are heard in time, it does nothing. A peer that
 * is late is sent a probe, which its kernel acknowledges even if its processes are blocked. If the acknowledgement is
 * missing, all other peers are probed, too, so that machines that fail together are found together.
 */
import type { Clock } from "./clock.ts";

export interface SilentPeersOptions {
  /** The interval at which each peer is normally heard. */
  readonly everyMs: number;
  /** Sends a message without effect to a peer. */
  readonly probe: (peer: string) => void;
  /** The number of TCP retransmissions to each of these peers since its last acknowledgement. Never rejects. */
  readonly repeats: (peers: readonly string[]) => Promise<ReadonlyMap<string, number>>;
  /** Called with peers whose machines are down. `sinceMs` is when the first of them stopped answering. */
  readonly onSilent: (peers: readonly string[], sinceMs: number) => void;
  readonly clock: Clock;
}

/** Tolerance for messages that are still on their way. */
const lateMs = 100;
const checkEveryMs = 100;
/** The retransmissions after which a peer counts as down. On a LAN the third comes after 1.6 s; on slow links later. */
const repeatsMin = 3;
/** The lower retransmission limit for other peers once one is down, because they were probed a little later. */
const repeatsOfOthersMin = 2;
/** A probe counts as answered if it has had no retransmissions after this time. */
const answerMsMax = 2_000;

export class SilentPeers {
  readonly #options: SilentPeersOptions;
  /** Cancels the timer for each peer's next message. */
  readonly #expected = new Map<string, () => void>();
  /** When each suspected peer was first probed. */
  readonly #doubtedMs = new Map<string, number>();
  #cancelCheck: (() => void) | undefined;

  constructor(options: SilentPeersOptions) {
    this.#options = options;
  }

  recordHeard(peer: string): void {
    this.forget(peer);
    const { clock, everyMs } = this.#options;
    this.#expected.set(
      peer,
      clock.after(everyMs + lateMs, () => this.probePeer(peer)),
    );
  }

  /** Checks whether the peer's machine is alive. */
  probePeer(peer: string): void {
    if (this.#doubtedMs.has(peer)) return;
    this.#doubtedMs.set(peer, this.#options.clock.monotonicMs());
    this.#options.probe(peer);
    this.#scheduleCheck();
  }

  /** Stops watching the peer until it is heard again. */
  forget(peer: string): void {
    this.#expected.get(peer)?.();
    this.#expected.delete(peer);
    this.#doubtedMs.delete(peer);
  }

  close(): void {
    for (const peer of Array.from(this.#expected.keys())) this.forget(peer);
    this.#doubtedMs.clear();
    this.#cancelCheck?.();
  }

  #scheduleCheck(): void {
    if (this.#cancelCheck !== undefined || this.#doubtedMs.size === 0) return;
    this.#cancelCheck = this.#options.clock.after(checkEveryMs, () => {
      void this.#checkSuspectedPeers().then(() => {
        this.#cancelCheck = undefined;
        this.#scheduleCheck();
      });
    });
  }

  async #checkSuspectedPeers(): Promise<void> {
    const { clock, repeats, onSilent } = this.#options;
    const counts = await repeats(Array.from(this.#doubtedMs.keys()));
    const countOf = (peer: string) => counts.get(peer) ?? 0;
    const doubted = Array.from(this.#doubtedMs);
    if (doubted.some(([peer]) => countOf(peer) >= repeatsMin)) {
      const silent = doubted.filter(([peer]) => countOf(peer) >= repeatsOfOthersMin);
      for (const [peer] of silent) this.forget(peer);
      onSilent(
        silent.map(([peer]) => peer),
        Math.min(...silent.map(([, doubtedMs]) => doubtedMs)),
      );
      return;
    }
    for (const [peer, doubtedMs] of doubted) {
      if (countOf(peer) === 0 && clock.monotonicMs() - doubtedMs >= answerMsMax) this.#doubtedMs.delete(peer);
    }
    if (doubted.some(([peer]) => countOf(peer) > 0)) for (const peer of this.#expected.keys()) this.probePeer(peer);
  }
}
