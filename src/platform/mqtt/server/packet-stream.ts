/**
 * Reads and writes the MQTT packets of one client, with limits for size and time. The next packet is read after the
 * answer to the previous one has been sent.
 *
 * Each packet is sent in a TLS record of its own. Home Assistant and other programs that run paho-mqtt in an event loop
 * read one packet whenever their socket has data, so a second packet in the same record would stay unread.
 */
import "../packet-numbers.ts";
import type { Duplex } from "node:stream";
import { generate, type Packet, parser } from "mqtt-packet";
import type { Clock } from "#lib/clock.ts";
import { messageOf } from "#lib/errors.ts";
import { PacketMeter } from "../packet-meter.ts";
import type { Explanation } from "./reasons.ts";

export interface PacketStreamOptions {
  readonly stream: Duplex;
  readonly clock: Clock;
  /** The maximum size of the first packet, behind its fixed header. */
  readonly helloBytesMax: number;
  /** How long the client may leave packets unread when its connection is full. */
  readonly drainMs: number;
  /** Called with the bytes received of a packet that is not complete yet. Returning false refuses the packet. */
  readonly mayBuffer?: (bytes: number) => boolean;
  /** Called after every few packets of the client. The next one is handled when the returned pause has ended. */
  readonly takeTurn?: () => Promise<void> | undefined;
  /** Called if the client sends a malformed packet, or one that is too large. */
  readonly onBroken: (why: Explanation) => void;
  /** Called when all queued packets have been sent. */
  readonly onSpace: () => void;
}

/** How long a client may take to close its end after the last packet to it. */
const farewellMs = 1_000;
/** Packets sent to one client, or read from it, before the process handles other events. */
const packetsInARowMax = 16;
/** A large packet that is read counts as one more for each of these. */
const bytesCountedAsPacket = 4_096;

const messageAnswers: readonly Packet["cmd"][] = ["puback", "pubrec", "pubrel", "pubcomp"];

const nothing = () => {};

export class PacketStream {
  /** Limits the size of the client's packets. May be raised once the client is known. */
  readonly meter: PacketMeter;
  /** The client's version of MQTT, and the largest packet that it accepts. */
  protocolVersion = 4;
  packetBytesMax = Number.POSITIVE_INFINITY;
  readonly #options: PacketStreamOptions;
  readonly #stream: Duplex;
  #isOver = false;
  #cancelSilence = nothing;
  #cancelDrain = nothing;
  #onSpace = nothing;
  #underWay = 0;
  #packetsSent = 0;
  #packetsRead = 0;

  constructor(options: PacketStreamOptions) {
    this.#options = options;
    this.#stream = options.stream;
    this.meter = new PacketMeter(options.helloBytesMax);
    this.#stream.once("close", () => {
      this.#isOver = true;
      this.#cancelSilence();
      this.#cancelDrain();
      this.#onSpace();
    });
  }

  /** Whether no packet should be sent now, because earlier ones are still being written or the connection is closed. */
  get isFull(): boolean {
    return this.#isOver || this.#underWay > 0;
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  /** The client's packets, until the connection ends. Throws the connection's error. */
  async *readPackets(): AsyncGenerator<Packet, void> {
    const packets: Packet[] = [];
    const errors: unknown[] = [];
    const parsing = parser();
    parsing.on("packet", (packet) => packets.push(packet));
    parsing.on("error", (error: unknown) => errors.push(error));
    for await (const chunk of this.#stream) {
      // Data after the end is read and dropped: unread data would make the kernel discard our last packet.
      if (this.#isOver) continue;
      if (!this.meter.accept(chunk)) {
        const text = `a packet is longer than ${this.meter.bodyBytesMax} bytes`;
        this.#options.onBroken({ reason: "packetTooLarge", text });
        continue;
      }
      const bufferedBytes = parsing.parse(chunk);
      for (const packet of packets.splice(0)) {
        if (this.#isOver) break;
        yield packet;
        await this.#waitForTurn(packet);
      }
      if (errors.length > 0) this.#options.onBroken({ reason: "malformedPacket", text: messageOf(errors[0]) });
      else if (this.#options.mayBuffer?.(bufferedBytes) === false)
        this.#options.onBroken({ reason: "quotaExceeded", text: "too many large packets are incomplete at once" });
    }
  }

  /** Sends a packet, unless the connection is over. Returns false if the packet is larger than the client accepts. */
  send(packet: Packet): boolean {
    if (this.#isOver) return true;
    const bytes = encodePacket(packet, this.protocolVersion, this.packetBytesMax);
    if (bytes === undefined) return false;
    if (this.#underWay === 0) {
      const { clock, drainMs } = this.#options;
      this.#cancelDrain = clock.after(drainMs, () =>
        this.#stream.destroy(new Error(`nothing was read for ${drainMs} ms`)),
      );
    }
    this.#underWay += 1;
    this.#packetsSent += 1;
    // Yields to the event loop regularly. Otherwise Node would run only write callbacks until everything is sent.
    const isPause = this.#packetsSent % packetsInARowMax === 0;
    this.#stream.write(bytes, () => (isPause ? setImmediate(() => this.#onSent()) : this.#onSent()));
    return true;
  }

  /** Restarts the idle timer: runs `onSilence` after `delayMs`, unless called again first. 0 turns the timer off. */
  expectWithin(delayMs: number, onSilence: () => void): void {
    this.#cancelSilence();
    this.#cancelSilence = delayMs === 0 || this.#isOver ? nothing : this.#options.clock.after(delayMs, onSilence);
  }

  /** Closes the connection after everything has been sent. Destroys it if the client does not close its own end. */
  end(): void {
    if (this.#isOver) return;
    this.expectWithin(farewellMs, () => this.#stream.destroy());
    this.#isOver = true;
    this.#stream.end();
  }

  /** Called after each write, also a failed one. */
  #onSent(): void {
    this.#underWay -= 1;
    if (this.#underWay > 0) return;
    this.#cancelDrain();
    this.#onSpace();
    this.#options.onSpace();
  }

  /** Waits until the answers have been sent, and regularly lets the process serve others. */
  async #waitForTurn({ length = 0 }: Packet): Promise<void> {
    this.#packetsRead += 1 + Math.floor(length / bytesCountedAsPacket);
    if (this.#packetsRead >= packetsInARowMax) {
      this.#packetsRead = 0;
      await (this.#options.takeTurn?.() ?? new Promise((resolve) => setImmediate(resolve)));
    }
    if (this.#underWay === 0 || this.#isOver) return;
    await new Promise<void>((resolve) => {
      this.#onSpace = resolve;
    });
  }
}

/**
 * Encodes a packet for a version of MQTT. A packet that is larger than the client accepts loses its reason string.
 * Undefined if it is still too large, and so must not be sent (MQTT 5 §3.1.2.11.4).
 */
function encodePacket(packet: Packet, protocolVersion: number, bytesMax: number): Buffer | undefined {
  // A success needs no reason code (MQTT 5 §3.4.2.1), and paho-mqtt 1.6 crashes on a PUBREL that has one.
  const isPlainAnswer = messageAnswers.includes(packet.cmd) && !("reasonCode" in packet);
  const bytes = generate(packet, { protocolVersion: isPlainAnswer ? 4 : protocolVersion });
  if (bytes.length <= bytesMax) return bytes;
  if (!("properties" in packet) || packet.properties === undefined || !("reasonString" in packet.properties)) {
    return undefined;
  }
  const { reasonString: _, ...properties } = packet.properties;
  return encodePacket({ ...packet, properties } as Packet, protocolVersion, bytesMax);
}
