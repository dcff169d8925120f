/** Sends the backlog and the parked messages over one connection, in turns and at the allowed pace. */
import { withDiskRemedy } from "#lib/disk-faults.ts";
import { BacklogForecast } from "../../board/backlog-forecast.ts";
import { Deadline } from "../../board/deadline.ts";
import { type Failure, firstErrorCode, isLimit, isRefusal, noReason, tooLarge } from "../../board/failure-codes.ts";
import { SendWindow } from "../../board/send-window.ts";
import type { StoredMessage } from "../../board/stored-group.ts";
import { describeDiskError } from "../queue/disk-error.ts";
import { ConnectionEnd } from "./connection-end.ts";
import type { DestinationConnection } from "./destination-connection.ts";
import type { Entry } from "./lane.ts";
import { hasExpired, type PublishOptions, preparePublish } from "./publish-request.ts";
import type { PolicyOptions, SendPolicy } from "./send-policy.ts";
import { TurnEntries } from "./turn-entries.ts";

const defaultBytesPerSecond = 1e6;
const meteredBytesPerSecond = 32e3;
const diskRetryMs = 10_000;
/** Fewer and younger messages than this are on their way, and get no forecast. */
const inTransit = { messagesMax: 100, ageMsMax: 5_000 };

export interface SenderOptions extends PolicyOptions, PublishOptions {
  readonly isMetered: boolean;
  /** Called with the destination's topic for each message that is sent. */
  readonly onSent: (topic: string, message: StoredMessage) => void;
  /** Called when the cursor has moved. */
  readonly onProgress: () => void;
}

export class BacklogSender {
  /** Whether the destination has accepted a message on this connection. */
  hasDelivered = false;
  /** Whether the connection has ended at a message that is parked now, so that the next one need not wait. */
  mayReconnectAtOnce = false;
  readonly #options: SenderOptions;
  readonly #connection: DestinationConnection;
  readonly #policy: SendPolicy;
  readonly #window: SendWindow;
  readonly #timer: Deadline;
  readonly #forecast = new BacklogForecast();
  readonly #unanswered = new Set<Entry>();
  #turn: TurnEntries | undefined;
  /** Set when a failure has ended the turn. The next turn begins after this pause, at the first unsettled message. */
  #pauseMs: number | undefined;
  #onWake: (() => void) | undefined;

  constructor(connection: DestinationConnection, policy: SendPolicy, options: SenderOptions) {
    this.#options = options;
    this.#connection = connection;
    this.#policy = policy;
    this.#window = new SendWindow(options.clock);
    this.#timer = new Deadline(options.clock, () => this.wake());
  }

  /** Call this when the backlog has grown, or the settings have changed. */
  wake(): void {
    this.#onWake?.();
    this.#onWake = undefined;
  }

  /** Returns the seconds until the backlog is through; undefined if there is none, or if it does not shrink. */
  estimateClearSeconds(): number | undefined {
    const { queue, clock, settings } = this.#options;
    const { lanes, pace } = this.#policy;
    const isBacklog = queue.length > inTransit.messagesMax || queue.measureBacklog().oldestAgeMs > inTransit.ageMsMax;
    const sample = { atMs: clock.monotonicMs(), messages: (isBacklog ? queue.length : 0) + lanes.leavingCount };
    return this.#forecast.estimateSeconds(sample, settings().bytesPerSecond === undefined ? pace.backlogPerSecond : 0);
  }

  /** Sends until the connection ends, and returns the reason. */
  async run(): Promise<ConnectionEnd> {
    const sending = this.#sendAll().catch((thrown: unknown) => {
      this.#connection.end(new ConnectionEnd("refused", `the backlog cannot be read: ${withDiskRemedy(thrown)}`));
    });
    const end = await this.#connection.ended;
    this.#timer.stop();
    this.wake();
    await sending;
    if (this.#turn !== undefined) {
      this.#handleEnd(this.#turn, end);
      await this.#endTurn(this.#turn);
    }
    this.#options.errors.setCurrent("sending", undefined);
    return end;
  }

  async #sendAll(): Promise<void> {
    const { parked, clock, onProgress } = this.#options;
    await parked.load();
    while (!this.#connection.isOver) {
      const turn = new TurnEntries(this.#policy.lanes.beginTurn(), () => {
        onProgress();
        this.wake();
      });
      this.#turn = turn;
      await this.#takeTurn(turn);
      if (!(await this.#waitUntil(() => this.#unanswered.size === 0))) return;
      this.#turn = undefined;
      await this.#endTurn(turn);
      const goOnAtMs = clock.monotonicMs() + (this.#pauseMs ?? 0);
      this.#pauseMs = undefined;
      await this.#waitUntil(() => this.#isTimeReached(goOnAtMs - clock.monotonicMs()));
    }
  }

  async #takeTurn(turn: TurnEntries): Promise<void> {
    const { lane } = turn;
    let next = 0;
    const hasMore = () => Math.max(next, lane.start) < lane.end;
    for (;;) {
      if (lane === this.#policy.lanes.backlog) await this.#waitUntil(() => hasMore() || this.#isWaitOver(turn));
      if (!hasMore() || this.#isTurnOver(turn)) return;
      const start = Math.max(next, lane.start);
      const { from, messages } = await lane.queue.read(start);
      if (from > start) turn.add({ start, end: Math.min(from, lane.end), outcome: "damaged" });
      for (const message of messages) {
        if (message.position >= lane.end) return;
        if (message.position >= lane.start && !(await this.#sendMessage(turn, message))) return;
      }
      next = from + messages.length;
    }
  }

  /** Whether the backlog's turn ends while it has nothing to send. */
  #isWaitOver(turn: TurnEntries): boolean {
    const { lanes } = this.#policy;
    if (turn.lane.queue.length === 0) {
      lanes.noteIdle();
      this.#options.errors.setCurrent("sending", undefined);
    }
    return this.#isTurnOver(turn) || this.#isTimeReached(lanes.retryInMs);
  }

  #isTurnOver(turn: TurnEntries): boolean {
    return this.#isInterrupted(turn) || this.#policy.lanes.isTurnOver(turn.lane);
  }

  #isInterrupted({ diskFailure }: TurnEntries): boolean {
    return this.#pauseMs !== undefined || diskFailure !== undefined || this.#connection.isOver;
  }

  /** Returns false if the turn has ended before the message. */
  async #sendMessage(turn: TurnEntries, message: StoredMessage): Promise<boolean> {
    const { settings, isMetered, onSent, arrivals } = this.#options;
    const { lanes, pace } = this.#policy;
    const { lane } = turn;
    const entry: Entry = { start: message.position, end: message.position + 1, message };
    const messagesMax = Math.min(this.#connection.limits.messagesMax, pace.messagesMax);
    if (!(await this.#waitInTurn(turn, () => turn.hasSpace(messagesMax)))) return false;
    const hasDate = () => this.#isTimeReached(arrivals.measureHoldMs(message.arrival));
    if (!hasDate() && !(await this.#waitInTurn(turn, hasDate))) return false;
    const skip = hasExpired(message, this.#options) ? "age" : lane.findSkip(message);
    if (skip !== undefined) {
      turn.add({ ...entry, outcome: skip });
      return true;
    }
    const isAlone = this.#policy.mustTravelAlone(lane, message);
    if (isAlone && !(await this.#waitInTurn(turn, () => turn.hasSpace(1)))) return false;
    if (!lanes.mayAttempt(lane)) return false;
    const publish = preparePublish(this.#connection, message, lane.mayRetain(message), this.#options);
    if (publish === undefined) {
      turn.add(entry);
      this.#handleFailure(turn, entry, message, { code: tooLarge, endsConnection: false });
      return true;
    }
    const byteCount = publish.request.bytes.length;
    // A slow pace must not use up the turn before its first message.
    await this.#waitUntil(() => this.#isInterrupted(turn) || this.#mayLeave(byteCount));
    if (this.#isInterrupted(turn)) return false;
    const bytesPerSecond = settings().bytesPerSecond ?? (isMetered ? meteredBytesPerSecond : defaultBytesPerSecond);
    const noteAnswered = this.#window.noteSent(byteCount, bytesPerSecond);
    const sentMs = pace.noteSent();
    onSent(publish.topic, message);
    turn.add(entry);
    this.#unanswered.add(entry);
    this.#connection.send(publish.request, ([code = 0]) => {
      noteAnswered();
      this.#unanswered.delete(entry);
      if (isRefusal(code)) pace.noteRefused();
      if (code < firstErrorCode) this.#handleAcceptance(turn, entry, message, sentMs);
      else this.#handleFailure(turn, entry, message, { code, endsConnection: false });
      this.wake();
    });
    return !isAlone || this.#waitUntil(() => this.#unanswered.size === 0);
  }

  #mayLeave(byteCount: number): boolean {
    const hasOwnRate = this.#options.settings().bytesPerSecond !== undefined;
    const pauseMs = Math.max(this.#window.pauseMs, this.#policy.pace.measurePauseMs(hasOwnRate));
    return this.#window.hasSpaceFor(byteCount) && this.#isTimeReached(pauseMs);
  }

  #handleAcceptance(turn: TurnEntries, entry: Entry, message: StoredMessage, sentMs: number): void {
    this.hasDelivered = true;
    this.#policy.noteAccepted(turn.lane, message, sentMs);
    entry.outcome = "delivered";
    turn.settle();
  }

  #handleFailure(turn: TurnEntries, entry: Entry, message: StoredMessage, failure: Failure): void {
    // An earlier message has failed, and this one is repeated with it.
    if (this.#pauseMs !== undefined) return;
    const { isParked, needsPause } = this.#policy.noteFailure(turn.lane, message, failure);
    if (needsPause) this.#pauseMs = this.#policy.pauseMs;
    this.mayReconnectAtOnce = failure.endsConnection && !needsPause;
    if (!isParked) return;
    entry.outcome = failure.code;
    turn.settle();
  }

  #handleEnd(turn: TurnEntries, { kind, code = noReason }: ConnectionEnd): void {
    const [first, second] = this.#unanswered;
    const mayBeMessage = kind === "closed" || kind === "silent" || isLimit(code);
    if (first?.message === undefined || !mayBeMessage) return;
    if (second === undefined) this.#handleFailure(turn, first, first.message, { code, endsConnection: true });
    else this.#policy.noteBreak(Array.from(this.#unanswered).flatMap(({ message }) => message ?? []));
  }

  async #endTurn(turn: TurnEntries): Promise<void> {
    const { lanes, setbacks } = this.#policy;
    await turn.waitForDisk();
    try {
      if (turn.diskFailure !== undefined) throw turn.diskFailure.error;
      await lanes.endTurn();
    } catch (error) {
      const text = describeDiskError(error, "parked");
      if (turn.lane !== lanes.backlog) {
        this.#options.errors.note(text);
        return lanes.endRound();
      }
      // Until its first message can leave the backlog, later ones would only be sent again and again.
      for (const { message } of turn.all) if (message !== undefined) setbacks.suspect(message);
      this.#options.errors.setCurrent("sending", text);
      this.#pauseMs = diskRetryMs;
    }
  }

  /** Returns whether no time is left to wait. Otherwise arranges to be woken. */
  #isTimeReached(restMs: number): boolean {
    if (restMs > 0) this.#timer.runWithin(Math.ceil(restMs));
    return restMs <= 0;
  }

  /** Returns false if the turn ends first. */
  async #waitInTurn(turn: TurnEntries, isReady: () => boolean): Promise<boolean> {
    while (!this.#isTurnOver(turn)) {
      if (isReady()) return true;
      await this.#waitForWake();
    }
    return false;
  }

  /** Returns false if the connection ends first. */
  async #waitUntil(isReady: () => boolean): Promise<boolean> {
    while (!this.#connection.isOver && !isReady()) await this.#waitForWake();
    return !this.#connection.isOver;
  }

  #waitForWake(): Promise<void> {
    return new Promise((resolve) => {
      this.#onWake = resolve;
    });
  }
}
