import { expect, it } from "vitest";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { startProbeLoop } from "./probe-loop.ts";

const probe = {
  initialDelaySeconds: 5,
  periodSeconds: 10,
  timeoutSeconds: 1,
  successThreshold: 1,
  failureThreshold: 3,
};

/** The seconds after its start at which a container that fails every probe is judged, and at which failures are told. */
async function failing(sparesStart: boolean, ranSeconds = 0): Promise<{ verdicts: number[]; failures: number[] }> {
  const clock = new VirtualClock();
  const startMs = clock.nowMs() - ranSeconds * 1_000;
  const seconds = () => (clock.nowMs() - startMs) / 1_000;
  const verdicts: number[] = [];
  const failures: number[] = [];
  const stop = startProbeLoop({
    probe,
    clock,
    sparesStart,
    ranMs: ranSeconds * 1_000,
    ask: async () => ({ ok: false, message: "refused" }),
    onFailure: () => failures.push(seconds()),
    onVerdict: () => verdicts.push(seconds()),
  });
  for (let second = 0; second < 40; second += 1) {
    clock.advance(1_000);
    await new Promise(setImmediate);
  }
  stop();
  expect(clock.pending).toBe(0);
  return { verdicts, failures };
}

it("gives a container its delay and as many periods as it may fail to start", async () => {
  expect(await failing(true)).toEqual({ verdicts: [35], failures: [15, 25, 35] });
});

it("counts every failure where nothing is ended, and of a container that has run for long", async () => {
  expect(await failing(false)).toEqual({ verdicts: [25], failures: [5, 15, 25, 35] });
  expect((await failing(true, 60)).failures[0]).toBeLessThan(62);
});
