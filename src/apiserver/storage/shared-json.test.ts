import { describe, expect, it } from "vitest";
import { revision } from "#store/types.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { encodeObject } from "./object-codec.ts";
import { SharedJson } from "./shared-json.ts";

const key = "/registry/configmaps/default/a";
const stored = (text: string) =>
  encodeObject({ apiVersion: "v1", kind: "ConfigMap", metadata: { name: "a" }, data: { text } } as never);

describe("the JSON of an object", () => {
  it("is encoded once for each version", () => {
    const json = new SharedJson(new VirtualClock());
    const first = json.jsonAt(key, revision(1), stored("ä"));
    expect(first.toString()).toMatch(/^\{.*"resourceVersion":"1".*"text":"ä".*\}\n$/);
    expect(json.jsonAt(key, revision(1), stored("ä"))).toBe(first);
    const second = json.jsonAt(key, revision(2), stored("b"));
    expect(second.toString()).toContain('"resourceVersion":"2"');
    expect(json.jsonAt(key, revision(1), stored("ä")).toString()).toBe(first.toString());
    expect(json.jsonAt(key, revision(2), stored("b"))).toBe(second);
  });

  it("is forgotten when nobody reads it any more", () => {
    const clock = new VirtualClock();
    const json = new SharedJson(clock);
    const first = json.jsonAt(key, revision(1), stored("a"));
    clock.advance(10_000);
    expect(json.jsonAt(key, revision(1), stored("a"))).toBe(first);
    clock.advance(20_000);
    expect(json.jsonAt(key, revision(1), stored("a"))).not.toBe(first);
  });

  it("of a large object does not push out what others read", () => {
    const json = new SharedJson(new VirtualClock());
    const first = json.jsonAt(key, revision(1), stored("a"));
    const large = stored("x".repeat(5_000_000));
    const one = json.jsonAt(`${key}b`, revision(2), large);
    const other = json.jsonAt(`${key}b`, revision(2), large);
    // `not.toBe` would compare the two byte by byte, which takes seconds.
    expect(one === other).toBe(false);
    expect(json.jsonAt(key, revision(1), stored("a"))).toBe(first);
  });
});
