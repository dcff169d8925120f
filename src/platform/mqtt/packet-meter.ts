/**
 * Reads the length in each MQTT packet's fixed header (MQTT 3.1.1 §2.2.3), so that a packet that is too long is refused
 * before its bytes are in memory.
 */
export class PacketMeter {
  /** Maximum size of a packet behind its fixed header. May be raised once the client is known. */
  bodyBytesMax: number;
  #state: "type" | "length" | "body" = "type";
  #bytesLeft = 0;
  #multiplier = 1;

  constructor(bodyBytesMax: number) {
    this.bodyBytesMax = bodyBytesMax;
  }

  /** Whether the next byte of the stream begins a packet. */
  get isBetweenPackets(): boolean {
    return this.#state === "type";
  }

  /** Reads the next bytes of the stream. Returns false once a packet is too long. */
  accept(chunk: Uint8Array): boolean {
    let position = 0;
    while (position < chunk.length) {
      if (this.#state === "body") {
        const taken = Math.min(this.#bytesLeft, chunk.length - position);
        this.#bytesLeft -= taken;
        position += taken;
        if (this.#bytesLeft === 0) this.#state = "type";
        continue;
      }
      const byte = chunk[position] ?? 0;
      position += 1;
      if (this.#state === "type") this.#beginLength();
      else if (!this.#takeLengthByte(byte)) return false;
    }
    return true;
  }

  #beginLength(): void {
    this.#state = "length";
    this.#bytesLeft = 0;
    this.#multiplier = 1;
  }

  /** Decodes one length byte: seven bits each, lowest first. The top bit means that another byte follows. */
  #takeLengthByte(byte: number): boolean {
    this.#bytesLeft += (byte & 0x7f) * this.#multiplier;
    this.#multiplier *= 128;
    if (this.#bytesLeft > this.bodyBytesMax) return false;
    if ((byte & 0x80) !== 0) return this.#multiplier <= 128 ** 3;
    this.#state = this.#bytesLeft === 0 ? "type" : "body";
    return true;
  }
}
