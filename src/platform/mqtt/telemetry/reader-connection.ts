/**
 * The broker's end of a reader's MQTT connection, in version 3.1, 3.1.1 or 5: authentication, subscriptions and
 * messages. Messages are sent at most once, so no state outlives the connection.
 */
import { randomUUID } from "node:crypto";
import type { Duplex } from "node:stream";
import type { IConnectPacket, ISubscribePacket, IUnsubscribePacket, Packet } from "mqtt-packet";
import type { Identity } from "../../../api/exchange.ts";
import type { Clock } from "../../../lib/clock.ts";
import { messageOf } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/logger.ts";
import { admitReader } from "./admit-reader.ts";
import type { SubscriptionAuthorizer } from "./authorize-subscription.ts";
import { PacketStream } from "./packet-stream.ts";
import { readerHelloMs, requestBytesMax } from "./reader-limits.ts";
import { type Explanation, reasonCodes, returnCodeOf } from "./reasons.ts";
import { type ReaderLine, type ReaderMessage, type Subscription, TelemetryReader } from "./telemetry-reader.ts";

export interface ReaderConnectionOptions {
  readonly stream: Duplex;
  /** The user in the connection's certificate, if it is currently valid. */
  readonly certified: () => Identity | undefined;
  readonly ofToken: (token: string) => Promise<Identity | undefined>;
  readonly judge: SubscriptionAuthorizer;
  readonly retained: ReadonlyMap<string, string>;
  readonly onReady: (reader: TelemetryReader) => void;
  readonly clock: Clock;
  readonly logger: Logger;
}

const noSubscriptionExisted = 0x11;
const refusedIn311 = 0x80;

export class ReaderConnection implements ReaderLine {
  readonly #options: ReaderConnectionOptions;
  readonly #line: PacketStream;
  #hasConnected = false;
  #keepAliveMs = 0;
  #reader: TelemetryReader | undefined;

  constructor(options: ReaderConnectionOptions) {
    const { stream, clock, logger } = options;
    this.#options = options;
    this.#line = new PacketStream({
      stream,
      clock,
      onBroken: (why) => this.#closeForProtocolError(why),
      onSpace: () => this.#reader?.resume(),
    });
    // An error also ends the loop that reads packets, which reports it.
    stream.on("error", () => {});
    this.#line.expectWithin(readerHelloMs, () => this.#line.end());
    this.#servePackets()
      .catch((thrown: unknown) => logger.debug("reader lost", { reason: messageOf(thrown) }))
      // Some kinds of streams do not close by themselves when the client has closed its end.
      .finally(() => stream.destroy());
  }

  get isFull(): boolean {
    return this.#line.isFull;
  }

  publish({ topic, payload, retain, subscriptionIdentifiers }: ReaderMessage): void {
    const properties = { subscriptionIdentifier: [...subscriptionIdentifiers] };
    const isIdentified = subscriptionIdentifiers.length > 0;
    this.#line.send({
      cmd: "publish",
      topic,
      payload,
      qos: 0,
      dup: false,
      retain,
      ...(isIdentified && { properties }),
    });
  }

  /** Closes the connection. Readers of MQTT 5 also get the reason. */
  end({ reason, text }: Explanation): void {
    if (this.#line.protocolVersion === 5 && this.#reader !== undefined) {
      const properties = { reasonString: text };
      this.#line.send({ cmd: "disconnect", reasonCode: reasonCodes[reason], properties });
    }
    this.#line.end();
  }

  async #servePackets(): Promise<void> {
    for await (const packet of this.#line.readPackets()) {
      if (this.#reader !== undefined) await this.#handlePacket(this.#reader, packet);
      else if (packet.cmd === "connect" && !this.#hasConnected) await this.#connect(packet);
      else this.#closeForProtocolError({ reason: "protocolError", text: `${packet.cmd} came before CONNECT` });
    }
  }

  async #connect(packet: IConnectPacket): Promise<void> {
    this.#hasConnected = true;
    this.#line.expectWithin(0, () => {});
    this.#line.protocolVersion = packet.protocolVersion ?? 4;
    const asked = admitReader(packet);
    if ("reason" in asked) return this.#rejectConnect(asked);
    this.#line.packetBytesMax = asked.maximumPacketSize;
    const reader = await this.#authenticate(packet.password?.toString());
    if ("reason" in reader) return this.#rejectConnect(reader);
    if (this.#line.isOver) return;
    this.#line.meter.bodyBytesMax = requestBytesMax;
    this.#keepAliveMs = (packet.keepalive ?? 0) * 1_500;
    this.#resetKeepAliveTimer();
    this.#line.send({
      cmd: "connack",
      sessionPresent: false,
      returnCode: 0,
      reasonCode: 0,
      properties: {
        maximumPacketSize: requestBytesMax,
        sharedSubscriptionAvailable: false,
        ...(asked.sessionExpiryInterval > 0 && { sessionExpiryInterval: 0 }),
        ...(packet.clientId === "" && { assignedClientIdentifier: randomUUID() }),
      },
    });
    this.#reader = reader;
    this.#options.onReady(reader);
  }

  async #authenticate(token: string | undefined): Promise<TelemetryReader | Explanation> {
    const { certified, ofToken, retained, logger } = this.#options;
    const identify = async () => certified() ?? (token === undefined ? undefined : await ofToken(token));
    try {
      const identity = await identify();
      if (identity !== undefined) return new TelemetryReader({ line: this, identity, identify, retained });
    } catch (thrown) {
      logger.warn("cannot check a telemetry client's credentials", { reason: messageOf(thrown) });
      return { reason: "serverUnavailable", text: "credentials cannot be checked at the moment: try again" };
    }
    return token === undefined
      ? { reason: "notAuthorized", text: "use a token as the password, or a client certificate" }
      : { reason: "badCredentials", text: "the token is invalid or has expired" };
  }

  #rejectConnect({ reason, text }: Explanation): void {
    this.#options.logger.warn("refused a client of the telemetry broker", { reason: text });
    const codes = { returnCode: returnCodeOf(reason), reasonCode: reasonCodes[reason] };
    this.#line.send({ cmd: "connack", sessionPresent: false, ...codes, properties: { reasonString: text } });
    this.#line.end();
  }

  async #handlePacket(reader: TelemetryReader, packet: Packet): Promise<void> {
    this.#resetKeepAliveTimer();
    switch (packet.cmd) {
      case "subscribe":
        return this.#subscribe(reader, packet);
      case "unsubscribe":
        return this.#unsubscribe(reader, packet);
      case "pingreq":
        return this.#line.send({ cmd: "pingresp" });
      case "disconnect":
        return this.#line.end();
      case "publish":
        return this.#closeForProtocolError({
          reason: "notAuthorized",
          text: `${packet.topic}: readers may not publish`,
        });
      default:
        return this.#closeForProtocolError({ reason: "protocolError", text: `${packet.cmd} is not expected here` });
    }
  }

  async #subscribe(reader: TelemetryReader, packet: ISubscribePacket): Promise<void> {
    const { messageId = 0, subscriptions, properties: { subscriptionIdentifier: identifier } = {} } = packet;
    // Checks the type too, because a repeated subscription identifier arrives as a list.
    const isIdentified = identifier === undefined || (Number.isInteger(identifier) && identifier > 0);
    if (messageId < 0 || subscriptions.length === 0 || !isIdentified) {
      return this.#closeForProtocolError({ reason: "protocolError", text: "SUBSCRIBE is not valid" });
    }
    const granted: Subscription[] = [];
    const codes: number[] = [];
    for (const { topic: filter, qos, rh: retainHandling = 0, rap: retainAsPublished = false } of subscriptions) {
      const refusal = await this.#options.judge(reader, filter, granted.length);
      if (refusal !== undefined) {
        codes.push(this.#line.protocolVersion === 5 ? reasonCodes[refusal] : refusedIn311);
        continue;
      }
      granted.push({ filter, retainHandling, retainAsPublished, identifier });
      codes.push(qos);
    }
    this.#line.send({ cmd: "suback", messageId, granted: codes });
    for (const subscription of granted) reader.subscribe(subscription);
  }

  #unsubscribe(reader: TelemetryReader, { messageId = 0, unsubscriptions }: IUnsubscribePacket): void {
    if (messageId < 0 || unsubscriptions.length === 0) {
      this.#closeForProtocolError({ reason: "protocolError", text: "UNSUBSCRIBE is not valid" });
      return;
    }
    const granted = unsubscriptions.map((filter) => (reader.unsubscribe(filter) ? 0 : noSubscriptionExisted));
    this.#line.send({ cmd: "unsuback", messageId, granted });
  }

  /** Closes the connection after a protocol error. */
  #closeForProtocolError(why: Explanation): void {
    this.#options.logger.warn("refused a client of the telemetry broker", {
      user: this.#reader?.identity.user,
      reason: why.text,
    });
    if (this.#reader === undefined) this.#options.stream.destroy();
    else this.end(why);
  }

  /** Restarts the MQTT keep-alive timer. If the reader has turned that off, TCP keep-alive detects a dead machine. */
  #resetKeepAliveTimer(): void {
    this.#line.expectWithin(this.#keepAliveMs, () =>
      this.end({ reason: "keepAliveTimeout", text: "no packet arrived for one and a half keep-alive intervals" }),
    );
  }
}
