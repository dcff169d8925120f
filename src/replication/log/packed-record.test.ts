import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { TerminalError } from "#lib/errors.ts";
import { MalformedError } from "../encoding/byte-codec.ts";
import { encodeLogRecord, type LogRecord } from "./log-record.ts";
import { packLogRecord, unpackLogRecord } from "./packed-record.ts";

function recordOf(values: readonly string[]): LogRecord {
  const previous = { index: 7, term: 2 };
  const entries = values.map((value, place) => {
    const data = Buffer.from(JSON.stringify({ key: `/registry/configmaps/default/c${place}`, value }));
    return { index: previous.index + 1 + place, term: 3, type: "command" as const, data };
  });
  return { hardState: { term: 3, vote: "b1.0000000a" }, change: { type: "entries", previous, entries } };
}

const group = recordOf(Array.from({ length: 30 }, (_, place) => `the same words, and the number ${place}`));

describe("a packed record", () => {
  it("is much smaller where its entries resemble one another", () => {
    expect(packLogRecord(group).byteLength).toBeLessThan(encodeLogRecord(group).byteLength / 3);
  });

  it("is what it was before, whatever its size and content", async () => {
    const text = fc.string({ unit: fc.constantFrom("a", "7", "\0", "é", "€", "🌿"), maxLength: 8 });
    await fc.assert(
      fc.property(text, fc.nat(100), fc.nat(20), (part, times, entries) => {
        const record = recordOf(Array(entries).fill(part.repeat(times)));
        const packed = packLogRecord(record);
        expect(packed.byteLength).toBeLessThanOrEqual(encodeLogRecord(record).byteLength);
        expect(Buffer.compare(encodeLogRecord(unpackLogRecord(packed)), encodeLogRecord(record))).toBe(0);
      }),
    );
  });

  it("may follow records that an earlier release did not compress", () => {
    const stored = encodeLogRecord(group);
    expect(encodeLogRecord(unpackLogRecord(stored))).toEqual(stored);
  });

  it("is refused in a later format, but does not count as damaged", () => {
    const later = Buffer.from(encodeLogRecord(group));
    later[0] = 3;
    expect(() => unpackLogRecord(later)).toThrow(TerminalError);
  });

  it("is refused in any other length", () => {
    const packed = packLogRecord(group);
    expect(() => unpackLogRecord(packed.subarray(0, -1))).toThrow(MalformedError);
    const longer = Buffer.from(packed);
    longer[1] = (longer[1] ?? 0) ^ 1;
    expect(() => unpackLogRecord(longer)).toThrow(MalformedError);
  });
});
