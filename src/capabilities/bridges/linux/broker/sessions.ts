/** The sessions of a local broker: their beginning, their clients, their last wills and their end (MQTT 5 §4.1). */
import type { Clock } from "#lib/clock.ts";
import type { Explanation } from "#platform/mqtt/server/reasons.ts";
import type { BridgeMessage } from "../../board/forwarder.ts";
import { offlineSessionsMax } from "./broker-limits.ts";
import type { ClientWill, LastWill } from "./orphaned-wills.ts";
import { type Delivery, type DeliveryEnd, Outbox, type OutboxLine } from "./outbox.ts";
import { PodShares } from "./pod-shares.ts";
import { ReceivedMessages } from "./received-messages.ts";
import { Subscriptions } from "./subscriptions.ts";

export interface SessionLine extends OutboxLine {
  end(why: Explanation): void;
  /** Raises the limit for the client's packets. It is never lowered, because the client was told the first one. */
  allowPackets(bytesMax: number): void;
}

export interface Session {
  readonly clientId: string;
  readonly subscriptions: Subscriptions;
  readonly outbox: Outbox;
  received: ReceivedMessages;
  /** The pod that has used the session last. */
  pod: string;
  /** The time for which the session outlives its connection. */
  expirySeconds: number;
  /** Undefined while no client is connected. */
  line: SessionLine | undefined;
  will: LastWill | undefined;
  cancelTimers: () => void;
}

export interface SessionsOptions {
  readonly clock: Clock;
  readonly publishWill: (message: BridgeMessage, session: Session) => void;
  readonly onDeliveryEnded: (delivery: Delivery, end: DeliveryEnd, session: Session) => void;
  /** Called when a session is ended because too many have no client. */
  readonly onDropped: (session: Session) => void;
  /** Called when a session that outlives its connection begins, ends, or gets or loses its client. */
  readonly onLastingChange: () => void;
  /** Called when a client sets or withdraws its last will. */
  readonly onWillsChange: () => void;
}

export type SessionSettings = Pick<Session, "clientId" | "pod" | "expirySeconds">;

export class Sessions {
  readonly #options: SessionsOptions;
  /** The sessions by client id, in the order in which they were last connected or disconnected. */
  readonly #sessions = new Map<string, Session>();

  constructor(options: SessionsOptions) {
    this.#options = options;
  }

  get all(): IteratorObject<Session> {
    return this.#sessions.values();
  }

  /** The last wills that have not been published yet. */
  get wills(): ClientWill[] {
    return Array.from(this.all).flatMap(({ clientId, pod, will, expirySeconds }) =>
      will === undefined ? [] : { ...will, clientId, pod, delaySeconds: Math.min(will.delaySeconds, expirySeconds) },
    );
  }

  /** Returns the client's earlier session, unless it asks for a clean one, or else a new one. Ends an earlier connection. */
  open(settings: SessionSettings, isClean: boolean): { readonly session: Session; readonly isPresent: boolean } {
    const taken = this.#sessions.get(settings.clientId);
    if (taken?.line !== undefined) {
      taken.line.end({ reason: "sessionTakenOver", text: "another client has connected with the same client id" });
      this.disconnect(taken);
    }
    const earlier = this.#sessions.get(settings.clientId);
    if (earlier === undefined || isClean) {
      if (earlier !== undefined) this.#end(earlier);
      return { session: this.#create(settings), isPresent: false };
    }
    earlier.cancelTimers();
    this.#options.onLastingChange();
    return { session: Object.assign(earlier, settings), isPresent: true };
  }

  connect(session: Session, line: SessionLine, will: LastWill | undefined): void {
    session.line = line;
    this.setWill(session, will);
    session.outbox.setLine(line);
  }

  setWill(session: Session, will: LastWill | undefined): void {
    if (will !== session.will) this.#options.onWillsChange();
    session.will = will;
  }

  /** Takes the client from a session. Its last will is published, and the session ends, each after its own time. */
  disconnect(session: Session): void {
    const { clock, onLastingChange } = this.#options;
    session.line = undefined;
    session.outbox.setLine(undefined);
    if (session.expirySeconds === 0) {
      this.#end(session);
      return;
    }
    this.#sessions.delete(session.clientId);
    this.#sessions.set(session.clientId, session);
    const delaySeconds = Math.min(session.will?.delaySeconds ?? 0, session.expirySeconds);
    const cancelExpiry = clock.after(session.expirySeconds * 1_000, () => this.#end(session));
    const cancelWill =
      delaySeconds > 0 ? clock.after(delaySeconds * 1_000, () => this.#publishWill(session)) : undefined;
    session.cancelTimers = () => {
      cancelExpiry();
      cancelWill?.();
    };
    if (delaySeconds === 0) this.#publishWill(session);
    this.#limitOfflineSessions();
    onLastingChange();
  }

  /** Disconnects all clients, without their last wills. Sessions that outlive their connections stay, to be saved. */
  close(why: Explanation): void {
    const connected = this.all.filter(({ line }) => line !== undefined).toArray();
    for (const session of this.all) session.will = undefined;
    for (const { line } of connected) line?.end(why);
    for (const session of connected) if (this.#sessions.has(session.clientId)) this.disconnect(session);
    for (const session of this.all) session.cancelTimers();
  }

  #create(settings: SessionSettings): Session {
    const { clock, onDeliveryEnded, onLastingChange } = this.#options;
    const session: Session = {
      ...settings,
      subscriptions: new Subscriptions(),
      outbox: new Outbox(clock, (delivery, end) => onDeliveryEnded(delivery, end, session)),
      received: new ReceivedMessages(),
      line: undefined,
      will: undefined,
      cancelTimers: () => {},
    };
    this.#sessions.set(session.clientId, session);
    if (session.expirySeconds > 0) onLastingChange();
    return session;
  }

  #end(session: Session): void {
    session.cancelTimers();
    this.#sessions.delete(session.clientId);
    session.outbox.abandon();
    this.#publishWill(session);
    if (session.expirySeconds > 0) this.#options.onLastingChange();
  }

  #publishWill(session: Session): void {
    const { will } = session;
    session.will = undefined;
    if (will !== undefined) this.#options.publishWill(will.message, session);
  }

  /** Ends the oldest session of the pod that has left the most behind. */
  #limitOfflineSessions(): void {
    const offline = this.all.filter(({ line }) => line === undefined).toArray();
    if (offline.length <= offlineSessionsMax) return;
    const shares = new PodShares();
    for (const { pod } of offline) shares.add(pod, 1);
    const largestUser = shares.findLargestUser();
    const oldest = offline.find(({ pod }) => pod === largestUser);
    if (oldest === undefined) return;
    this.#end(oldest);
    this.#options.onDropped(oldest);
  }
}
