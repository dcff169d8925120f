/** Sends slices to the boards connected here: the whole slice first, then each change. */
import type { Pod } from "#api/kinds/pod.ts";
import { backoffMs } from "#lib/backoff.ts";
import { type Clock, delay } from "#lib/clock.ts";
import { messageOf } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import type { Random } from "#lib/random.ts";
import type { BoardLinks, Hello } from "#protocol/board-link.ts";
import { sliceKey } from "#protocol/board-link.ts";
import { type PartQuestion, type Pieces, partCount } from "#protocol/slice-parts.ts";
import { MessageInParts } from "./message-in-parts.ts";
import type { SliceChange } from "./peers.ts";
import { planAddition, planChange, planSlice, type SentSlice, type SliceSource, toSentSlice } from "./plan.ts";
import { SliceDigest } from "./slice-digest.ts";
import { encodeMessage, encodeWhole } from "./slice-message.ts";

/** Delay that collects changes before they are sent: one decision often changes several objects of a board. */
const gatherMs = 10;
/** Extra delay per connected board before a change is sent to all of them, so that sending uses about 10% of the time. */
const gatherForEachMs = 2;
const waitForLeader = { delayMsMin: 200, delayMsMax: 5000 };

interface Session {
  readonly id: string;
  readonly ended: AbortController;
  /** The state last sent to the board; undefined until its `hello` message is answered. */
  sent: SentSlice | undefined;
  /** Whether changes of other Nodes are to be sent now. They are batched, so that a joining board causes one round only. */
  arePeersDue: boolean;
  /** Whether this voter's clock has been set since the board got its time. */
  isTimeDue: boolean;
  readonly digest: SliceDigest;
  sequence: number;
  /** The message that the board is receiving. Changes wait until it is complete. */
  inParts: MessageInParts | undefined;
}

export interface SliceSenderOptions {
  readonly links: Pick<BoardLinks, "send">;
  readonly source: SliceSource;
  /** Resolves once `source` has every pod committed before the call. A board would stop pods that its slice lacks. */
  readonly refresh: (signal: AbortSignal) => Promise<void>;
  /** Returns the time for boards to set their clocks by; undefined if this voter's clock is not trusted. */
  readonly trustedNowMs?: () => number | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

export class SliceSender {
  readonly #options: SliceSenderOptions;
  readonly #sessions = new Map<string, Session>();
  /** The boards whose slices are due: in whole, or only for these further pods. */
  readonly #touched = new Map<string, "whole" | Pod[]>();
  #cancelFlush: (() => void) | undefined;
  #cancelFlushOfAll: (() => void) | undefined;

  constructor(options: SliceSenderOptions) {
    this.#options = options;
  }

  /** Starts a new session for the board, and answers once the state is up to date. */
  startSession(board: string, hello: Hello): void {
    this.endSession(board);
    const session: Session = {
      id: hello.session,
      ended: new AbortController(),
      sent: undefined,
      arePeersDue: false,
      isTimeDue: false,
      digest: new SliceDigest(),
      sequence: 0,
      inParts: undefined,
    };
    this.#sessions.set(board, session);
    void this.#answerHello(board, session, hello);
  }

  /** Sends the next part of a message, which the board has requested. */
  answerPart(board: string, question: PartQuestion): void {
    const session = this.#sessions.get(board);
    if (session?.inParts?.sendPart(question) !== true) return;
    session.inParts = undefined;
    this.scheduleUpdate(board);
  }

  endSession(board: string): void {
    const session = this.#sessions.get(board);
    session?.ended.abort(new Error("the session ended"));
    session?.inParts?.end();
    this.#sessions.delete(board);
  }

  endAll(): void {
    for (const board of Array.from(this.#sessions.keys())) this.endSession(board);
    this.#cancelFlush?.();
    this.#cancelFlushOfAll?.();
    this.#cancelFlush = this.#cancelFlushOfAll = undefined;
  }

  /** Schedules an update of the board's slice, or of all slices if `board` is undefined. */
  scheduleUpdate(board: string | undefined): void {
    const { clock } = this.#options;
    if (this.#sessions.size === 0) return;
    if (board === undefined) {
      this.#cancelFlushOfAll ??= clock.after(gatherMs + gatherForEachMs * this.#sessions.size, () => {
        this.#cancelFlushOfAll = undefined;
        for (const [name, session] of this.#sessions) {
          session.arePeersDue = true;
          this.#sendChange(name);
        }
      });
      return;
    }
    this.#touch(board, "whole");
  }

  /** Schedules an update of a slice that has only gained this pod. */
  scheduleAddition(board: string, pod: Pod): void {
    const due = this.#touched.get(board) ?? [];
    if (due !== "whole") this.#touch(board, [...due, pod]);
  }

  #touch(board: string, due: "whole" | Pod[]): void {
    if (!this.#sessions.has(board)) return;
    this.#touched.set(board, due);
    this.#cancelFlush ??= this.#options.clock.after(gatherMs, () => {
      this.#cancelFlush = undefined;
      const boards = Array.from(this.#touched);
      this.#touched.clear();
      for (const [name, added] of boards)
        if (added === "whole" || !this.#sendAddition(name, added)) this.#sendChange(name);
    });
  }

  /** Sends the time to all boards, after this voter's clock has been set. */
  sendTime(): void {
    if (this.#options.trustedNowMs?.() === undefined) return;
    for (const session of this.#sessions.values()) session.isTimeDue = true;
    this.scheduleUpdate(undefined);
  }

  #takeTime(session: Session): { readonly timeMs?: number } {
    session.isTimeDue = false;
    const nowMs = this.#options.trustedNowMs?.();
    return nowMs === undefined ? {} : { timeMs: Math.floor(nowMs) };
  }

  async #answerHello(board: string, session: Session, held: Hello): Promise<void> {
    const { clock, random, log, refresh, source } = this.#options;
    const { signal } = session.ended;
    for (let attempt = 0; !signal.aborted; attempt += 1) {
      try {
        await refresh(signal);
        break;
      } catch (error) {
        if (signal.aborted) return;
        log.debug("cannot compute a board's slice yet, will retry", { board, reason: messageOf(error) });
        await delay(clock, backoffMs(waitForLeader, attempt, random), signal).catch(() => {});
      }
    }
    if (signal.aborted) return;
    const slice = planSlice(board, source);
    const digest = session.digest.digestOf(slice);
    session.sent = toSentSlice(slice);
    const common = { session: session.id, sequence: session.sequence, digest, ...this.#takeTime(session) };
    const message =
      held.digest === digest
        ? encodeMessage({ type: "current", ...common })
        : encodeWhole(common, slice, held.nodeArcs);
    this.#send(board, session, message);
  }

  #sendChange(board: string): void {
    const session = this.#sessions.get(board);
    if (session?.sent === undefined || session.inParts !== undefined) return;
    const slice = planSlice(board, this.#options.source, session.arePeersDue ? undefined : session.sent.peers);
    const change = planChange(session.sent, slice);
    session.arePeersDue = false;
    session.sent = toSentSlice(slice);
    if (change === undefined && !session.isTimeDue) return;
    this.#sendNumbered(board, session, session.digest.digestOf(slice), change);
  }

  /** Returns false if the whole slice must be computed instead. */
  #sendAddition(board: string, pods: readonly Pod[]): boolean {
    const session = this.#sessions.get(board);
    if (session?.sent === undefined || session.inParts !== undefined) return false;
    const { sent, digest } = session;
    const upserts = planAddition(board, this.#options.source, sent, pods);
    if (upserts === undefined || upserts.length === 0) return false;
    for (const object of upserts) sent.own.set(sliceKey(object), object.metadata.resourceVersion);
    this.#sendNumbered(board, session, digest.digestWith(upserts, sent.peers), { upserts, removes: [] });
    return true;
  }

  #sendNumbered(board: string, session: Session, digest: string, change: SliceChange | undefined): void {
    session.sequence += 1;
    const message = encodeMessage({
      type: "change",
      session: session.id,
      sequence: session.sequence,
      digest,
      upserts: [...(change?.upserts ?? [])],
      removes: [...(change?.removes ?? [])],
      ...(session.isTimeDue && this.#takeTime(session)),
    });
    this.#send(board, session, message);
  }

  #send(board: string, session: Session, message: Pieces): void {
    const { links, clock } = this.#options;
    if (partCount(message) === 1) {
      links.send(board, "slice", Buffer.concat(message));
      return;
    }
    const place = { session: session.id, sequence: session.sequence };
    session.inParts = new MessageInParts(message, place, (part) => links.send(board, "part", part), clock);
  }
}
