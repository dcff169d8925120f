import { expect, it } from "vitest";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { createPingTimer } from "./ping-timer.ts";

it("lets the pings of all connections fall together after their first", () => {
  const clock = new VirtualClock(0);
  const pings: string[] = [];
  /** Like mqtt.js: every second time it pings, and the answer sets the timer anew. */
  const connect = (name: string) => {
    const timer = createPingTimer(clock);
    const begin = () => {
      let times = 0;
      timer.set(() => {
        times += 1;
        if (times < 2) return;
        pings.push(`${name} ${clock.monotonicMs()}`);
        timer.clear();
        clock.after(30, begin);
      }, 2_000);
    };
    begin();
    return timer;
  };
  clock.advance(300);
  connect("one");
  clock.advance(1_200);
  connect("two");
  clock.advance(12_500);
  expect(pings).toEqual(["one 4300", "two 5500", "one 8000", "two 8000", "one 12000", "two 12000"]);
});

it("ends with its connection", () => {
  const clock = new VirtualClock();
  const timer = createPingTimer(clock);
  timer.set(() => {}, 2_000);
  clock.advance(5_000);
  timer.clear();
  expect(clock.pending).toBe(0);
});
