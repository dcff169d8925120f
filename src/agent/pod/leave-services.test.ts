import { beforeEach, describe, expect, it } from "vitest";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { drainClients } from "./leave-services.ts";

describe("a pod that is being deleted", () => {
  let clock: VirtualClock;
  let mayEnd: boolean;
  beforeEach(() => {
    clock = new VirtualClock();
    mayEnd = false;
  });

  const leave = (graceMs: number, left: Promise<void> | undefined) =>
    void drainClients("uid", graceMs, { clock, leavesServices: () => left }).then(() => {
      mayEnd = true;
    });
  async function mayEndAfter(passedMs: number): Promise<boolean> {
    await new Promise(setImmediate);
    clock.advance(passedMs);
    await new Promise(setImmediate);
    return mayEnd;
  }

  it("ends at once where no Service leads to it", async () => {
    leave(30_000, undefined);
    expect(await mayEndAfter(0)).toBe(true);
  });

  it("goes on until the fleet leads nobody to it, and other boards have had time to hear so", async () => {
    const { promise: left, resolve } = Promise.withResolvers<void>();
    leave(30_000, left);
    expect(await mayEndAfter(500)).toBe(false);
    resolve();
    expect(await mayEndAfter(1_999)).toBe(false);
    expect(await mayEndAfter(1)).toBe(true);
  });

  it("gives them more time where the word was long on its way", async () => {
    const { promise: left, resolve } = Promise.withResolvers<void>();
    leave(30_000, left);
    expect(await mayEndAfter(1_500)).toBe(false);
    resolve();
    expect(await mayEndAfter(2_999)).toBe(false);
    expect(await mayEndAfter(1)).toBe(true);
  });

  it("ends without a word of the fleet after 10 s, or after half of its grace period", async () => {
    leave(30_000, new Promise(() => {}));
    expect(await mayEndAfter(9_999)).toBe(false);
    expect(await mayEndAfter(1)).toBe(true);
    mayEnd = false;
    leave(4_000, new Promise(() => {}));
    expect(await mayEndAfter(1_999)).toBe(false);
    expect(await mayEndAfter(1)).toBe(true);
  });
});
