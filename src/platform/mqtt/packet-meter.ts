/**
 * Reads the length in each MQTT packet's fixed header (MQTT 3.1.1 §2.2.3), so that a packet that is too long is refused
 * before its bytes are in memory.
 */
export class PacketMeter {
  /** Maximum size of a packet behind its fixed header. May be raised once the client is known. */
  bodyBytesMax: number;
  /** The sizes of the current or last packet's fixed header, and of what follows it. */
  headerBytes = 0;
  bodyBytes = 0;
  #state: "type" | "length" | "body" = "type";
  #bytesLeft = 0;

  constructor(bodyBytesMax = Number.POSITIVE_INFINITY) {
    this.bodyBytesMax = bodyBytesMax;
  }

  /** Whether the next byte of the stream begins a packet. */
  get isBetweenPackets(): boolean {
    return this.#state === "type";
  }

  /** Reads the next bytes of the stream. Returns false once a packet is too long. */
  accept(chunk: Uint8Array): boolean {
    let position: number | undefined = 0;
    while (position !== undefined && position < chunk.length) position = this.acceptPacket(chunk, position);
    return position !== undefined;
  }

  /** Reads no further than the end of a packet. Returns the position reached; undefined if the packet is too long. */
  acceptPacket(chunk: Uint8Array, from = 0): number | undefined {
    let position = from;
    do {
      if (this.#state === "body") {
        const taken = Math.min(this.#bytesLeft, chunk.length - position);
        this.#bytesLeft -= taken;
        if (this.#bytesLeft === 0) this.#state = "type";
        return position + taken;
      }
      if (this.#state === "type") this.#beginLength();
      else if (!this.#takeLengthByte(chunk[position] ?? 0)) return undefined;
      position += 1;
    } while (position < chunk.length && !this.isBetweenPackets);
    return position;
  }

  #beginLength(): void {
    this.#state = "length";
    this.#bytesLeft = 0;
    this.headerBytes = 1;
  }

  /** Decodes one length byte: seven bits each, lowest first. The top bit means that another byte follows. */
  #takeLengthByte(byte: number): boolean {
    this.#bytesLeft += (byte & 0x7f) * 128 ** (this.headerBytes - 1);
    this.headerBytes += 1;
    if (this.#bytesLeft > this.bodyBytesMax) return false;
    if ((byte & 0x80) !== 0) return this.headerBytes < 5;
    this.bodyBytes = this.#bytesLeft;
    this.#state = this.#bytesLeft === 0 ? "type" : "body";
    return true;
  }
}
