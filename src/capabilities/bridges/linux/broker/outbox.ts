/** The messages on their way to one session, with the acknowledgements of qualities 1 and 2 (MQTT 5 §4.3). */
import type { Packet, QoS } from "mqtt-packet";
import type { Clock } from "#lib/clock.ts";
import type { ClientLine } from "#platform/mqtt/server/client-line.ts";
import { inFlightMax } from "./broker-limits.ts";
import { PodShares } from "./pod-shares.ts";
import { type RoutedMessage, readCurrentProperties } from "./routed-message.ts";

export interface Delivery {
  readonly message: RoutedMessage;
  readonly qos: QoS;
  readonly retain: boolean;
  readonly subscriptionIds: readonly number[];
  /** Set once the message was sent, if it needs an acknowledgement. */
  packetId?: number | undefined;
  /** Whether the client has answered a message of quality 2 with PUBREC, so that only PUBREL is repeated. */
  isReleased?: boolean | undefined;
}

/** Why a delivery has left the outbox. `overflow`: too many messages were waiting. `abandoned`: the session has ended. */
export type DeliveryEnd = "delivered" | "expired" | "tooLarge" | "overflow" | "abandoned";

export class Outbox {
  readonly #clock: Clock;
  readonly #onEnded: (delivery: Delivery, end: DeliveryEnd) => void;
  readonly #shares = new PodShares();
  /** Deliveries that were not sent on the current connection. Those of an earlier connection come first. */
  #waiting: Delivery[] = [];
  readonly #inFlight = new Map<number, Delivery>();
  #line: ClientLine | undefined;
  #lastPacketId = 0;

  constructor(clock: Clock, onEnded: (delivery: Delivery, end: DeliveryEnd) => void) {
    this.#clock = clock;
    this.#onEnded = onEnded;
  }

  get bytes(): number {
    return this.#shares.total;
  }

  /** All deliveries, the oldest first. */
  get all(): readonly Delivery[] {
    return [...this.#inFlight.values(), ...this.#waiting];
  }

  /** Sends on this connection from now on, beginning with the unacknowledged messages. Undefined stops sending. */
  setLine(line: ClientLine | undefined): void {
    this.#waiting = [...this.all];
    this.#inFlight.clear();
    this.#line = line;
    this.sendWaiting();
  }

  add(delivery: Delivery): void {
    this.#shares.add(delivery.message.sender, delivery.message.bytes);
    this.#waiting.push(delivery);
    this.sendWaiting();
  }

  /** Sends until the connection is full, or too many messages are unacknowledged. */
  sendWaiting(): void {
    const line = this.#line;
    while (line !== undefined && !line.isFull) {
      const [next] = this.#waiting;
      if (next === undefined) return;
      const { receiveMaximum = inFlightMax } = line.hello?.properties ?? {};
      if (next.qos > 0 && this.#inFlight.size >= Math.min(inFlightMax, receiveMaximum)) return;
      this.#waiting.shift();
      const end = this.#send(next, line);
      if (end !== undefined) this.#end(next, end);
    }
  }

  /** Handles PUBACK, PUBCOMP, and a PUBREC with which the client refuses the message. */
  acknowledge(packetId: number): void {
    const delivery = this.#inFlight.get(packetId);
    if (delivery === undefined) return;
    this.#inFlight.delete(packetId);
    this.#end(delivery, "delivered");
    this.sendWaiting();
  }

  /** Handles PUBREC, which Aedes answers. */
  release(packetId: number): void {
    const delivery = this.#inFlight.get(packetId);
    if (delivery !== undefined) delivery.isReleased = true;
  }

  /** Drops the oldest messages of the pod that has the most here, until a twentieth of the bytes is free. */
  dropSome(): void {
    const sender = this.#shares.findLargestUser();
    const bytesEnough = this.bytes * 0.95;
    const isKept = (delivery: Delivery) => {
      if (this.bytes <= bytesEnough || delivery.message.sender !== sender) return true;
      this.#end(delivery, "overflow");
      return false;
    };
    this.#waiting = this.#waiting.filter(isKept);
    for (const [packetId, delivery] of this.#inFlight) if (!isKept(delivery)) this.#inFlight.delete(packetId);
  }

  /** Drops all messages, because the session has ended. */
  abandon(): void {
    this.setLine(undefined);
    for (const delivery of this.#waiting.splice(0)) this.#end(delivery, "abandoned");
  }

  /** Sends a delivery. Returns its end, unless it now waits for an acknowledgement. */
  #send(delivery: Delivery, line: ClientLine): DeliveryEnd | undefined {
    const { message, qos, retain, subscriptionIds, isReleased } = delivery;
    const monotonicMs = this.#clock.monotonicMs();
    const dup = delivery.packetId !== undefined;
    // A second of grace lets a message with an expiry interval of 0 reach the clients that are connected.
    if (!dup && message.expiresMs + 1_000 < monotonicMs) return "expired";
    const messageId = qos === 0 ? 0 : (delivery.packetId ?? this.#takePacketId());
    const properties = {
      ...readCurrentProperties(message, monotonicMs),
      ...(subscriptionIds.length > 0 && { subscriptionIdentifier: [...subscriptionIds] }),
    };
    const { topic, payload } = message;
    const packet: Packet = isReleased
      ? { cmd: "pubrel", messageId, reasonCode: 0 }
      : { cmd: "publish", topic, payload, qos, dup, retain, messageId, properties };
    if (!line.send(packet)) return "tooLarge";
    if (qos === 0) return "delivered";
    delivery.packetId = messageId;
    this.#inFlight.set(messageId, delivery);
    return undefined;
  }

  #takePacketId(): number {
    do this.#lastPacketId = (this.#lastPacketId % 65_535) + 1;
    while (this.#inFlight.has(this.#lastPacketId));
    return this.#lastPacketId;
  }

  #end(delivery: Delivery, end: DeliveryEnd): void {
    this.#shares.add(delivery.message.sender, -delivery.message.bytes);
    this.#onEnded(delivery, end);
  }
}
