/**
 * Routes the messages of one bridge on one board: between the pods' sessions, to the forwarder, and back from it. A
 * message never waits for a subscriber, so a slow one delays nobody else.
 */
import type { QoS } from "mqtt-packet";
import type { Clock } from "#lib/clock.ts";
import type { Subscription } from "#platform/mqtt/server/mqtt-server.ts";
import { type BridgeMessage, type Forwarder, MessageTooLargeError } from "../../board/forwarder.ts";
import { computeSizeLimits, offlineSessionsMax, type SizeLimits } from "./broker-limits.ts";
import { type ClientWill, OrphanedWills } from "./orphaned-wills.ts";
import type { Delivery, DeliveryEnd } from "./outbox.ts";
import { InterruptedClients, type StoreResult } from "./received-messages.ts";
import { RetainedMessages } from "./retained-messages.ts";
import { fromDestination, type RoutedMessage, toRoutedMessage } from "./routed-message.ts";
import { type Session, Sessions } from "./sessions.ts";

/** A loss or a refusal that a user should see. The same cause always has the same message. */
export interface BrokerProblem {
  readonly reason:
    | "BacklogNotRestored"
    | "ClientRefused"
    | "MessagesDropped"
    | "RetainedDropped"
    | "SessionDropped"
    | "StateNotKept";
  readonly message: string;
}

export interface LocalBrokerOptions {
  readonly clock: Clock;
  readonly forwarder: Pick<Forwarder, "append" | "offerWaitingCommands" | "returnCommand">;
  readonly onProblem: (problem: BrokerProblem) => void;
  /** Called when the retained messages or the lasting sessions have changed. */
  readonly onLastingChange: () => void;
  /** Called when `wills` has changed. */
  readonly onWillsChange: () => void;
}

/** A session, or a client whose session has ended. */
type Sender = Pick<Session, "pod">;

export class LocalBroker {
  readonly sessions: Sessions;
  readonly retained: RetainedMessages;
  readonly orphanedWills: OrphanedWills;
  readonly interrupted: InterruptedClients;
  /** Functions that get every message of the pods and the destination. They must neither throw nor block. */
  readonly taps = new Set<(message: RoutedMessage) => void>();
  readonly #options: LocalBrokerOptions;
  /** For each message from the destination that no client has received yet: the number of sessions that hold it. */
  readonly #commandHolders = new WeakMap<RoutedMessage, number>();
  #queuedBytes = 0;
  #limits = computeSizeLimits();
  #isClosed = false;

  constructor(options: LocalBrokerOptions) {
    const { clock, onProblem, onWillsChange } = options;
    this.#options = options;
    this.orphanedWills = new OrphanedWills(clock, (will) => this.publishWill(will.message, will), onWillsChange);
    this.interrupted = new InterruptedClients(clock);
    this.retained = new RetainedMessages(
      () => this.#limits.retainedBytesMax,
      ({ sender }) =>
        onProblem({
          reason: "RetainedDropped",
          message: `the oldest retained messages of ${sender} were dropped, because the broker is full: retain fewer or smaller ones`,
        }),
    );
    this.sessions = new Sessions({
      publishWill: (message, session) => this.publishWill(message, session),
      ...options,
      onDeliveryEnded: (delivery, end, session) => this.#recordEnd(delivery, end, session),
      onDropped: ({ pod }) =>
        onProblem({
          reason: "SessionDropped",
          message: `a session of ${pod} was dropped, because more than ${offlineSessionsMax} have no client: use a fixed client id, or a clean session`,
        }),
    });
  }

  get limits(): SizeLimits {
    return this.#limits;
  }

  /** All last wills that may still have to be published. */
  get wills(): readonly ClientWill[] {
    return [...this.sessions.wills, ...this.orphanedWills.all];
  }

  /** Sets the size of the largest message; undefined for the default. */
  limitMessages(bytesMax: number | undefined): void {
    this.#limits = computeSizeLimits(bytesMax);
  }

  /** Gives a pod's message to the subscribers at once, and stores it. */
  publish(message: BridgeMessage, from: Sender): Promise<StoreResult> {
    const routed = toRoutedMessage(message, from.pod, this.#options.clock.monotonicMs());
    const result = this.store(routed);
    this.#route(routed, from);
    return result;
  }

  /** A will stays in its file until the queue has it. */
  publishWill(message: BridgeMessage, from: Sender): void {
    if (!this.#isClosed) void this.publish(message, from).then(this.#options.onWillsChange);
  }

  /** Gives a message to the forwarder, which reports why if it cannot store it. */
  store(message: BridgeMessage): Promise<StoreResult> {
    return this.#options.forwarder.append(message).then(
      () => "stored",
      (error: unknown) => (error instanceof MessageTooLargeError ? "tooLarge" : "failed"),
    );
  }

  /** Disconnects all clients. Their last wills stay in `wills`, for the next start. */
  close(): void {
    this.#isClosed = true;
    this.orphanedWills.stop(this.sessions.wills);
    this.sessions.close({ reason: "serverShuttingDown", text: "the bridge is stopping on this board" });
  }

  /** Publishes a message from the destination. Returns false if it is not retained and no subscription matches. */
  deliverCommand(message: BridgeMessage): boolean {
    const routed = toRoutedMessage(message, fromDestination, this.#options.clock.monotonicMs());
    if (!message.retain) this.#commandHolders.set(routed, 0);
    return this.#route(routed, undefined) || message.retain;
  }

  /** Adds a subscription, and sends the retained messages and the waiting commands that it matches. */
  subscribe(session: Session, subscription: Subscription): void {
    const { clock, forwarder, onLastingChange } = this.#options;
    const { filter, retainHandling } = subscription;
    const wantsRetained = retainHandling === 0 || (retainHandling === 1 && !session.subscriptions.has(filter));
    session.subscriptions.set(subscription);
    if (session.expirySeconds > 0) onLastingChange();
    for (const message of wantsRetained ? this.retained.list(filter, clock.monotonicMs()) : [])
      this.enqueue(session, { ...planDelivery(message, [subscription]), retain: true });
    forwarder.offerWaitingCommands();
  }

  unsubscribe(session: Session, filter: string): void {
    if (session.expirySeconds > 0) this.#options.onLastingChange();
    session.subscriptions.delete(filter);
  }

  /** Adds a message to a session's outbox. If the outboxes are too full, the fullest one drops messages. */
  enqueue(session: Session, delivery: Delivery): void {
    const { message } = delivery;
    const { sessionBytesMax, allSessionsBytesMax } = this.#limits;
    const holders = this.#commandHolders.get(message);
    if (holders !== undefined) this.#commandHolders.set(message, holders + 1);
    this.#queuedBytes += message.bytes;
    session.outbox.add(delivery);
    if (session.line === undefined) this.#options.onLastingChange();
    while (session.outbox.bytes > sessionBytesMax) session.outbox.dropSome();
    while (this.#queuedBytes > allSessionsBytesMax) {
      const outboxes = this.sessions.all.map(({ outbox }) => outbox);
      outboxes.reduce((fullest, each) => (each.bytes > fullest.bytes ? each : fullest), session.outbox).dropSome();
    }
  }

  /** Gives a message to all sessions that subscribe to it. Returns whether there was one. */
  #route(message: RoutedMessage, from: Sender | undefined): boolean {
    for (const tap of this.taps) tap(message);
    if (message.retain) {
      // The destination replays the client's own earlier messages, which prove nothing.
      if (from !== undefined) this.orphanedWills.noteRetained(message);
      this.retained.set(message);
      this.#options.onLastingChange();
    }
    let isMatched = false;
    for (const session of this.sessions.all) {
      const matching = session.subscriptions
        .listMatching(message)
        .filter(({ noLocal }) => !noLocal || session !== from);
      if (matching.length === 0) continue;
      const delivery = planDelivery(message, matching);
      if (delivery.qos === 0 && session.line === undefined) continue;
      this.enqueue(session, delivery);
      isMatched = true;
    }
    return isMatched;
  }

  #recordEnd({ message }: Delivery, end: DeliveryEnd, { pod }: Session): void {
    const { forwarder, onProblem } = this.#options;
    this.#queuedBytes -= message.bytes;
    const holders = this.#commandHolders.get(message);
    if (holders !== undefined) {
      if (end === "delivered") this.#commandHolders.delete(message);
      else this.#commandHolders.set(message, holders - 1);
      if (end === "abandoned" && holders === 1) forwarder.returnCommand(message);
    }
    const cause = lossCauses[end];
    if (cause !== undefined)
      onProblem({
        reason: "MessagesDropped",
        message: `messages from ${message.sender} to ${pod} were dropped, ${cause}`,
      });
  }
}

const lossCauses: Partial<Record<DeliveryEnd, string>> = {
  overflow: "because too many were waiting: publish less, or make the subscriber read faster",
  tooLarge: "because they exceed the subscriber's maximum packet size: raise it",
};

/** Combines the subscriptions that match a message, so that the session gets it once (MQTT 5 §3.3.4). */
function planDelivery(message: RoutedMessage, subscriptions: readonly Subscription[]): Delivery {
  const highest = subscriptions.reduce((best, { qos }) => Math.max(best, qos), 0);
  return {
    message,
    qos: Math.min(message.qos, highest) as QoS,
    retain: message.retain && subscriptions.some(({ retainAsPublished }) => retainAsPublished),
    subscriptionIds: subscriptions.flatMap(({ identifier }) => identifier ?? []),
  };
}
