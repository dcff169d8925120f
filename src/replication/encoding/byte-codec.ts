/** A compact binary format: unsigned integers with seven bits a byte, and byte strings after their length. */

export class ByteWriter {
  #bytes: Buffer;
  #length = 0;

  constructor(bytesExpected = 256) {
    this.#bytes = Buffer.allocUnsafe(bytesExpected);
  }

  byte(value: number): this {
    this.#reserve(1);
    this.#bytes[this.#length] = value;
    this.#length += 1;
    return this;
  }

  /** Writes an integer from 0 to 2⁵³ − 1. */
  integer(value: number): this {
    let rest = value;
    while (rest >= 0x80) {
      this.byte((rest % 0x80) | 0x80);
      rest = Math.floor(rest / 0x80);
    }
    return this.byte(rest);
  }

  bytes(value: Uint8Array): this {
    this.integer(value.byteLength);
    this.#reserve(value.byteLength);
    this.#bytes.set(value, this.#length);
    this.#length += value.byteLength;
    return this;
  }

  text(value: string): this {
    const byteLength = Buffer.byteLength(value);
    this.integer(byteLength);
    this.#reserve(byteLength);
    this.#length += this.#bytes.write(value, this.#length);
    return this;
  }

  list<T>(values: readonly T[], write: (writer: this, value: T) => void): this {
    this.integer(values.length);
    for (const value of values) write(this, value);
    return this;
  }

  /** The written bytes. The writer must not be used afterwards. */
  finish(): Uint8Array {
    return this.#bytes.subarray(0, this.#length);
  }

  #reserve(count: number): void {
    if (this.#length + count <= this.#bytes.byteLength) return;
    const larger = Buffer.allocUnsafe(Math.max(this.#bytes.byteLength * 2, this.#length + count));
    this.#bytes.copy(larger, 0, 0, this.#length);
    this.#bytes = larger;
  }
}

/** The bytes do not have the expected format. */
export class MalformedError extends Error {
  override readonly name = "MalformedError";
}

/**
 * Reads the format of `ByteWriter`. Every method throws `MalformedError` for bytes that `ByteWriter` cannot have
 * written.
 */
export class ByteReader {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Uint8Array) {
    const isBuffer = bytes instanceof Buffer;
    this.#bytes = isBuffer ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  byte(): number {
    const value = this.#bytes[this.#at];
    if (value === undefined) throw new MalformedError("the data ends too early");
    this.#at += 1;
    return value;
  }

  integer(): number {
    let value = 0;
    for (let scale = 1; ; scale *= 0x80) {
      const byte = this.byte();
      value += (byte & 0x7f) * scale;
      if (!Number.isSafeInteger(value)) throw new MalformedError("an integer is too large");
      if (byte < 0x80) return value;
    }
  }

  /** Reads a byte string. The result is a view into the input, not a copy. */
  bytes(): Uint8Array {
    const start = this.#skipString();
    return this.#bytes.subarray(start, this.#at);
  }

  text(): string {
    const start = this.#skipString();
    return this.#bytes.toString("utf8", start, this.#at);
  }

  list<T>(read: (reader: this) => T): T[] {
    const count = this.integer();
    // Each element takes at least one byte. This check keeps a forged count from allocating memory.
    if (count > this.#bytes.byteLength - this.#at) throw new MalformedError("a list is longer than the remaining data");
    return Array.from({ length: count }, () => read(this));
  }

  /** Skips a byte string, and returns the offset of its first byte. */
  #skipString(): number {
    const length = this.integer();
    const start = this.#at;
    if (length > this.#bytes.byteLength - start) {
      throw new MalformedError("a byte string is longer than the remaining data");
    }
    this.#at = start + length;
    return start;
  }

  end(): void {
    if (this.#at !== this.#bytes.byteLength)
      throw new MalformedError("there are extra bytes after the end of the data");
  }
}
