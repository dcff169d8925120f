/** The local broker's end of a pod's MQTT connection. A message is acknowledged only when the forwarder has stored it. */
import type { Socket } from "node:net";
import type { IConnectPacket, IDisconnectPacket, IPublishPacket, Packet } from "mqtt-packet";
import type { Clock } from "#lib/clock.ts";
import { ClientConnection, type ConnectRequest, type Subscription } from "#platform/mqtt/server/client-connection.ts";
import { type Explanation, type Reason, reasonCodes } from "#platform/mqtt/server/reasons.ts";
import { type BridgeMessage, defaultMessageBytesMax } from "../../board/forwarder.ts";
import {
  clientIdLengthMax,
  connectBytesMax,
  drainMs,
  helloMs,
  podFilterWeightMax,
  sessionSecondsMax,
  unstoredBytesMax,
  weighFilter,
} from "./broker-limits.ts";
import type { LocalBroker } from "./local-broker.ts";
import type { LastWill } from "./orphaned-wills.ts";
import type { StoreResult } from "./received-messages.ts";
import { isTopicFilter, isTopicName, parseProperties } from "./routed-message.ts";
import type { Session, SessionLine } from "./sessions.ts";

export interface PodConnectionOptions {
  readonly socket: Socket;
  /** The name of the pod from which the connection comes. */
  readonly pod: string;
  readonly broker: LocalBroker;
  readonly clock: Clock;
  readonly mayBuffer: (bytes: number) => boolean;
  readonly takeTurn: () => Promise<void> | undefined;
  readonly onRefusal: (text: string) => void;
}

/** Reason codes of MQTT 5 from this one on mean a failure. */
const firstFailureCode = 0x80;
/** The least that a message counts towards `unstoredBytesMax`. */
const messageBytesMin = 256;

export class PodConnection extends ClientConnection<Session> implements SessionLine {
  receiveMaximum = 1;
  readonly #options: PodConnectionOptions;
  /** Resolves when all messages so far have been answered. MQTT requires the answers in the order of the messages. */
  #answered: Promise<void> = Promise.resolve();
  #unstoredBytes = 0;
  #filterWeightLeft = 0;
  /** The pod and the client id that it has sent, which may be empty. */
  #clientName = "";

  constructor(options: PodConnectionOptions) {
    const { socket, broker, clock, mayBuffer, takeTurn } = options;
    const { packetBytesMax } = broker.limits;
    const limits = {
      helloMs,
      drainMs,
      packetBytesMax,
      helloBytesMax: Math.max(packetBytesMax, defaultMessageBytesMax),
    };
    super({ stream: socket, clock, mayBuffer, takeTurn, ...limits });
    this.#options = options;
    socket.once("close", () => this.#leaveSession());
    // A lost connection is normal for a broker: the session's last will announces it.
    this.servePackets().catch(() => {});
  }

  send(packet: Packet): boolean {
    return this.line.send(packet);
  }

  allowPackets(bytesMax: number): void {
    const { meter } = this.line;
    meter.bodyBytesMax = Math.max(meter.bodyBytesMax, bytesMax);
  }

  protected override connect(request: ConnectRequest): void {
    const { broker, pod } = this.#options;
    const { packet, clientId, sessionExpiryInterval } = request;
    const isClean = packet.clean === true;
    const will = findConnectProblem(packet) ?? readLastWill(packet);
    if (will !== undefined && "reason" in will) {
      this.rejectConnect(will);
      return;
    }
    const askedSeconds = packet.protocolVersion === 5 || isClean ? sessionExpiryInterval : sessionSecondsMax;
    const expirySeconds = Math.min(askedSeconds, sessionSecondsMax);
    const { session, isPresent } = broker.sessions.open({ clientId, pod, expirySeconds }, isClean);
    this.#clientName = `${pod} ${packet.clientId}`;
    session.received = broker.interrupted.take(this.#clientName) ?? session.received;
    broker.orphanedWills.noteClient(clientId, will);
    this.receiveMaximum = request.receiveMaximum;
    this.accept(session, request, { isPresent, expirySeconds });
    broker.sessions.connect(session, this, will);
  }

  protected override judgeSubscription(
    session: Session,
    filter: string,
    granted: readonly Subscription[],
  ): Reason | undefined {
    if (filter.startsWith("$share/")) return "sharedSubscriptionsNotSupported";
    if (!isTopicFilter(filter)) return "topicFilterInvalid";
    if (granted.length === 0) this.#filterWeightLeft = podFilterWeightMax - this.#weighPodFilters();
    const weight = session.subscriptions.has(filter) ? 0 : weighFilter(filter);
    if (weight <= this.#filterWeightLeft && granted.length < podFilterWeightMax) {
      this.#filterWeightLeft -= weight;
      return undefined;
    }
    this.#options.onRefusal("it has too many subscriptions");
    return "quotaExceeded";
  }

  protected override async subscribe(session: Session, subscription: Subscription): Promise<void> {
    if (session.line !== this) return;
    this.#options.broker.subscribe(session, subscription);
    // A filter may be compared with thousands of retained messages, and one packet may have many filters.
    await new Promise((resolve) => setImmediate(resolve));
  }

  protected override unsubscribe(session: Session, filter: string): boolean {
    return this.#options.broker.unsubscribe(session, filter);
  }

  protected override handlePacket(session: Session, packet: Packet): Promise<void> | void {
    const { messageId = 0 } = packet;
    switch (packet.cmd) {
      case "publish":
        return this.#publish(session, packet);
      case "puback":
      case "pubcomp":
        return session.outbox.acknowledge(messageId);
      case "pubrec":
        if ((packet.reasonCode ?? 0) >= firstFailureCode) return session.outbox.acknowledge(messageId);
        return session.outbox.release(messageId);
      case "pubrel":
        session.received.release(messageId);
        return void this.send({ cmd: "pubcomp", messageId });
      case "disconnect":
        return this.#disconnect(session, packet);
      default:
        return this.refuse({ reason: "protocolError", text: `${packet.cmd} is not expected here` });
    }
  }

  protected override onSpace(): void {
    if (this.client?.line === this) this.client.outbox.sendWaiting();
  }

  protected override reportRefusal({ reason, text }: Explanation): void {
    const isLargeMessage = reason === "packetTooLarge" && this.client !== undefined;
    this.#options.onRefusal(isLargeMessage ? `${text}: raise \`maxMessageSize\` of the MqttBridge` : text);
  }

  #publish(session: Session, packet: IPublishPacket): Promise<void> | void {
    const { broker } = this.#options;
    const { qos, messageId = 0 } = packet;
    if (packet.properties?.topicAlias !== undefined)
      return this.refuse({ reason: "topicAliasInvalid", text: "a bridge has no topic aliases" });
    const message = readMessage(packet);
    if ("reason" in message) return this.refuse(message);
    if (qos > 0 && messageId === 0) return this.refuse({ reason: "protocolError", text: "a packet id is 0" });
    const storing =
      qos === 2
        ? session.received.publishOnce(messageId, message, {
            publish: () => broker.publish(message, session),
            store: () => broker.store(message),
          })
        : broker.publish(message, session);
    const bytes = Math.max(packet.length ?? 0, messageBytesMin);
    this.#unstoredBytes += bytes;
    this.#answered = this.#answered.then(async () => {
      const result = await storing;
      this.#unstoredBytes -= bytes;
      if (qos > 0) this.#answerMessage(session, qos === 1 ? "puback" : "pubrec", messageId, result);
    });
    return this.#unstoredBytes > unstoredBytesMax ? this.#answered : undefined;
  }

  #answerMessage(session: Session, cmd: "puback" | "pubrec", messageId: number, result: StoreResult): void {
    const reasonString = "the board cannot store the message: see the status of the MqttBridge";
    if (result === "stored") this.send({ cmd, messageId });
    else if (this.line.protocolVersion === 5) {
      // A refusal ends the exchange, unless the client misses it.
      if (cmd === "pubrec" && !this.line.isOver) session.received.release(messageId);
      this.send({ cmd, messageId, reasonCode: reasonCodes.quotaExceeded, properties: { reasonString } });
    }
    // MQTT 3.1.1 can refuse a message only by closing the connection. The client would repeat this one for ever, and
    // send no other. So it is acknowledged; the forwarder has counted its loss.
    else if (result === "tooLarge") this.send({ cmd, messageId });
    else {
      this.#options.broker.interrupted.keep(this.#clientName, session.received);
      this.line.end();
    }
  }

  #disconnect(session: Session, { reasonCode = 0, properties }: IDisconnectPacket): void {
    // Any other reason asks for the last will, or reports an error (MQTT 5 §3.14.2.1).
    if (reasonCode === 0) this.#options.broker.sessions.setWill(session, undefined);
    const seconds = properties?.sessionExpiryInterval;
    if (typeof seconds === "number" && seconds >= 0 && session.expirySeconds > 0)
      session.expirySeconds = Math.min(seconds, sessionSecondsMax);
    this.line.end();
    this.#leaveSession();
  }

  #leaveSession(): void {
    if (this.client?.line === this) this.#options.broker.sessions.disconnect(this.client);
  }

  #weighPodFilters(): number {
    const { broker, pod } = this.#options;
    return broker.sessions.all.reduce((sum, each) => sum + (each.pod === pod ? each.subscriptions.weight : 0), 0);
  }
}

/** Checks a CONNECT packet. User names and passwords are ignored: the pod's address is its permission. */
function findConnectProblem(packet: IConnectPacket): Explanation | undefined {
  const { clientId, clean, protocolVersion, properties, length = 0 } = packet;
  if (length > connectBytesMax)
    return { reason: "packetTooLarge", text: `CONNECT and its last will may have at most ${connectBytesMax} bytes` };
  if (clientId.length > clientIdLengthMax)
    return { reason: "identifierNotValid", text: `a client id may have at most ${clientIdLengthMax} characters` };
  if (clientId === "" && clean !== true && protocolVersion !== 5)
    return { reason: "identifierNotValid", text: "a lasting session needs a client id" };
  if (properties?.authenticationMethod !== undefined)
    return { reason: "badAuthenticationMethod", text: "a bridge needs no authentication" };
  return undefined;
}

function readLastWill({ will }: IConnectPacket): LastWill | Explanation | undefined {
  if (will === undefined) return undefined;
  const message = readMessage(will);
  const delaySeconds = will.properties?.willDelayInterval;
  return "reason" in message ? message : { message, delaySeconds: typeof delaySeconds === "number" ? delaySeconds : 0 };
}

/** Reads a published message or a last will. Returns the reason to refuse it if it is not valid. */
function readMessage(packet: IPublishPacket | NonNullable<IConnectPacket["will"]>): BridgeMessage | Explanation {
  const { topic, payload, qos = 0, retain = false } = packet;
  if (!isTopicName(topic))
    return { reason: "topicNameInvalid", text: "a topic must have 1 to 1024 characters, and no wildcards" };
  const properties = parseProperties(packet.properties);
  if (properties === undefined || qos > 2 || !Buffer.isBuffer(payload))
    return { reason: "protocolError", text: "a property of a message is not valid" };
  return { topic, payload, qos, retain, properties };
}
