/**
 * Aedes as the server of the telemetry broker and of the bridges' brokers. It does the handshake, keep-alive, subscriptions,
 * last wills and the checks of packets. The brokers queue and route the messages: see docs/decisions/mqtt-brokers.md.
 */
import "../packet-numbers.ts";
import { Readable } from "node:stream";
import { Aedes, type AedesOptions, type Client } from "aedes";
import type { IConnectPacket, IPublishPacket, ISubscription, Packet, QoS } from "mqtt-packet";
import { assert } from "#lib/assert.ts";
import { type ClientLine, type Explanation, explainError } from "./client-line.ts";

/** The options of an MQTT 5 subscription (§3.8.3.1). Clients of MQTT 3.1.1 get the defaults named below. */
export interface Subscription {
  readonly filter: string;
  readonly qos: QoS;
  /** When to send retained messages: 0 always (the default), 1 for a new subscription only, 2 never. */
  readonly retainHandling: number;
  /** Whether later messages keep their retain flag. False by default, except for MQTT bridges, which need the flag. */
  readonly retainAsPublished: boolean;
  /** Whether the client's own messages are left out. False by default. */
  readonly noLocal: boolean;
  /** The subscription identifier, sent back with every matching message. Absent by default. */
  readonly identifier?: number | undefined;
}

/** A broker's side of one client. No method may throw or reject. */
export interface ClientHandler {
  readonly line: ClientLine;
  /** Returns the reason to refuse a CONNECT packet, if any. */
  admit(hello: IConnectPacket): Promise<Explanation | undefined> | Explanation | undefined;
  /** Called before CONNACK, when Aedes has accepted the packet too. */
  openSession?(client: Client): void;
  /** Called after CONNACK. */
  onAccepted(): void;
  maySubscribe(filter: string): Promise<boolean> | boolean;
  /** Called after SUBACK, with the granted subscriptions. */
  subscribe(subscriptions: readonly Subscription[]): void;
  unsubscribe(filter: string): void;
  /** Takes a message. The handler must acknowledge it. */
  publish(packet: IPublishPacket): void;
  /** Called when the last will is due. */
  publishWill?(): void;
  onRefusal(why: Explanation): void;
  onClosed?(client: Client): void;
}

export interface MqttServerOptions
  extends Pick<AedesOptions, "connectTimeout" | "maxSubscriptions" | "pendingSessionsLimit"> {
  readonly readPacketBytesMax: () => number;
  readonly sessionSecondsMax: number;
  /** Methods of Aedes' persistence interface, in place of those of `emptyStore`. */
  readonly store?: object;
}

const ignore = async () => {};
const listNothing = () => Readable.from([]);

const emptyStore = {
  setup: ignore,
  createRetainedStreamCombi: listNothing,
  subscriptionsByClient: async () => [],
  addSubscriptions: ignore,
  removeSubscriptions: ignore,
  cleanSubscriptions: ignore,
  outgoingStream: listNothing,
  outgoingUpdate: ignore,
  outgoingClearMessageId: ignore,
  incomingGetPacket: ignore,
  streamWill: listNothing,
  putWill: ignore,
  delWill: ignore,
};

const skip = (_topic: string, _listener: unknown, done?: () => void) => done?.();
const emptyRouter = {
  on: skip,
  removeListener: skip,
  emit: (_: unknown, done: () => void) => done(),
  close: setImmediate,
};

export class MqttServer {
  readonly #aedes: Aedes;
  readonly #handlers = new WeakMap<object, ClientHandler>();

  constructor({ readPacketBytesMax, sessionSecondsMax, store, ...options }: MqttServerOptions) {
    this.#aedes = new Aedes({
      ...options,
      ...this.#makeHooks(),
      mq: emptyRouter,
      persistence: { ...emptyStore, ...store },
      maxClientsIdLength: Number.POSITIVE_INFINITY,
      maxInflightInbound: 0,
      // Aedes' heartbeat is only for clusters of brokers with a shared store, so make it rare.
      heartbeatInterval: 24 * 60 * 60 * 1_000,
    });
    Object.defineProperties(this.#aedes, {
      // The handler has routed the message, so Aedes need not copy it for its own router.
      publish: { value: (_packet: unknown, client: unknown, done = client) => (done as (() => void) | undefined)?.() },
      // As options, the first limit could not change, and the second could not be 0.
      maximumPacketSize: { get: readPacketBytesMax },
      clampSessionExpiry: { value: (seconds: number) => Math.min(seconds, sessionSecondsMax) },
    });
    this.#aedes.on("connackSent", ({ reasonCode, returnCode }, client) => {
      const handler = this.#findHandler(client);
      if ((reasonCode ?? returnCode) !== 0 || handler.line.destroyed) return;
      // Aedes passes every acknowledgement to the store only if it takes the session for a lasting one.
      Object.assign(client, { clean: false });
      handler.line.isAccepted = true;
      handler.onAccepted();
    });
    this.#aedes.on("subscribe", (subscriptions, client) => {
      const handler = this.#findHandler(client);
      // Sends SUBACK before the retained messages.
      handler.line.uncork();
      handler.subscribe(subscriptions.filter(({ qos }) => qos <= 2).map(toSubscription));
    });
    this.#aedes.on("unsubscribe", (filters, client) => {
      for (const filter of filters) this.#findHandler(client).unsubscribe(filter);
    });
    this.#aedes.on("keepaliveTimeout", (client) => {
      const text = "no packet arrived for one and a half keep-alive intervals";
      this.#findHandler(client).line.close({ reason: "keepAliveTimeout", text });
    });
    // These are the errors for which Aedes sends a DISCONNECT. It gives the others to the line.
    this.#aedes.on("clientError", (client, error) => {
      const handler = this.#findHandler(client);
      if (handler.line.destroyed) return;
      const why = explainError(error);
      if (why.reason === "packetTooLarge") handler.line.refuse(why);
      else handler.onRefusal(why);
    });
  }

  /** Call this before `serve`. A repeated call does nothing. */
  async start(): Promise<void> {
    if (this.#aedes.closed) await this.#aedes.listen();
  }

  serve(handler: ClientHandler): void {
    this.#handlers.set(handler.line, handler);
    const client = this.#aedes.handle(handler.line);
    Reflect.get(client, "_parser").prependListener("packet", keepRepeatedFilters);
    handler.line.onClosed = () => {
      client.close();
      handler.onClosed?.(client);
    };
  }

  close(): void {
    this.#aedes.close();
  }

  #findHandler({ conn }: Client): ClientHandler {
    const handler = this.#handlers.get(conn);
    assert(handler !== undefined, "each client has come through `serve`");
    return handler;
  }

  #makeHooks(): AedesOptions {
    return {
      preConnect: async (client, hello, done) => {
        const handler = this.#findHandler(client);
        handler.line.hello = hello as IConnectPacket;
        const refusal = await handler.admit(handler.line.hello);
        if (refusal !== undefined) handler.line.refuse(refusal);
        done(null, refusal === undefined);
      },
      authenticate: (client, _user, _password, done) => {
        const handler = this.#findHandler(client);
        if (!handler.line.destroyed) handler.openSession?.(client);
        done(null, true);
      },
      authorizeSubscribe: async (client, subscription, done) =>
        done(null, (await this.#findHandler(client).maySubscribe(subscription.topic)) ? subscription : null),
      authorizePublish: (client, packet, done) => {
        assert(client !== null, "the store has no wills of other brokers");
        const handler = this.#findHandler(client);
        if (packet === handler.line.hello?.will) handler.publishWill?.();
        else handler.publish(packet as IPublishPacket);
        // Aedes neither acknowledges nor keeps such a message.
        Object.assign(packet, { qos: 0, retain: false });
        done(null);
      },
    };
  }
}

/** Aedes drops a filter that a SUBSCRIBE repeats. The later codes of its SUBACK would then belong to the wrong filters. */
function keepRepeatedFilters(packet: Packet): void {
  if (packet.cmd !== "subscribe") return;
  const { subscriptions } = packet;
  Object.defineProperty(packet, "subscriptions", { get: () => subscriptions, set() {} });
}

function toSubscription(granted: ISubscription & { readonly subscriptionIdentifier?: number }): Subscription {
  const { topic: filter, qos, rh = 0, rap = false, nl = false, subscriptionIdentifier: identifier } = granted;
  return { filter, qos, retainHandling: rh, retainAsPublished: rap, noLocal: nl, identifier };
}
