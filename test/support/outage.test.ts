import { expect, it } from "vitest";
import { outageMs } from "#test/lab/requests-from-pod.ts";

/** One request every 80 ms: `x` failed. */
const requests = (text: string) => Array.from(text, (sign, at) => ({ sentMs: at * 80, answered: sign !== "x" }));

it("an outage lasts from the first failed request to the last one before many are answered", () => {
  const few = ".".repeat(20);
  const many = ".".repeat(30);
  expect(outageMs(requests(many))).toBe(0);
  expect(outageMs(requests(`${many}x..x${few}x${many}`))).toBe(24 * 80);
  expect(outageMs(requests(`x..x${many}x`))).toBe(3 * 80);
});
