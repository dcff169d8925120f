/** The local broker's side of a pod's MQTT connection. A message is acknowledged only when the forwarder has stored it. */
import { setImmediate as nextTurn } from "node:timers/promises";
import type { Client } from "aedes";
import type { IConnectPacket, IPublishPacket } from "mqtt-packet";
import { ClientLine, type ClientLineOptions, type Explanation } from "#platform/mqtt/server/client-line.ts";
import type { ClientHandler, Subscription } from "#platform/mqtt/server/mqtt-server.ts";
import type { BridgeMessage } from "../../board/forwarder.ts";
import {
  clientIdLengthMax,
  connectBytesMax,
  drainMs,
  podFilterWeightMax,
  unstoredBytesMax,
  weighFilter,
} from "./broker-limits.ts";
import type { LocalBroker } from "./local-broker.ts";
import type { StoreResult } from "./received-messages.ts";
import { isTopicFilter, isTopicName, parseProperties } from "./routed-message.ts";
import type { Session } from "./sessions.ts";

export interface PodConnectionOptions extends Pick<ClientLineOptions, "socket" | "clock" | "mayBuffer" | "takeTurn"> {
  /** The name of the pod from which the connection comes. */
  readonly pod: string;
  readonly broker: LocalBroker;
  readonly onRefusal: (text: string) => void;
}

/** The least that a message counts towards `unstoredBytesMax`. */
const messageBytesMin = 256;

export class PodConnection implements ClientHandler {
  readonly line: ClientLine;
  readonly #options: PodConnectionOptions;
  /** Set by `openSession`, before Aedes passes on any packet. */
  #session!: Session;
  #will: BridgeMessage | undefined;
  /** Resolves when all messages so far have been answered. MQTT requires the answers in the order of the messages. */
  #answered: Promise<void> = Promise.resolve();
  #unstoredBytes = 0;
  /** Undefined between two SUBSCRIBE packets. */
  #filterWeightLeft: number | undefined;

  constructor(options: PodConnectionOptions) {
    this.#options = options;
    const onSpace = () => this.line.isAccepted && this.#session.outbox.sendWaiting();
    this.line = new ClientLine({ ...options, drainMs, onSpace, onRefusal: (why) => this.onRefusal(why) });
  }

  /** User names and passwords are ignored: the pod's address is its permission. */
  admit({ clientId, will, length = 0 }: IConnectPacket): Explanation | undefined {
    if (length > connectBytesMax)
      return { reason: "packetTooLarge", text: `CONNECT and its last will may have at most ${connectBytesMax} bytes` };
    if (clientId.length > clientIdLengthMax)
      return { reason: "identifierNotValid", text: `a client id may have at most ${clientIdLengthMax} characters` };
    const message = will && readMessage(will);
    if (message !== undefined && "reason" in message) return message;
    this.#will = message;
    return undefined;
  }

  openSession(client: Client): void {
    const { broker, pod } = this.#options;
    const { id: clientId, sessionExpiryInterval: expirySeconds } = client;
    const { clean, will } = this.line.hello ?? {};
    const session = broker.sessions.open({ clientId, pod, expirySeconds }, clean === true);
    const delaySeconds = Math.min(will?.properties?.willDelayInterval ?? 0, expirySeconds);
    this.#session = session;
    session.received = broker.interrupted.take(this.#clientName) ?? session.received;
    session.line = this.line;
    broker.orphanedWills.noteClient(clientId, this.#will);
    broker.sessions.setWill(clientId, this.#will && { message: this.#will, delaySeconds });
  }

  onAccepted(): void {
    this.#session.outbox.setLine(this.line);
  }

  maySubscribe(filter: string): boolean {
    const { broker, pod, onRefusal } = this.#options;
    if (this.#session.subscriptions.has(filter)) return true;
    if (filter.startsWith("$share/") || !isTopicFilter(filter)) return false;
    this.#filterWeightLeft ??= broker.sessions.all.reduce(
      (left, each) => left - (each.pod === pod ? each.subscriptions.weight : 0),
      podFilterWeightMax,
    );
    const hasSpace = weighFilter(filter) <= this.#filterWeightLeft;
    if (hasSpace) this.#filterWeightLeft -= weighFilter(filter);
    else onRefusal("it has too many subscriptions");
    return hasSpace;
  }

  subscribe(subscriptions: readonly Subscription[]): void {
    this.#filterWeightLeft = undefined;
    this.line.holdUntil = this.#subscribeInTurns(subscriptions);
  }

  unsubscribe(filter: string): void {
    this.#options.broker.unsubscribe(this.#session, filter);
  }

  publish(packet: IPublishPacket): void {
    const { broker } = this.#options;
    const session = this.#session;
    const { qos, messageId = 0, length = 0 } = packet;
    const message = readMessage(packet);
    if ("reason" in message) {
      this.line.refuse(message);
      return;
    }
    const storing =
      qos === 2
        ? session.received.publishOnce(messageId, message, {
            publish: () => broker.publish(message, session),
            store: () => broker.store(message),
          })
        : broker.publish(message, session);
    const bytes = Math.max(length, messageBytesMin);
    this.#unstoredBytes += bytes;
    this.#answered = this.#answered.then(async () => {
      const result = await storing;
      this.#unstoredBytes -= bytes;
      if (qos > 0) this.#answerMessage(qos === 1 ? "puback" : "pubrec", messageId, result);
    });
    if (this.#unstoredBytes > unstoredBytesMax) this.line.holdUntil = this.#answered;
  }

  publishWill(): void {
    this.#session.will = undefined;
    if (this.#will !== undefined) this.#options.broker.publishWill(this.#will, this.#session);
  }

  onClosed({ sessionExpiryInterval }: Client): void {
    if (this.#session?.line !== this.line) return;
    // A DISCONNECT may have changed the time.
    this.#session.expirySeconds = sessionExpiryInterval;
    this.#options.broker.sessions.disconnect(this.#session);
  }

  onRefusal({ reason, text }: Explanation): void {
    const isLargeMessage = reason === "packetTooLarge" && this.line.isAccepted;
    this.#options.onRefusal(isLargeMessage ? `${text}: raise \`maxMessageSize\` of the MqttBridge` : text);
  }

  /** The pod and the client id that it has sent, which may be empty. */
  get #clientName(): string {
    return `${this.#options.pod} ${this.line.hello?.clientId}`;
  }

  /** A filter may be compared with thousands of retained messages, and one packet may have many filters. */
  async #subscribeInTurns(subscriptions: readonly Subscription[]): Promise<void> {
    for (const subscription of subscriptions) {
      if (this.#session.line !== this.line) return;
      this.#options.broker.subscribe(this.#session, subscription);
      await nextTurn();
    }
  }

  #answerMessage(cmd: "puback" | "pubrec", messageId: number, result: StoreResult): void {
    const { line } = this;
    const { received } = this.#session;
    const isVersion5 = line.hello?.protocolVersion === 5;
    // MQTT 3.1.1 can refuse a message only by closing the connection. The client would repeat one that is too large for
    // ever, and send no other. So that is acknowledged; the forwarder has counted its loss.
    if (result === "stored" || (result === "tooLarge" && !isVersion5)) line.acknowledge(cmd, messageId);
    else if (isVersion5) {
      // A refusal ends the exchange, unless the client misses it.
      if (cmd === "pubrec" && !line.destroyed) received.release(messageId);
      const text = "the board cannot store the message: see the status of the MqttBridge";
      line.sendReason({ cmd, messageId }, { reason: "quotaExceeded", text });
    } else {
      this.#options.broker.interrupted.keep(this.#clientName, received);
      line.destroy();
    }
  }
}

/** Reads a published message or a last will. Returns the reason to refuse it if it is not valid. */
function readMessage(packet: IPublishPacket | NonNullable<IConnectPacket["will"]>): BridgeMessage | Explanation {
  const { topic, payload, qos = 0, retain = false } = packet;
  if (!isTopicName(topic))
    return { reason: "protocolError", text: "a topic must have 1 to 1024 characters, and no wildcards" };
  if ("messageId" in packet && packet.messageId === 0) return { reason: "protocolError", text: "a packet id is 0" };
  const properties = parseProperties(packet.properties);
  if (properties === undefined || qos > 2 || !Buffer.isBuffer(payload))
    return { reason: "protocolError", text: "a property of a message is not valid" };
  return { topic, payload, qos, retain, properties };
}
