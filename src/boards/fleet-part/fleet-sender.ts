/** Sends the fleet part to the boards connected here. Boards with the same view and the same state share one encoding. */
import type { Clock } from "#lib/clock.ts";
import type { BoardLinks, FleetHeld } from "#protocol/board-link.ts";
import type { FleetMessage, FleetQuestion } from "#protocol/fleet-part.ts";
import { type BoardView, WantedTopics } from "./board-view.ts";
import { encodeJson } from "./fleet-entries.ts";
import type { FleetStream, SentState } from "./fleet-stream.ts";
import { FlushTimer } from "./flush-timer.ts";

/** As for slices, so that a pod's peers arrive together with the pod. */
const gatherPodsMs = 10;
const gatherMeteredMs = 60_000;

interface Follower {
  readonly ended: AbortController;
  readonly isMetered: boolean;
  readonly topics: WantedTopics;
  /** Whether the board's pods may have changed since its topics were computed. */
  areTopicsDue: boolean;
  /** Undefined until the board's `hello` is answered. */
  sent: SentState | undefined;
}

export interface FleetSenderOptions {
  readonly links: Pick<BoardLinks, "send">;
  readonly stream: FleetStream;
  /**
   * Resolves once `stream` shows these revisions or later ones. An older state would remove Services from the board.
   */
  readonly caughtUp: (revisions: Readonly<Record<string, string>>, signal: AbortSignal) => Promise<void>;
  /** Namespaces in which the board has pods, or stands by for one. */
  readonly namespacesOn: (board: string) => ReadonlySet<string>;
  /** The topics of the entries that the board can use, besides those that all boards get. */
  readonly topicsOf: (board: string) => ReadonlySet<string>;
  readonly clock: Clock;
}

export class FleetSender {
  readonly #options: FleetSenderOptions;
  readonly #followers = new Map<string, Follower>();
  readonly #timer: FlushTimer;
  /** The number of the last change at the last flush. */
  #flushedSequence = 0;
  /** The boards whose pods have changed, and that wait for a look at what they need now. */
  readonly #touched = new Set<string>();
  #cancelPodsFlush: (() => void) | undefined;
  #cancelMeteredFlush: (() => void) | undefined;

  constructor(options: FleetSenderOptions) {
    this.#options = options;
    this.#timer = new FlushTimer(options.clock, () => {
      this.#flushedSequence = options.stream.sequence;
      this.#flush(this.#followers.keys());
    });
  }

  /** Starts sending to a board that has sent `hello` or has missed a message. */
  startSession(board: string, held: FleetHeld): void {
    const topics = this.#followers.get(board)?.topics ?? new WantedTopics();
    this.endSession(board);
    const follower: Follower = {
      ended: new AbortController(),
      isMetered: held.metered === true,
      topics,
      areTopicsDue: true,
      sent: undefined,
    };
    this.#followers.set(board, follower);
    const { signal } = follower.ended;
    // Ignore a rejection: it only means that the board has disconnected or started a new session.
    this.#options.caughtUp(held.revisions, signal).then(
      () => this.#answerHello(board, follower, held),
      () => {},
    );
  }

  answer(board: string, question: FleetQuestion): void {
    const { stream } = this.#options;
    if (question.type === "compare") {
      this.startSession(board, question.held);
      return;
    }
    // Ignores a request from another voter's epoch: the board has sent a new `hello` since then.
    if (question.epoch !== stream.epoch) return;
    // The ranges show the present state. Changes are computed from what was sent, so that must be the same.
    this.#flush([board], { isMeteredDue: true });
    const sent = this.#followers.get(board)?.sent;
    if (sent !== undefined) this.#send(board, [stream.rangesMessage(question.ranges, sent.view)]);
  }

  endSession(board: string): void {
    this.#followers.get(board)?.ended.abort(new Error("the board has disconnected"));
    this.#followers.delete(board);
  }

  endAll(): void {
    for (const board of Array.from(this.#followers.keys())) this.endSession(board);
    this.#timer.cancel();
    this.#cancelPodsFlush?.();
    this.#cancelMeteredFlush?.();
    this.#cancelPodsFlush = this.#cancelMeteredFlush = undefined;
  }

  /** Schedules sending the latest changes of the stream. */
  scheduleFlush(): void {
    this.#timer.schedule(this.#options.stream.urgentSequence > this.#flushedSequence);
  }

  /** The board's pods, or their NetworkPolicies, may have changed. */
  podsChanged(board: string): void {
    const follower = this.#followers.get(board);
    if (follower === undefined) return;
    follower.areTopicsDue = true;
    const waitsForChanges = follower.isMetered && this.#cancelMeteredFlush !== undefined;
    if (!this.#options.stream.hasAudiences && !waitsForChanges) return;
    this.#touched.add(board);
    this.#cancelPodsFlush ??= this.#options.clock.after(gatherPodsMs, () => {
      this.#cancelPodsFlush = undefined;
      const boards = Array.from(this.#touched);
      this.#touched.clear();
      this.#flush(boards);
    });
  }

  #answerHello(board: string, follower: Follower, held: FleetHeld): void {
    const { stream } = this.#options;
    if (follower.ended.signal.aborted) return;
    const view = this.#viewOf(board, follower);
    follower.sent = this.#presentState(view);
    if (held.digest === stream.digestFor(view)) {
      this.#send(board, [stream.currentMessage(view)]);
      return;
    }
    // If the board had another view, the digest behind the changes tells it so.
    const sequence = held.position && stream.hasChangesAfter(held.position) ? held.position.sequence : stream.sequence;
    const changes = stream.changesAfter({ sequence, checkedSequence: sequence, view }, view);
    this.#send(board, changes.length > 0 ? changes : [stream.arcsMessage(view)]);
  }

  /** Sends these boards what they lack. A metered board waits up to a minute for changes that do not concern its pods. */
  #flush(boards: Iterable<string>, { isMeteredDue = false } = {}): void {
    const { stream, links } = this.#options;
    const encodings = new Map<string, readonly Uint8Array[]>();
    for (const board of boards) {
      const follower = this.#followers.get(board);
      const sent = follower?.sent;
      if (follower === undefined || sent === undefined) continue;
      const view = this.#viewOf(board, follower);
      if (view === sent.view && sent.checkedSequence === stream.sequence) continue;
      if (view === sent.view && follower.isMetered && !isMeteredDue && !this.#concernsPods(board, sent)) {
        this.#scheduleMeteredFlush();
        continue;
      }
      const id = [sent.sequence, sent.checkedSequence, sent.view.id, view.id].join("\n");
      const encoded = encodings.getOrInsertComputed(id, () => this.#messagesSince(sent, view).map(encodeJson));
      follower.sent = { ...this.#presentState(view), ...(encoded.length === 0 && { sequence: sent.sequence }) };
      for (const payload of encoded) links.send(board, "fleet", payload);
    }
  }

  #scheduleMeteredFlush(): void {
    this.#cancelMeteredFlush ??= this.#options.clock.after(gatherMeteredMs, () => {
      this.#cancelMeteredFlush = undefined;
      this.#flush(this.#followers.keys(), { isMeteredDue: true });
    });
  }

  #viewOf(board: string, follower: Follower): BoardView {
    const { stream, topicsOf, clock } = this.#options;
    if (follower.areTopicsDue && stream.hasAudiences) {
      follower.areTopicsDue = false;
      follower.topics.set(topicsOf(board), clock.monotonicMs());
    }
    return follower.topics.viewAt(clock.monotonicMs());
  }

  #presentState(view: BoardView): SentState {
    const { sequence } = this.#options.stream;
    return { sequence, checkedSequence: sequence, view };
  }

  #messagesSince(sent: SentState, view: BoardView): readonly FleetMessage[] {
    const { stream } = this.#options;
    return this.#hasChangesSince(sent) ? stream.changesAfter(sent, view) : [stream.arcsMessage(view)];
  }

  #hasChangesSince({ checkedSequence }: SentState): boolean {
    const { stream } = this.#options;
    return stream.hasChangesAfter({ epoch: stream.epoch, sequence: checkedSequence });
  }

  /** Whether a change that the board does not have yet is in a namespace where it has pods. */
  #concernsPods(board: string, sent: SentState): boolean {
    const { stream, namespacesOn } = this.#options;
    if (!this.#hasChangesSince(sent)) return true;
    const namespaces = namespacesOn(board);
    return Array.from(stream.keysAfter(sent.checkedSequence)).some((key) => namespaces.has(namespaceOf(key)));
  }

  #send(board: string, messages: readonly FleetMessage[]): void {
    for (const message of messages) this.#options.links.send(board, "fleet", encodeJson(message));
  }
}

/** Returns the namespace from a key of the form `<kind> <namespace>/<name>`. */
function namespaceOf(key: string): string {
  return key.slice(key.indexOf(" ") + 1, key.indexOf("/"));
}
