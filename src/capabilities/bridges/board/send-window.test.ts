import { expect, it } from "vitest";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { SendWindow } from "./send-window.ts";

const messageBytes = 200;
const durationMs = 30_000;

/** Sends an endless backlog over a link that buffers everything, with a round trip of 100 ms. */
function sendBacklog(linkBytesPerSecond: number, limitBytesPerSecond: number) {
  const clock = new VirtualClock(0);
  const window = new SendWindow(clock);
  let linkFreeAtMs = 0;
  let longestQueueMs = 0;
  let sentBytes = 0;
  for (; clock.nowMs() < durationMs; clock.advance(10)) {
    while (window.pauseMs === 0 && window.hasSpaceFor(messageBytes)) {
      linkFreeAtMs = Math.max(linkFreeAtMs, clock.nowMs()) + (messageBytes / linkBytesPerSecond) * 1_000;
      longestQueueMs = Math.max(longestQueueMs, linkFreeAtMs - clock.nowMs());
      clock.after(linkFreeAtMs - clock.nowMs() + 100, window.noteSent(messageBytes, limitBytesPerSecond));
      sentBytes += messageBytes;
    }
  }
  return { longestQueueMs, bytesPerSecond: (sentBytes / durationMs) * 1_000 };
}

it("uses a link of 64 kbit/s fully, and delays other traffic by less than a second", () => {
  const { longestQueueMs, bytesPerSecond } = sendBacklog(8_000, 1e6);
  expect(longestQueueMs).toBeLessThan(1_000);
  expect(bytesPerSecond).toBeGreaterThan(7_500);
});

it("keeps to the rate on a fast link", () => {
  expect(sendBacklog(1e7, 32_000).bytesPerSecond / 32_000).toBeCloseTo(1, 1);
});

it("fills a distant link although the destination collects its acknowledgements", () => {
  const roundTripMs = 600;
  const clock = new VirtualClock(0);
  const window = new SendWindow(clock);
  let sentBytes = 0;
  for (; clock.nowMs() < durationMs; clock.advance(10)) {
    while (window.pauseMs === 0 && window.hasSpaceFor(messageBytes)) {
      // With Nagle's algorithm, only the first acknowledgement leaves at once, and then a batch in each round trip.
      const heldMs = sentBytes === 0 ? 0 : roundTripMs - (clock.nowMs() % roundTripMs);
      clock.after(roundTripMs + heldMs, window.noteSent(messageBytes, 32_000));
      sentBytes += messageBytes;
    }
  }
  expect((sentBytes / durationMs) * 1_000).toBeGreaterThan(20_000);
});
