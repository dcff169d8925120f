import { expect, it } from "vitest";
import { KeyedBackoff } from "./keyed-backoff.ts";

it("waits longer with each failure, up to a limit, and forgets after success or calm", () => {
  const backoff = new KeyedBackoff({ delayMsMin: 1000, delayMsMax: 5000 });
  const waits = [0, 0, 0, 0].map(() => {
    backoff.recordFailure("a", 0);
    return backoff.waitMs("a", 0);
  });
  expect(waits).toEqual([1000, 2000, 4000, 5000]);
  expect(backoff.waitMs("a", 4999)).toBe(1);
  expect(backoff.waitMs("a", 9000)).toBe(0);
  expect(backoff.waitMs("b", 0)).toBe(0);

  backoff.recordFailure("a", 15_001);
  expect(backoff.waitMs("a", 15_001)).toBe(1000);
  backoff.recordFailure("a", 15_001);
  backoff.recordSuccess("a");
  backoff.recordFailure("a", 15_001);
  expect(backoff.waitMs("a", 15_001)).toBe(1000);
});
