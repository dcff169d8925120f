/**
 * The stream between a client's socket and Aedes. It adds the pacing that Aedes lacks:
 *
 * - Aedes gets one packet at a time, and none while answers are unsent. So a client cannot keep the process busy.
 * - Each packet is sent in a TLS record of its own. Home Assistant and other programs that run paho-mqtt in an event loop
 *   read one packet whenever their socket has data, so a second packet in the same record would stay unread.
 */
import { Duplex } from "node:stream";
import { setImmediate as nextTurn } from "node:timers/promises";
import { generate, type IConnectPacket, type Packet } from "mqtt-packet";
import type { Clock } from "#lib/clock.ts";
import { PacketMeter } from "../packet-meter.ts";

/** Reason codes of MQTT 5 (§2.4). */
const reasonCodes = {
  protocolError: 0x82,
  identifierNotValid: 0x85,
  badCredentials: 0x86,
  notAuthorized: 0x87,
  serverUnavailable: 0x88,
  serverShuttingDown: 0x8b,
  badAuthenticationMethod: 0x8c,
  keepAliveTimeout: 0x8d,
  sessionTakenOver: 0x8e,
  packetTooLarge: 0x95,
  quotaExceeded: 0x97,
} as const;

/** A machine-readable reason, with a human-readable text. */
export interface Explanation {
  readonly reason: keyof typeof reasonCodes;
  readonly text: string;
}

/** The CONNACK return codes of MQTT 3.1.1 (table 3.1). Other reasons are reported as 5, "not authorized". */
const returnCodes: { readonly [reason in Explanation["reason"]]?: number } = {
  identifierNotValid: 2,
  serverUnavailable: 3,
  badCredentials: 4,
};

/** Explains an error of Aedes. */
export function explainError(error: Error): Explanation {
  return "maximumPacketSize" in error
    ? { reason: "packetTooLarge", text: `a packet is longer than ${error.maximumPacketSize} bytes` }
    : { reason: "protocolError", text: error.message };
}

export interface ClientLineOptions {
  readonly socket: Duplex;
  readonly clock: Clock;
  /** How long the client may leave packets unread when its connection is full. */
  readonly drainMs: number;
  /** Called with the bytes received of a packet that is not complete yet. Returning false refuses the packet. */
  readonly mayBuffer?: (bytes: number) => boolean;
  /** Called after every few packets of the client. The next one is handled when the returned pause has ended. */
  readonly takeTurn?: () => Promise<void> | undefined;
  readonly onRefusal: (why: Explanation) => void;
  /** Called when all packets have been sent. */
  readonly onSpace: () => void;
}

/** How long a client may take to close its end after the last packet to it. */
const farewellMs = 1_000;
/** Packets sent to one client, or read from it, before the process handles other events. */
const packetsInARowMax = 16;
/** A large packet that is read counts as one more for each of these. */
const bytesCountedAsPacket = 4_096;
/** The first bytes of CONNECT, SUBSCRIBE and UNSUBSCRIBE. Aedes would queue these while it works on an earlier one. */
const requestTypes: readonly unknown[] = [0x10, 0x82, 0xa2];

export class ClientLine extends Duplex {
  hello: IConnectPacket | undefined;
  isAccepted = false;
  /** The client's next packet is not read until this has resolved. */
  holdUntil: Promise<unknown> | undefined;
  /** Called at once when the line is closed, unlike the event. */
  onClosed = () => {};
  readonly #options: ClientLineOptions;
  #cancelTimer = () => {};
  #wakeReader = () => {};
  #isAnswerDue = false;
  #underWay = 0;
  #packetsSent = 0;

  constructor(options: ClientLineOptions) {
    // Without a read buffer, `_read` is called exactly when Aedes has taken a packet.
    super({ readableHighWaterMark: 0 });
    const { socket } = options;
    this.#options = options;
    // Node would join the writes that wait into one record.
    Object.assign(socket, { _writev: undefined });
    socket.on("error", () => {});
    socket.once("close", () => {
      this.destroy();
      this.#cancelTimer();
    });
    // A lost connection is normal for a broker. Some kinds of streams do not close by themselves when the client has.
    const hangUp = () => socket.destroy();
    this.#readPackets().then(hangUp, hangUp);
  }

  /** Whether no message should be sent now, because earlier packets are still being written or the connection is closed. */
  get isFull(): boolean {
    return this.destroyed || this.#underWay > 0;
  }

  /** Sends a packet beside those of Aedes. Returns false if it is larger than the client accepts (MQTT 5 §3.1.2.11.4). */
  send(packet: Packet): boolean {
    const { protocolVersion = 4, properties } = this.hello ?? {};
    const bytes = generate(packet, { protocolVersion });
    if (bytes.length > (properties?.maximumPacketSize ?? bytes.length)) return false;
    this.uncork();
    this.#writePacket(bytes);
    return true;
  }

  /** Acknowledges a message. Without a reason code this packet is alike in all versions of MQTT, and needs no encoder. */
  acknowledge(cmd: "puback" | "pubrec", messageId: number): void {
    this.uncork();
    this.#writePacket(Buffer.from([cmd === "puback" ? 0x40 : 0x50, 2, messageId >> 8, messageId & 0xff]));
  }

  /** Sends a packet with a reason, and with its text if the client has space for that. */
  sendReason(packet: Packet, { reason, text }: Explanation): void {
    const coded = { ...packet, reasonCode: reasonCodes[reason], returnCode: returnCodes[reason] ?? 5 };
    if (!this.send({ ...coded, properties: { reasonString: text } } as Packet)) this.send(coded as Packet);
  }

  /** Closes the connection, and tells the client why if its version of MQTT can. */
  close(why: Explanation): void {
    if (this.#packetsSent === 0 && this.hello !== undefined)
      this.sendReason({ cmd: "connack", sessionPresent: false }, why);
    else if (this.isAccepted && this.hello?.protocolVersion === 5) this.sendReason({ cmd: "disconnect" }, why);
    this.destroy();
  }

  /** Closes the connection because of a packet that is not valid or not allowed. */
  refuse(why: Explanation): void {
    this.#options.onRefusal(why);
    this.close(why);
  }

  /** Aedes calls this before each packet, which it writes in pieces. So the pieces of one packet reach `_writev` together. */
  override cork(): void {
    this.uncork();
    super.cork();
  }

  override _writev(pieces: { chunk: Buffer }[], done: () => void): void {
    this.#isAnswerDue = false;
    this.#writePacket(Buffer.concat(pieces.map(({ chunk }) => chunk)));
    this.#wakeReader();
    done();
  }

  override _read(): void {
    this.#wakeReader();
  }

  /** Closes the socket after everything has been sent. `error` is Aedes' reason to drop the client. */
  override _destroy(error: Error | null, done: (error: null) => void): void {
    const { socket, clock } = this.#options;
    if (error !== null) this.refuse(explainError(error));
    this.#cancelTimer();
    if (this.#packetsSent === 0) socket.destroy();
    if (!socket.destroyed) {
      socket.end();
      this.#cancelTimer = clock.after(farewellMs, () => socket.destroy());
    }
    this.#wakeReader();
    this.onClosed();
    done(null);
  }

  #writePacket(bytes: Buffer): void {
    const { socket, clock, drainMs, onSpace } = this.#options;
    if (!socket.writable) return;
    const wasEmpty = socket.writableLength === 0;
    this.#underWay += 1;
    this.#packetsSent += 1;
    const onSent = () => {
      this.#underWay -= 1;
      if (this.#underWay > 0 || this.destroyed) return;
      this.#cancelTimer();
      this.#wakeReader();
      onSpace();
    };
    // Yields to the event loop regularly. Otherwise Node would run only write callbacks until everything is sent.
    socket.write(bytes, this.#packetsSent % packetsInARowMax === 0 ? () => setImmediate(onSent) : onSent);
    if (!wasEmpty || socket.writableLength === 0) return;
    this.#cancelTimer();
    this.#cancelTimer = clock.after(drainMs, () => socket.destroy());
  }

  async #readPackets(): Promise<void> {
    const { socket, mayBuffer, takeTurn } = this.#options;
    const meter = new PacketMeter();
    let firstByte: number | undefined;
    let incompleteBytes = 0;
    let packetsRead = 0;
    // Data after the end is read and dropped: unread data would make the kernel discard our last packet.
    for await (let rest of socket as AsyncIterable<Buffer>) {
      while (rest.length > 0 && !this.destroyed) {
        if (meter.isBetweenPackets) firstByte = rest[0];
        const length = meter.acceptPacket(rest) ?? rest.length;
        incompleteBytes = meter.isBetweenPackets ? 0 : incompleteBytes + length;
        this.#isAnswerDue = meter.isBetweenPackets && requestTypes.includes(firstByte);
        this.push(rest.subarray(0, length));
        rest = rest.subarray(length);
        do await this.#waitForChange();
        while (!this.destroyed && (this.readableLength > 0 || this.#isAnswerDue || this.#underWay > 1));
        if (this.holdUntil !== undefined) await this.holdUntil;
        this.holdUntil = undefined;
        packetsRead += 1 + Math.floor(length / bytesCountedAsPacket);
        if (packetsRead < packetsInARowMax) continue;
        packetsRead = 0;
        await (takeTurn?.() ?? nextTurn());
      }
      if (!this.destroyed && mayBuffer?.(incompleteBytes) === false)
        this.refuse({ reason: "quotaExceeded", text: "too many large packets are incomplete at once" });
    }
  }

  #waitForChange(): Promise<void> {
    return new Promise((resolve) => {
      this.#wakeReader = resolve;
    });
  }
}
