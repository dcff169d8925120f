import { describe, expect, it } from "vitest";
import { kernelDate } from "#lib/dates.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { label } from "../pod/observed-pod.ts";
import type { UsageReading } from "../ports/machine.ts";
import type { RuntimeContainer } from "../ports/runtime.ts";
import { UsageMeter } from "./usage-meter.ts";

/** An engine with a pod of one container, whose counters rise with time as `rate` says. */
function open(rate: (elapsedMs: number) => UsageReading | undefined) {
  const clock = new VirtualClock();
  const startMs = clock.monotonicMs();
  const read = () => rate(clock.monotonicMs() - startMs);
  const container = (name: string, role: string): RuntimeContainer => ({
    id: name,
    state: "running",
    pid: 1,
    exitCode: 0,
    outOfMemory: false,
    error: "",
    imageId: "i",
    createdAtMs: kernelDate(0),
    startedAtMs: kernelDate(0),
    finishedAtMs: undefined,
    labels: {
      [label.uid]: "u1",
      [label.namespace]: "shop",
      [label.pod]: "web-0",
      [label.role]: role,
      [label.container]: name,
    },
  });
  const asked: string[] = [];
  const containers = [container("sandbox", "sandbox"), container("main", "app")];
  const meter = new UsageMeter({
    clock,
    meter: { read: async () => ({ cpuNs: (clock.monotonicMs() - startMs) * 500_000, memoryBytes: 7_000 }) },
    runtime: {
      list: async () => containers,
      usage: async (id) => {
        asked.push(id);
        return read();
      },
    },
  });
  const restart = () => containers.splice(1, 1, { ...container("main", "app"), id: "second" });
  return { clock, meter, asked, restart };
}

async function measured(meter: UsageMeter, clock: VirtualClock) {
  const usage = meter.measure();
  for (let turns = 0; turns < 20; turns += 1) await Promise.resolve();
  clock.advance(1_000);
  return usage;
}

describe("UsageMeter", () => {
  it("tells processor time by the second, of the board and of each container of a pod", async () => {
    const { clock, meter } = open((elapsedMs) => ({ cpuNs: elapsedMs * 20_000, memoryBytes: 1_234 }));
    expect(await measured(meter, clock)).toMatchObject({
      windowMs: 1_000,
      board: { cpuNanoCores: 500_000_000, memoryBytes: 7_000 },
      pods: [
        {
          namespace: "shop",
          name: "web-0",
          uid: "u1",
          containers: [{ name: "main", cpuNanoCores: 20_000_000, memoryBytes: 1_234 }],
        },
      ],
    });
  });

  it("measures once for all who ask within ten seconds", async () => {
    const { clock, meter, asked } = open((elapsedMs) => ({ cpuNs: elapsedMs, memoryBytes: 1 }));
    const first = await measured(meter, clock);
    expect(await meter.measure()).toBe(first);
    expect(asked).toEqual(["main", "main"]);
    clock.advance(10_001);
    expect(await measured(meter, clock)).not.toBe(first);
  });

  it("tells the average since it was last asked, where that is not long ago", async () => {
    const { clock, meter, asked } = open((elapsedMs) => ({ cpuNs: elapsedMs * 20_000, memoryBytes: 1 }));
    await measured(meter, clock);
    clock.advance(15_000);
    expect(await meter.measure()).toMatchObject({
      windowMs: 15_000,
      pods: [{ containers: [{ cpuNanoCores: 20_000_000 }] }],
    });
    expect(asked).toHaveLength(3);
    clock.advance(40_000);
    expect(await measured(meter, clock)).toMatchObject({ windowMs: 1_000 });
  });

  it("sends counters only to those who ask for them", async () => {
    const { clock, meter } = open(() => ({ cpuNs: 1, memoryBytes: 1 }));
    await measured(meter, clock);
    expect((await meter.answer(true)).board).toHaveProperty("cpuNs");
    expect(JSON.stringify(await meter.answer(false))).not.toMatch(/cpuNs|image/);
  });

  it("counts on for a pod whose container has restarted", async () => {
    let cpuNs = 900;
    const { clock, meter, restart } = open(() => ({ cpuNs, memoryBytes: 1 }));
    expect((await measured(meter, clock)).pods).toMatchObject([{ cpuNs: 900, containers: [{ id: "main", cpuNs }] }]);
    restart();
    for (const used of [20, 50]) {
      cpuNs = used;
      clock.advance(60_000);
      const { pods } = await measured(meter, clock);
      expect(pods).toMatchObject([{ cpuNs: 900 + used, containers: [{ id: "second", cpuNs }] }]);
    }
  });

  it("leaves out a container that ended or began anew between two readings", async () => {
    const { clock, meter } = open((elapsedMs) => ({ cpuNs: 1_000_000 - elapsedMs, memoryBytes: 1 }));
    expect((await measured(meter, clock)).pods).toEqual([]);
    const gone = open((elapsedMs) => (elapsedMs === 0 ? { cpuNs: 0, memoryBytes: 1 } : undefined));
    expect((await measured(gone.meter, gone.clock)).pods).toEqual([]);
  });
});
