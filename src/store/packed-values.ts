/** Compresses values of the overlay together. The versions of an object differ little, so they shrink to about a tenth. */
import { deflateRawSync, inflateRawSync } from "node:zlib";
import { assert } from "#lib/assert.ts";

export interface PackedValue {
  unpack(): string;
}

/** Returns a stand-in for each of `values`. Their shared bytes stay in memory as long as one of them does. */
export function packValues(values: readonly string[]): PackedValue[] {
  const pack = new Pack(values);
  return values.map((_, at) => new ValueInPack(pack, at));
}

class Pack {
  readonly #bytes: Uint8Array;
  /** A watch that catches up, a checkpoint and a snapshot read many values of a pack in a row. */
  #unpacked: WeakRef<readonly string[]> | undefined;

  constructor(values: readonly string[]) {
    // Copied, because zlib's result is part of a larger buffer.
    this.#bytes = new Uint8Array(deflateRawSync(JSON.stringify(values), { level: 3 }));
  }

  get values(): readonly string[] {
    const values: readonly string[] = this.#unpacked?.deref() ?? JSON.parse(inflateRawSync(this.#bytes).toString());
    this.#unpacked = new WeakRef(values);
    return values;
  }
}

class ValueInPack implements PackedValue {
  readonly #pack: Pack;
  readonly #at: number;

  constructor(pack: Pack, at: number) {
    this.#pack = pack;
    this.#at = at;
  }

  unpack(): string {
    const value = this.#pack.values[this.#at];
    assert(value !== undefined, "a pack has each of its values");
    return value;
  }
}
