/** The sessions of a local broker: their beginning, their clients and their end (MQTT 5 §4.1). */
import type { Clock } from "#lib/clock.ts";
import type { ClientLine, Explanation } from "#platform/mqtt/server/client-line.ts";
import { offlineSessionsMax } from "./broker-limits.ts";
import type { ClientWill, LastWill } from "./orphaned-wills.ts";
import { type Delivery, type DeliveryEnd, Outbox } from "./outbox.ts";
import { PodShares } from "./pod-shares.ts";
import { ReceivedMessages } from "./received-messages.ts";
import { Subscriptions } from "./subscriptions.ts";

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
  line: ClientLine | undefined;
  /** Whether the last client has found the session, and not begun it. */
  isResumed: boolean;
  /** Aedes publishes the will. This copy is for the file. */
  will: LastWill | undefined;
  cancelExpiry: () => void;
}

export interface SessionsOptions {
  readonly clock: Clock;
  readonly onDeliveryEnded: (delivery: Delivery, end: DeliveryEnd, session: Session) => void;
  readonly publishWill: (message: LastWill["message"], session: Session) => void;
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
    return Array.from(this.all).flatMap(({ clientId, pod, will }) => (will ? { ...will, clientId, pod } : []));
  }

  find(clientId: string): Session | undefined {
    return this.#sessions.get(clientId);
  }

  /** Returns the client's earlier session, unless it asks for a clean one, or else a new one. Ends an earlier connection. */
  open(settings: SessionSettings, isClean: boolean): Session {
    const text = "another client has connected with the same client id";
    this.find(settings.clientId)?.line?.close({ reason: "sessionTakenOver", text });
    const earlier = this.find(settings.clientId);
    if (earlier === undefined || isClean) {
      // A delayed will is due when its session ends, but Aedes cancels it at any new connection.
      if (earlier?.will?.delaySeconds) this.#options.publishWill(earlier.will.message, earlier);
      if (earlier !== undefined) this.#end(earlier);
      return this.#create(settings);
    }
    earlier.cancelExpiry();
    this.#options.onLastingChange();
    return Object.assign(earlier, settings, { isResumed: true });
  }

  setWill(clientId: string, will: LastWill | undefined): void {
    const session = this.find(clientId);
    if (session === undefined || session.will === will) return;
    session.will = will;
    this.#options.onWillsChange();
  }

  /** Takes the client from a session, which then ends after its own time. */
  disconnect(session: Session): void {
    session.line = undefined;
    session.outbox.setLine(undefined);
    if (session.expirySeconds === 0) {
      this.#end(session);
      return;
    }
    this.#sessions.delete(session.clientId);
    this.#sessions.set(session.clientId, session);
    session.cancelExpiry = this.#options.clock.after(session.expirySeconds * 1_000, () => this.#end(session));
    this.#limitOfflineSessions();
    this.#options.onLastingChange();
  }

  /** Disconnects all clients. Sessions that outlive their connections stay, to be saved. */
  close(why: Explanation): void {
    for (const session of this.all.toArray()) {
      session.will = undefined;
      session.line?.close(why);
      session.cancelExpiry();
    }
  }

  #create(settings: SessionSettings): Session {
    const { clock, onDeliveryEnded, onLastingChange } = this.#options;
    const session: Session = {
      ...settings,
      subscriptions: new Subscriptions(),
      outbox: new Outbox(clock, (delivery, end) => onDeliveryEnded(delivery, end, session)),
      received: new ReceivedMessages(),
      line: undefined,
      isResumed: false,
      will: undefined,
      cancelExpiry: () => {},
    };
    this.#sessions.set(session.clientId, session);
    if (session.expirySeconds > 0) onLastingChange();
    return session;
  }

  #end(session: Session): void {
    session.cancelExpiry();
    this.setWill(session.clientId, undefined);
    this.#sessions.delete(session.clientId);
    session.outbox.abandon();
    if (session.expirySeconds > 0) this.#options.onLastingChange();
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
