import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { ZoneRecord } from "./service-records.ts";
import { Zone } from "./zone.ts";

const serialOf = (record: ZoneRecord) => Number(record.split(" ")[4]);
const isStart = (record: ZoneRecord) => record.includes(" SOA ");

/** What a name server makes of a transfer (RFC 1995, section 4): it has `held` and is given `answer`. */
function apply(held: ReadonlySet<ZoneRecord>, answer: readonly ZoneRecord[]): ReadonlySet<ZoneRecord> {
  const [, ...rest] = answer.slice(0, -1);
  if (answer.length < 2) return held;
  if (!isStart(rest[0] ?? "")) return new Set(rest.filter((record) => !record.includes(" NS ")));
  const next = new Set(held);
  let adds = true;
  for (const record of rest) {
    if (isStart(record)) adds = !adds;
    else if (adds) next.add(record);
    else if (!next.delete(record)) throw new Error(`${record} is removed and was not there`);
  }
  return next;
}

describe("Zone", () => {
  const record = fc.constantFrom("a. A 10.43.0.1", "a. A 10.43.0.2", "b. A 10.43.0.1", "c. TXT x");
  const step = fc.record({ add: fc.array(record), isHeard: fc.boolean() });

  it("brings a name server that missed any number of changes to the same records", async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 150 }), (steps) => {
        const zone = new Zone("cluster.local.", "ns.dns.cluster.local.");
        let present: readonly ZoneRecord[] = [];
        let held: ReadonlySet<ZoneRecord> = new Set();
        let serial: number | undefined;
        for (const { add, isHeard } of [...steps, { add: [], isHeard: true }]) {
          zone.change(present, add);
          present = add;
          if (!isHeard) continue;
          const answer = zone.transfer(serial);
          held = apply(held, answer);
          serial = serialOf(answer[0] ?? "");
          expect(new Set(held)).toEqual(new Set(present));
        }
      }),
    );
  });

  it("keeps a record that another Service still asks for, and its serial number with it", () => {
    const zone = new Zone("cluster.local.", "ns.dns.cluster.local.");
    zone.change([], ["a. A 10.43.0.1", "a. A 10.43.0.1"]);
    const { serial } = zone;
    expect(zone.change(["a. A 10.43.0.1"], [])).toBe(false);
    expect(zone.serial).toBe(serial);
    expect(zone.change(["a. A 10.43.0.1"], [])).toBe(true);
  });

  it("tells everything to the server of an earlier process, whatever it has", () => {
    const zone = new Zone("cluster.local.", "ns.dns.cluster.local.");
    zone.change([], ["a. A 10.43.0.1"]);
    zone.raiseSerialAbove(41);
    expect(zone.serial).toBe(42);
    expect(zone.transfer(41)).toContain("a. A 10.43.0.1");
  });
});
