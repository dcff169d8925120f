/**
 * One MQTT connection to the destination, from CONNECT to its end. It repeats nothing and queues nothing: the backlog
 * is on the disk. docs/decisions/bridge-client.md has the measurements that speak against mqtt.js here.
 */
import "#platform/mqtt/packet-numbers.ts";
import type { Duplex } from "node:stream";
import {
  generate,
  type IConnackPacket,
  type IPublishPacket,
  type ISubscription,
  type Packet,
  parser,
} from "mqtt-packet";
import type { Clock } from "#lib/clock.ts";
import { messageOf } from "#lib/errors.ts";
import { Deadline } from "../../board/deadline.ts";
import { type Destination, defaultMessageBytesMax } from "../../board/forwarder.ts";
import { ConnectionEnd, explainFailure, explainRefusedConnection } from "./connection-end.ts";
import { PacketSplitter, type RawPacket } from "./packet-splitter.ts";

/** AWS IoT Core allows no more, and MQTT 3.1.1 cannot announce a limit. */
const unacknowledgedMax = 100;
/** The slowest link on which a large message is not mistaken for silence. */
const bytesPerMsMin = 2;
/** A destination that answers pings gets this many timeouts to acknowledge a message. */
const timeoutsPerAcknowledgement = 6;
const packetIdMax = 65_535;
const packetTypes = { connack: 2, publish: 3, puback: 4, suback: 9, unsuback: 11, disconnect: 14 } as const;
const disconnectWithWill = 0x04;

/** A message of the bridge itself, which is not part of the backlog. It is sent with quality 1. */
export interface Will {
  readonly topic: string;
  readonly payload: Buffer;
  readonly retain: boolean;
}

export interface SessionFacts {
  readonly isPresent: boolean;
  readonly requestedSeconds: number;
  /** How long the destination keeps the session. MQTT 3.1.1 does not tell. */
  readonly grantedSeconds: number | undefined;
}

export interface ConnectionOptions {
  readonly stream: Duplex;
  readonly destination: Destination;
  readonly version: 4 | 5;
  /** How long the destination keeps the session after the connection; 0 for a clean session. */
  readonly sessionSeconds: number;
  readonly keepAliveSeconds: number;
  readonly will?: Will | undefined;
  /** The largest packet that is read whole. */
  readonly commandBytesMax?: number | undefined;
  /** How long a ping or the CONNECT may stay unanswered. */
  readonly timeoutMs: number;
  readonly clock: Clock;
  /** Called for each message. `packet` is undefined if it was too large. `id` is absent with quality 0. */
  readonly onMessage: (packet: IPublishPacket | undefined, id: number | undefined) => void;
}

/** A packet that the destination acknowledges. */
export interface Request {
  readonly id: number;
  readonly bytes: Buffer;
}

interface SentRequest {
  readonly sentMs: number;
  readonly byteCount: number;
  readonly onAnswer: (codes: readonly number[]) => void;
  readonly onEnd: (() => void) | undefined;
}

export class DestinationConnection {
  /** Resolves with the CONNACK. Rejects with the `ConnectionEnd` if the connection ends first. */
  readonly accepted: Promise<IConnackPacket>;
  readonly ended: Promise<ConnectionEnd>;
  readonly version: 4 | 5;
  readonly #options: ConnectionOptions;
  readonly #acceptance = Promise.withResolvers<IConnackPacket>();
  readonly #ending = Promise.withResolvers<ConnectionEnd>();
  readonly #splitter: PacketSplitter;
  readonly #parser: ReturnType<typeof parser>;
  readonly #requests = new Map<number, SentRequest>();
  readonly #nextCheck: Deadline;
  #connack: IConnackPacket | undefined;
  #isOver = false;
  #lastId = 0;
  #unsentAcknowledgements = 0;
  #lastSentMs = 0;
  #lastReceivedMs: number;
  #lastAnswerMs = 0;
  /** When the unanswered ping or CONNECT was sent. */
  #pingSentMs: number | undefined;

  constructor(options: ConnectionOptions) {
    const { stream, clock, version } = options;
    this.#options = options;
    this.version = version;
    this.#splitter = new PacketSplitter(options.commandBytesMax ?? defaultMessageBytesMax);
    this.accepted = this.#acceptance.promise;
    this.ended = this.#ending.promise;
    this.#nextCheck = new Deadline(clock, () => this.#checkLiveness());
    this.#parser = parser({ protocolVersion: version });
    this.#parser.on("packet", (packet) => this.#handlePacket(packet));
    this.#parser.on("error", (error: unknown) => this.#endAsMalformed(error));
    stream.on("data", (chunk: Buffer) => this.#handleChunk(chunk));
    stream.on("error", (cause) => this.end(new ConnectionEnd("closed", messageOf(cause), { cause })));
    for (const event of ["end", "close"])
      stream.on(event, () => this.end(new ConnectionEnd("closed", "it has closed the connection")));
    this.#lastReceivedMs = clock.monotonicMs();
    this.#pingSentMs = this.#lastReceivedMs;
    this.#write(this.#encode(makeConnectPacket(options)));
    this.#nextCheck.runWithin(options.timeoutMs);
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  get limits(): { readonly messagesMax: number; readonly packetBytesMax: number; readonly mayRetain: boolean } {
    const { receiveMaximum, maximumPacketSize, retainAvailable } = this.#connack?.properties ?? {};
    return {
      messagesMax: Math.min(receiveMaximum || unacknowledgedMax, unacknowledgedMax),
      packetBytesMax: maximumPacketSize || Number.POSITIVE_INFINITY,
      mayRetain: retainAvailable !== false,
    };
  }

  /** Valid once the connection is accepted. */
  get session(): SessionFacts {
    const requestedSeconds = this.#options.sessionSeconds;
    const grantedSeconds = this.#connack?.properties?.sessionExpiryInterval ?? requestedSeconds;
    return {
      isPresent: this.#connack?.sessionPresent === true,
      requestedSeconds,
      grantedSeconds: this.version === 5 ? grantedSeconds : undefined,
    };
  }

  /** This and the next two methods resolve with the reason code, or with undefined if the connection ends first. */
  subscribe(subscription: ISubscription): Promise<number | undefined> {
    return this.#request({ cmd: "subscribe", subscriptions: [subscription] });
  }

  unsubscribe(filter: string): Promise<number | undefined> {
    return this.#request({ cmd: "unsubscribe", unsubscriptions: [filter] });
  }

  publish({ topic, payload, retain }: Will): Promise<number | undefined> {
    return this.#request({
      cmd: "publish",
      topic,
      payload,
      qos: 1,
      dup: false,
      retain: retain && this.limits.mayRetain,
    });
  }

  /** Encodes a PUBLISH, SUBSCRIBE or UNSUBSCRIBE with a free id. Throws if MQTT cannot carry it. */
  prepare(packet: Packet): Request {
    do this.#lastId = (this.#lastId % packetIdMax) + 1;
    while (this.#requests.has(this.#lastId));
    return { id: this.#lastId, bytes: this.#encode({ ...packet, messageId: this.#lastId }) };
  }

  /** `onAnswer` gets the reason codes. If the connection ends first, `onEnd` is called instead. */
  send({ id, bytes }: Request, onAnswer: SentRequest["onAnswer"], onEnd?: () => void): void {
    if (this.#requests.size === 0) this.#nextCheck.runWithin(this.#options.timeoutMs / 2);
    this.#requests.set(id, { sentMs: this.#options.clock.monotonicMs(), byteCount: bytes.length, onAnswer, onEnd });
    this.#write(bytes);
  }

  acknowledge(id: number): void {
    this.#unsentAcknowledgements += 1;
    // A broker runs out of packet ids before this. One that goes on without reading would fill the board's memory.
    if (this.#unsentAcknowledgements > packetIdMax)
      this.end(new ConnectionEnd("refused", "it sends messages, but does not read their acknowledgements"));
    this.#write(Buffer.of(packetTypes.puback << 4, 2, id >> 8, id & 0xff), () => {
      this.#unsentAcknowledgements -= 1;
    });
  }

  /** A stop suppresses the will, unless `publishesWill` is set. */
  end(reason: ConnectionEnd, { publishesWill = false } = {}): void {
    if (this.#isOver) return;
    const { stream } = this.#options;
    // With MQTT 3.1.1, every DISCONNECT suppresses the will.
    if (reason.kind === "stopped" && this.#connack !== undefined && (this.version === 5 || !publishesWill))
      this.#write(this.#encode({ cmd: "disconnect", reasonCode: publishesWill ? disconnectWithWill : 0 }));
    this.#isOver = true;
    this.#nextCheck.stop();
    stream.uncork();
    stream.destroy();
    this.#acceptance.reject(reason);
    this.#ending.resolve(reason);
    for (const { onEnd } of this.#requests.values()) onEnd?.();
  }

  #request(packet: Packet): Promise<number | undefined> {
    if (this.#isOver) return Promise.resolve(undefined);
    return new Promise((resolve) =>
      this.send(
        this.prepare(packet),
        ([code]) => resolve(code),
        () => resolve(undefined),
      ),
    );
  }

  #encode(packet: Packet): Buffer {
    return generate(packet, { protocolVersion: this.version });
  }

  /** The packets of one turn of the event loop leave together. */
  #write(bytes: Buffer, onWritten?: () => void): void {
    const { stream, clock } = this.#options;
    if (this.#isOver) return;
    if (stream.writableCorked === 0) {
      stream.cork();
      process.nextTick(() => stream.uncork());
    }
    stream.write(bytes, onWritten);
    this.#lastSentMs = clock.monotonicMs();
  }

  #handleChunk(chunk: Buffer): void {
    this.#lastReceivedMs = this.#options.clock.monotonicMs();
    if (this.#connack !== undefined) this.#pingSentMs = undefined;
    try {
      for (const packet of this.#splitter.split(chunk)) if (!this.#isOver) this.#handleRawPacket(packet);
    } catch (error) {
      this.#endAsMalformed(error);
    }
  }

  /** Reason codes are read here, because the parser rejects some that real brokers send. */
  #handleRawPacket({ firstByte, body, bytes }: RawPacket): void {
    const type = firstByte >> 4;
    if (this.#connack === undefined && type !== packetTypes.connack)
      throw new Error("the first packet is not a CONNACK");
    if (type === packetTypes.connack && body.readUInt8(1) !== 0) this.end(explainRefusedConnection(body.readUInt8(1)));
    else if (type === packetTypes.disconnect) this.end(explainFailure(body[0] ?? 0));
    else if (type === packetTypes.puback || type === packetTypes.unsuback)
      this.#handleAnswer(body.readUInt16BE(0), [body[2] ?? 0]);
    else if (bytes !== undefined) this.#parser.parse(bytes);
    else if (type === packetTypes.publish)
      this.#options.onMessage(undefined, firstByte & 0b110 ? body.readUInt16BE(2 + body.readUInt16BE(0)) : undefined);
  }

  #handlePacket(packet: Packet): void {
    if (packet.cmd === "publish") this.#options.onMessage(packet, packet.qos === 0 ? undefined : packet.messageId);
    else if (packet.cmd === "suback") this.#handleAnswer(packet.messageId ?? 0, packet.granted.map(Number));
    else if (packet.cmd === "connack" && packet.properties?.maximumQoS === 0)
      this.end(new ConnectionEnd("refused", "it does not acknowledge messages: allow quality of service 1 there"));
    else if (packet.cmd === "connack") {
      this.#connack = packet;
      this.#pingSentMs = undefined;
      this.#acceptance.resolve(packet);
      this.#checkLiveness();
    }
  }

  #handleAnswer(id: number, codes: readonly number[]): void {
    const request = this.#requests.get(id);
    this.#requests.delete(id);
    if (request !== undefined) this.#lastAnswerMs = this.#lastReceivedMs - request.sentMs;
    request?.onAnswer(codes);
  }

  #endAsMalformed(error: unknown): void {
    const message = `its answer is not valid MQTT (${messageOf(error)}): check the address's scheme and port`;
    this.end(new ConnectionEnd("closed", message));
  }

  /** Pings an idle connection, and one whose acknowledgements are late. Ends it if that does not help. */
  #checkLiveness(): void {
    const nowMs = this.#options.clock.monotonicMs();
    const [oldest] = this.#requests.values();
    const transferMs =
      this.#requests.values().reduce((most, { byteCount }) => Math.max(most, byteCount), 0) / bytesPerMsMin;
    const timeoutMs = Math.max(this.#options.timeoutMs, 2 * this.#lastAnswerMs) + transferMs;
    if (this.#pingSentMs !== undefined && nowMs - this.#pingSentMs >= timeoutMs)
      this.end(new ConnectionEnd("silent", "it does not answer in time"));
    else if (oldest !== undefined && nowMs - oldest.sentMs >= timeoutsPerAcknowledgement * timeoutMs)
      this.end(new ConnectionEnd("closed", "it does not acknowledge a message"));
    else this.#pingIfDue(nowMs, oldest !== undefined, timeoutMs);
  }

  #pingIfDue(nowMs: number, isWaiting: boolean, timeoutMs: number): void {
    const keepAliveMs = (this.#connack?.properties?.serverKeepAlive || this.#options.keepAliveSeconds) * 1_000;
    const lateMs = isWaiting ? Math.min(keepAliveMs, this.#options.timeoutMs / 2) : keepAliveMs;
    const pingDueMs = Math.min(this.#lastSentMs + keepAliveMs, this.#lastReceivedMs + lateMs);
    if (this.#pingSentMs === undefined && nowMs >= pingDueMs) {
      this.#pingSentMs = nowMs;
      this.#write(this.#encode({ cmd: "pingreq" }));
    }
    this.#nextCheck.runWithin(
      this.#pingSentMs === undefined ? pingDueMs - nowMs : Math.min(keepAliveMs, timeoutMs / 2),
    );
  }
}

function makeConnectPacket(options: ConnectionOptions): Packet {
  const { destination, version, sessionSeconds, keepAliveSeconds, will } = options;
  const { clientId, username, password } = destination;
  return {
    cmd: "connect",
    protocolVersion: version,
    clientId,
    clean: sessionSeconds === 0,
    keepalive: keepAliveSeconds,
    ...(will !== undefined && { will: { ...will, qos: 1 } }),
    // MQTT 3.1.1 does not allow a password without a user.
    ...((username ?? password) !== undefined && { username: username ?? "bramble" }),
    ...(password !== undefined && { password: Buffer.from(password) }),
    ...(version === 5 && sessionSeconds > 0 && { properties: { sessionExpiryInterval: sessionSeconds } }),
  };
}
