/**
 * A reader of a telemetry broker: its credential, its subscriptions, and the messages that are still to be sent to it.
 *
 * A reader never blocks the broker. If a topic changes while the connection is full, its name is noted once, and its
 * latest state is sent when there is space. So a reader on a slow link gets fewer messages, not later ones.
 */
import { randomUUID } from "node:crypto";
import type { Duplex } from "node:stream";
import type { IConnectPacket, IPublishPacket } from "mqtt-packet";
import type { Identity } from "#api/exchange.ts";
import type { Clock } from "#lib/clock.ts";
import { messageOf } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import type { TelemetryGate } from "#protocol/telemetry/gate.ts";
import { filtersOverlap, parseTopicFilter } from "#protocol/telemetry/topic-filter.ts";
import { ClientLine, type Explanation } from "../server/client-line.ts";
import type { ClientHandler, MqttServerOptions, Subscription } from "../server/mqtt-server.ts";

export const readerLimits = {
  connectTimeout: 5_000,
  maxSubscriptions: 512,
  readPacketBytesMax: () => 16 * 1_024,
  sessionSecondsMax: 0,
} satisfies MqttServerOptions;

/** How long a reader may leave packets unread when its connection is full. */
const drainMs = 5_000;
/** The maximum number of non-retained messages queued for one reader. Beyond it, the oldest are dropped. */
const newsMax = 100;

export interface TelemetryReaderOptions {
  readonly socket: Duplex;
  /** The user in the connection's certificate, if it is currently valid. */
  readonly certified: () => Identity | undefined;
  readonly gate: TelemetryGate;
  readonly retained: ReadonlyMap<string, string>;
  readonly onAccepted: () => void;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class TelemetryReader implements ClientHandler {
  readonly line: ClientLine;
  readonly onAccepted: () => void;
  readonly #options: TelemetryReaderOptions;
  readonly #subscriptions = new Map<string, Subscription & { readonly levels: readonly string[] }>();
  /** The topics to send, in the order of their first change. The value is true if a new subscription is the reason. */
  readonly #due = new Map<string, boolean>();
  readonly #news: { readonly topic: string; readonly payload: string }[] = [];
  #identity: Identity | undefined;

  constructor(options: TelemetryReaderOptions) {
    const { socket, clock, onAccepted } = options;
    this.#options = options;
    this.onAccepted = onAccepted;
    const onRefusal = (why: Explanation) => this.onRefusal(why);
    this.line = new ClientLine({ socket, clock, drainMs, onRefusal, onSpace: () => this.#sendWaiting() });
  }

  async admit(hello: IConnectPacket): Promise<Explanation | undefined> {
    const problem = findConnectProblem(hello);
    if (problem !== undefined) return problem;
    // Aedes would disconnect another reader with the same id.
    if (hello.clientId !== "") hello.clientId = randomUUID();
    try {
      this.#identity = await this.#identify();
    } catch (thrown) {
      this.#options.logger.warn("cannot check a telemetry client's credentials", { reason: messageOf(thrown) });
      return { reason: "serverUnavailable", text: "credentials cannot be checked at the moment: try again" };
    }
    if (this.#identity !== undefined) return undefined;
    return hello.password === undefined
      ? { reason: "notAuthorized", text: credentialAdvice }
      : { reason: "badCredentials", text: "the token is invalid or has expired" };
  }

  async maySubscribe(filter: string): Promise<boolean> {
    const { gate, logger } = this.#options;
    try {
      const isValid = parseTopicFilter(filter) !== undefined;
      if (isValid && this.#identity !== undefined && (await gate.mayHear(this.#identity, filter))) return true;
      logger.info("refused an MQTT subscription", { user: this.#identity?.user, filter });
    } catch (thrown) {
      logger.warn("cannot check a subscription", { filter, reason: messageOf(thrown) });
    }
    return false;
  }

  /** Sends the retained messages that the subscriptions ask for, and every later change. */
  subscribe(subscriptions: readonly Subscription[]): void {
    for (const subscription of subscriptions) {
      const { filter, retainHandling } = subscription;
      const levels = filter.split("/");
      const wantsRetained = retainHandling === 0 || (retainHandling === 1 && !this.#subscriptions.has(filter));
      this.#subscriptions.set(filter, { ...subscription, levels });
      for (const topic of wantsRetained ? this.#options.retained.keys() : [])
        if (filtersOverlap(levels, topic.split("/"))) this.#due.set(topic, true);
    }
    this.#sendWaiting();
  }

  unsubscribe(filter: string): void {
    this.#subscriptions.delete(filter);
  }

  publish({ topic }: IPublishPacket): void {
    this.line.refuse({ reason: "notAuthorized", text: `${topic}: readers may not publish` });
  }

  onRefusal({ text }: Explanation): void {
    this.#options.logger.warn("refused a client of the telemetry broker", { user: this.#identity?.user, reason: text });
  }

  subscribesTo(levels: readonly string[]): boolean {
    return this.#subscriptions.values().some((subscription) => filtersOverlap(subscription.levels, levels));
  }

  /** Call this when a topic that the reader subscribes to has a new state. */
  markChanged(topic: string): void {
    if (!this.#due.has(topic)) this.#due.set(topic, false);
    this.#sendWaiting();
  }

  /** Sends a message that is not retained. */
  addNews(topic: string, payload: string): void {
    this.#news.push({ topic, payload });
    if (this.#news.length > newsMax) this.#news.shift();
    this.#sendWaiting();
  }

  /** Disconnects the reader if its token has expired or its roles have changed. Never rejects. */
  async recheck(): Promise<void> {
    const { logger } = this.#options;
    try {
      if (await this.#mayStillRead()) return;
      logger.info("telemetry client disconnected: its credential or a permission is no longer valid", {
        user: this.#identity?.user,
      });
      const text = "the credential, or a permission that a subscription needs, is no longer valid";
      this.line.close({ reason: "notAuthorized", text });
    } catch (thrown) {
      logger.debug("cannot recheck a telemetry client's permissions, retrying later", { reason: messageOf(thrown) });
    }
  }

  async #mayStillRead(): Promise<boolean> {
    const identity = await this.#identify();
    if (identity === undefined) return false;
    for (const filter of [...this.#subscriptions.keys()])
      if (!(await this.#options.gate.mayHear(identity, filter))) return false;
    return true;
  }

  async #identify(): Promise<Identity | undefined> {
    const { certified, gate } = this.#options;
    const token = this.line.hello?.password?.toString();
    return certified() ?? (token === undefined ? undefined : gate.ofToken(token));
  }

  #sendWaiting(): void {
    for (const [topic, isFirst] of this.#due) {
      if (this.line.isFull) return;
      this.#due.delete(topic);
      const payload = this.#options.retained.get(topic);
      // An empty message reports a topic that was removed.
      this.#send(topic, payload ?? "", (each) => each.retainAsPublished || (isFirst && payload !== undefined));
    }
    while (!this.line.isFull) {
      const news = this.#news.shift();
      if (news === undefined) return;
      this.#send(news.topic, news.payload, () => false);
    }
  }

  #send(topic: string, payload: string, isRetainedFor: (subscription: Subscription) => boolean): void {
    const levels = topic.split("/");
    const matching = [...this.#subscriptions.values()].filter((each) => filtersOverlap(each.levels, levels));
    if (matching.length === 0) return;
    const subscriptionIdentifier = matching.flatMap(({ identifier }) => identifier ?? []);
    const properties = subscriptionIdentifier.length > 0 ? { subscriptionIdentifier } : {};
    const retain = matching.some(isRetainedFor);
    this.line.send({ cmd: "publish", topic, payload, qos: 0, dup: false, retain, properties });
  }
}

const credentialAdvice = "use a token as the password, or a client certificate";

/** Checks the options of a CONNECT packet, before its credentials. */
function findConnectProblem(hello: IConnectPacket): Explanation | undefined {
  const { clientId, username = "", will, clean, protocolVersion, properties } = hello;
  if (!isPlainName(clientId))
    return { reason: "identifierNotValid", text: "a client id may have at most 256 characters, and no wildcards" };
  if (!isPlainName(username))
    return { reason: "badCredentials", text: "a user name may have at most 256 characters, and no wildcards" };
  if (properties?.authenticationMethod !== undefined)
    return { reason: "badAuthenticationMethod", text: credentialAdvice };
  if (will !== undefined) return { reason: "notAuthorized", text: "readers may not publish: turn off the last will" };
  // Accept a stored session in MQTT 5, whose clients usually ask for one. CONNACK tells them that it will not be kept.
  if (clean !== true && protocolVersion !== 5)
    return { reason: "notAuthorized", text: "sessions are not stored: connect with a clean session" };
  return undefined;
}

/** Whether a name is short and has no MQTT wildcards, which some access lists would treat as patterns. */
function isPlainName(name: string): boolean {
  return name.length <= 256 && !/[+#\0]/.test(name);
}
