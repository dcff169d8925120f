import { text } from "node:stream/consumers";
import { expect, it } from "vitest";
import { SimulatedLog } from "#capabilities/demo/board/simulated-output.ts";
import { fleetDate } from "#lib/dates.ts";
import { FleetClock } from "#lib/fleet-clock.ts";
import type { RuntimeLogOptions } from "../ports/runtime.ts";
import { type LogPart, readLogPart } from "./read-log-part.ts";

const hourMs = 3_600_000;

/** A container that prints the next number every 2 s, on a board whose clock can be set. */
function startContainer() {
  let monotonicMs = 0;
  let offsetMs = Date.UTC(2026, 4, 1);
  let count = 0;
  const machine = {
    now: () => fleetDate(monotonicMs + offsetMs),
    monotonicMs: () => monotonicMs,
    after: () => () => {},
  };
  const clock = new FleetClock(machine, 0);
  const log = new SimulatedLog();
  const readAll = (options: RuntimeLogOptions) => log.read(options, new AbortController().signal);
  return {
    readAll,
    end: () => log.end(),
    print(lines: number): void {
      for (const last = count + lines; count < last; monotonicMs += 2_000)
        log.print(`${++count}`, monotonicMs + offsetMs);
    },
    step(lengthMs: number): void {
      offsetMs += lengthMs;
      clock.noticeStep();
    },
    async read(part: Partial<LogPart>, read = readAll): Promise<string> {
      const whole = { follow: false, timestamps: false, tailLines: undefined, sinceMs: undefined, ...part };
      return (await text(readLogPart(read, whole, clock))).trimEnd().replaceAll("\n", " ");
    },
  };
}

it.each([0, hourMs, -hourMs, 30_000, -30_000])("chooses lines by their ages across a step of %i ms", async (stepMs) => {
  const container = startContainer();
  container.print(100);
  container.step(stepMs);
  container.print(3);
  // Across a step back, the time between two lines is unknown, and counts as none.
  const before = stepMs < 0 ? "98 99" : "99";
  expect(await container.read({ sinceAgeMs: 11_000 })).toBe(`${before} 100 101 102 103`);
  expect(await container.read({ sinceAgeMs: 11_000, untilAgeMs: 5_000 })).toBe(`${before} 100 101`);
  expect(await container.read({ sinceAgeMs: 5_000 })).toBe("102 103");
  expect(await container.read({ sinceAgeMs: 11_000, tailLines: 2 })).toBe("102 103");
  expect((await container.read({ sinceAgeMs: hourMs / 2 })).split(" ")).toHaveLength(103);
});

it("follows from an age through a step back", async () => {
  const container = startContainer();
  container.print(10);
  const followed = container.read({ sinceAgeMs: 3_000, follow: true }, (options) => {
    if (options.follow) {
      container.step(-hourMs);
      container.print(2);
      container.end();
    }
    return container.readAll(options);
  });
  expect(await followed).toBe("10 11 12");
});

it("goes on at a line also if the log floods between the two reads, and in chunks of any size", async () => {
  const container = startContainer();
  container.print(100);
  let reads = 0;
  const found = await container.read({ fromLine: "2026-05-01T00:03:18.000000000Z" }, async function* (options) {
    if (++reads === 2) container.print(70);
    for await (const chunk of container.readAll(options)) yield* [chunk.subarray(0, 9), chunk.subarray(9)];
  });
  expect(found).toBe(Array.from({ length: 71 }, (_, index) => 100 + index).join(" "));
});
