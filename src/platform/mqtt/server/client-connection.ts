/**
 * A broker's end of an MQTT connection, in version 3.1, 3.1.1 or 5: the handshake, keep-alive, subscriptions and
 * refusals. A subclass decides who may connect, and handles messages.
 */
import { randomUUID } from "node:crypto";
import type { IConnectPacket, ISubscribePacket, IUnsubscribePacket, Packet, QoS } from "mqtt-packet";
import { z } from "zod";
import { PacketStream, type PacketStreamOptions } from "./packet-stream.ts";
import { type Explanation, type Reason, reasonCodes, returnCodeOf } from "./reasons.ts";

export interface ClientConnectionOptions extends Omit<PacketStreamOptions, "onBroken" | "onSpace"> {
  /** How long the client may take to send its CONNECT packet. */
  readonly helloMs: number;
  /** The maximum size of the packets after CONNECT, behind their fixed header. */
  readonly packetBytesMax: number;
}

/**
 * The properties of MQTT 5 (§3.1.2.11) that brokers use. A repeated property arrives as a list, and is refused as the
 * standard requires.
 */
const connectPropertiesSchema = z.object({
  sessionExpiryInterval: z.int().min(0).default(0),
  receiveMaximum: z.int().min(1).default(65_535),
  maximumPacketSize: z.int().min(1).default(Number.POSITIVE_INFINITY),
});

export interface ConnectRequest extends z.infer<typeof connectPropertiesSchema> {
  readonly packet: IConnectPacket;
  /** The client's own id, or one that the broker has made up. */
  readonly clientId: string;
}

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

const noSubscriptionExisted = 0x11;
const refusedIn311 = 0x80;

/** `Client` is the subclass's state of an accepted client. */
export abstract class ClientConnection<Client> {
  protected readonly line: PacketStream;
  protected client: Client | undefined;
  readonly #options: ClientConnectionOptions;
  #hasConnected = false;
  #isCutOff = false;
  #keepAliveMs = 0;

  constructor(options: ClientConnectionOptions) {
    this.#options = options;
    this.line = new PacketStream({
      ...options,
      onBroken: (why) => this.refuse(why),
      onSpace: () => this.onSpace(),
    });
    // An error also ends the loop that reads packets, which reports it.
    options.stream.on("error", () => {});
    this.line.expectWithin(options.helloMs, () => this.line.end());
  }

  /** Answers a CONNECT packet, with `accept` or `rejectConnect`. */
  protected abstract connect(request: ConnectRequest): Promise<void> | void;
  /** Returns the reason to refuse a subscription, if any. `granted` are the earlier ones of the same packet. */
  protected abstract judgeSubscription(
    client: Client,
    filter: string,
    granted: readonly Subscription[],
  ): Promise<Reason | undefined> | Reason | undefined;
  /** Called after the subscription was acknowledged. */
  protected abstract subscribe(client: Client, subscription: Subscription): Promise<void> | void;
  /** Returns false if the subscription did not exist. */
  protected abstract unsubscribe(client: Client, filter: string): boolean;
  /** Handles the packets that this class leaves alone: messages, their acknowledgements, and DISCONNECT. */
  protected abstract handlePacket(client: Client, packet: Packet): Promise<void> | void;
  /** Called when all queued packets have been sent. */
  protected abstract onSpace(): void;
  protected abstract reportRefusal(why: Explanation): void;

  get isFull(): boolean {
    return this.line.isFull;
  }

  /** Closes the connection. Clients of MQTT 5 also get the reason. */
  end({ reason, text }: Explanation): void {
    if (this.line.protocolVersion === 5 && this.client !== undefined) {
      const properties = { reasonString: text };
      this.line.send({ cmd: "disconnect", reasonCode: reasonCodes[reason], properties });
    }
    this.line.end();
  }

  /** Handles the client's packets until the connection ends. Rejects with the connection's error. */
  protected async servePackets(): Promise<void> {
    try {
      for await (const packet of this.line.readPackets()) {
        if (this.client !== undefined) await this.#dispatchPacket(this.client, packet);
        else if (packet.cmd === "connect" && !this.#hasConnected) await this.#readConnect(packet);
        else this.refuse({ reason: "protocolError", text: `${packet.cmd} came before CONNECT` });
      }
    } catch (error) {
      // `refuse` has reported the cause, and has cut off the reading.
      if (!this.#isCutOff) throw error;
    } finally {
      // Some kinds of streams do not close by themselves when the client has closed its end.
      this.#options.stream.destroy();
    }
  }

  /** Accepts the client. `expirySeconds` is the time for which its session outlives the connection. */
  protected accept(
    client: Client,
    { packet, clientId, sessionExpiryInterval }: ConnectRequest,
    { isPresent, expirySeconds }: { readonly isPresent: boolean; readonly expirySeconds: number },
  ): void {
    const { packetBytesMax } = this.#options;
    this.line.meter.bodyBytesMax = packetBytesMax;
    this.#keepAliveMs = (packet.keepalive ?? 0) * 1_500;
    this.#resetKeepAliveTimer();
    this.line.send({
      cmd: "connack",
      sessionPresent: isPresent,
      returnCode: 0,
      reasonCode: 0,
      properties: {
        maximumPacketSize: packetBytesMax,
        sharedSubscriptionAvailable: false,
        ...(expirySeconds !== sessionExpiryInterval && { sessionExpiryInterval: expirySeconds }),
        ...(packet.clientId === "" && { assignedClientIdentifier: clientId }),
      },
    });
    this.client = client;
  }

  protected rejectConnect(why: Explanation): void {
    this.reportRefusal(why);
    const codes = { returnCode: returnCodeOf(why.reason), reasonCode: reasonCodes[why.reason] };
    this.line.send({ cmd: "connack", sessionPresent: false, ...codes, properties: { reasonString: why.text } });
    this.line.end();
  }

  /** Closes the connection because of a packet that is not valid or not allowed. */
  protected refuse(why: Explanation): void {
    this.reportRefusal(why);
    this.#isCutOff = this.client === undefined;
    if (this.#isCutOff) this.#options.stream.destroy();
    else this.end(why);
  }

  async #readConnect(packet: IConnectPacket): Promise<void> {
    this.#hasConnected = true;
    this.line.expectWithin(0, () => {});
    this.line.protocolVersion = packet.protocolVersion ?? 4;
    const asked = connectPropertiesSchema.safeParse(packet.properties ?? {}).data;
    if (asked === undefined)
      return this.rejectConnect({ reason: "protocolError", text: "a property of CONNECT is not valid" });
    this.line.packetBytesMax = asked.maximumPacketSize;
    await this.connect({ ...asked, packet, clientId: packet.clientId || randomUUID() });
  }

  #dispatchPacket(client: Client, packet: Packet): Promise<void> | void {
    this.#resetKeepAliveTimer();
    switch (packet.cmd) {
      case "subscribe":
        return this.#readSubscribe(client, packet);
      case "unsubscribe":
        return this.#readUnsubscribe(client, packet);
      case "pingreq":
        return void this.line.send({ cmd: "pingresp" });
      default:
        return this.handlePacket(client, packet);
    }
  }

  async #readSubscribe(client: Client, packet: ISubscribePacket): Promise<void> {
    const { messageId = 0, subscriptions, properties: { subscriptionIdentifier: identifier } = {} } = packet;
    // Checks the type too, because a repeated subscription identifier arrives as a list.
    const isIdentified = identifier === undefined || (Number.isInteger(identifier) && identifier > 0);
    if (messageId < 0 || subscriptions.length === 0 || !isIdentified) {
      return this.refuse({ reason: "protocolError", text: "SUBSCRIBE is not valid" });
    }
    const granted: Subscription[] = [];
    const codes: number[] = [];
    for (const { topic: filter, qos, rh = 0, rap = false, nl = false } of subscriptions) {
      const refusal = await this.judgeSubscription(client, filter, granted);
      if (refusal !== undefined) {
        codes.push(this.line.protocolVersion === 5 ? reasonCodes[refusal] : refusedIn311);
        continue;
      }
      granted.push({ filter, qos, retainHandling: rh, retainAsPublished: rap, noLocal: nl, identifier });
      codes.push(qos);
    }
    this.line.send({ cmd: "suback", messageId, granted: codes });
    for (const subscription of granted) await this.subscribe(client, subscription);
  }

  #readUnsubscribe(client: Client, { messageId = 0, unsubscriptions }: IUnsubscribePacket): void {
    if (messageId < 0 || unsubscriptions.length === 0) {
      this.refuse({ reason: "protocolError", text: "UNSUBSCRIBE is not valid" });
      return;
    }
    const granted = unsubscriptions.map((filter) => (this.unsubscribe(client, filter) ? 0 : noSubscriptionExisted));
    this.line.send({ cmd: "unsuback", messageId, granted });
  }

  /** Restarts the MQTT keep-alive timer. If the client has turned that off, TCP keep-alive detects a dead machine. */
  #resetKeepAliveTimer(): void {
    this.line.expectWithin(this.#keepAliveMs, () =>
      this.end({ reason: "keepAliveTimeout", text: "no packet arrived for one and a half keep-alive intervals" }),
    );
  }
}
