import { expect, it } from "vitest";
import { doublingMs } from "./backoff.ts";

it("a delay doubles up to its maximum, and stays there however many attempts fail", () => {
  const delays = [0, 1, 2, 3, 5_000].map((attempt) => doublingMs({ delayMsMin: 10, delayMsMax: 50 }, attempt));
  expect(delays).toEqual([10, 20, 40, 50, 50]);
});
