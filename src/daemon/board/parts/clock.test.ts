import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it, onTestFinished } from "vitest";
import { FleetClock } from "#lib/fleet-clock.ts";
import { timesyncPath } from "#platform/host/doctor/clock-keeper.ts";
import { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { createKeyAndCsr } from "#platform/pki/board-key.ts";
import { createFleetAuthority, openFleetAuthority } from "#platform/pki/fleet-authority.ts";
import { SettableClock } from "#test/support/lib/settable-clock.ts";
import { fakeRoot } from "#test/support/platform/host/fake-root.ts";
import { clockFloor, clockPart } from "./clock.ts";

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;
const today = Date.UTC(2026, 10, 30);
const scratch = await mkdtemp(join(tmpdir(), "bramble-time-"));
afterAll(() => rm(scratch, { recursive: true }));

interface Start {
  readonly files?: Readonly<Record<string, string>>;
  readonly savedMs?: number;
  /** The answer of another voter. */
  readonly toldMs?: number;
}

async function boot(shownMs: number, { files = {}, savedMs = Date.UTC(2026, 0), toldMs }: Start = {}) {
  const machine = new SettableClock(shownMs);
  const clock = new FleetClock(machine, savedMs);
  const { root, end } = await fakeRoot(files);
  onTestFinished(end);
  const seen = { written: [] as number[], questions: 0, changes: 0, processes: 0, looks: 0 };
  const timeServer = { hasTimesyncd: false, hasChrony: false };
  clock.onChange(() => {
    seen.changes += 1;
  });
  const part = clockPart({
    clock,
    root: {
      ...root,
      async exists(path) {
        seen.looks += 1;
        return path === timesyncPath ? timeServer.hasTimesyncd : root.exists(path);
      },
      async run() {
        seen.processes += 1;
        return timeServer.hasChrony ? "1,2,Normal" : "1,2,Not synchronised";
      },
    },
    directory: { readClockFloor: async () => savedMs, writeClockFloor: async (ms) => void seen.written.push(ms) },
    async ask() {
      seen.questions += 1;
      return toldMs;
    },
  });
  const check = async () => (await part.reconcile(undefined, new AbortController().signal))?.againMs ?? 0;
  let againMs = await check();
  /** Lets time pass until the check that comes at or after its end. */
  async function pass(durationMs: number): Promise<void> {
    const endMs = machine.monotonicMs() + durationMs;
    while (machine.monotonicMs() < endMs) {
      machine.time.advance(againMs);
      againMs = await check();
    }
  }
  return { machine, clock, seen, timeServer, pass };
}

describe("a board's time", () => {
  it("follows a time server within 4 s, and then costs one write a day and no look at a file", async () => {
    const { machine, clock, seen, timeServer, pass } = await boot(today - 6 * hourMs);
    expect(clock.certainMs).toBeUndefined();
    machine.set(today);
    timeServer.hasTimesyncd = true;
    await pass(4_000);
    expect(clock.trustedNowMs).toBe(today + 4_000);
    seen.looks = 0;
    await pass(dayMs + hourMs);
    expect(seen).toMatchObject({ written: [today + 4_000, today + dayMs + 4_000], looks: 0, changes: 1 });
  });

  it("follows a date that is set by hand, and replaces a floor in the future at once", async () => {
    const { machine, clock, seen, pass } = await boot(today);
    machine.set(today + 30 * dayMs);
    await pass(4_000);
    expect(clock.scheduleMs).toBe(today + 30 * dayMs + 4_000);
    machine.set(today);
    await pass(4_000);
    expect(clock.scheduleMs).toBe(today + 4_000);
    expect(seen).toMatchObject({ written: [today + 30 * dayMs + 4_000, today + 4_000], changes: 2 });
  });

  it("drops a saved floor in the future when a time server confirms the date without a step", async () => {
    const { clock, seen, timeServer, pass } = await boot(today, { savedMs: today + 790 * dayMs });
    timeServer.hasTimesyncd = true;
    await pass(4_000);
    expect([clock.scheduleMs, ...seen.written]).toEqual([today + 4_000, today + 4_000]);
  });

  it("asks chrony less and less often, and at once after a step", async () => {
    const { machine, clock, seen, timeServer, pass } = await boot(today, { files: { "/run/chrony/pid": "1" } });
    await pass(hourMs);
    expect(seen.processes).toBe(18);
    machine.set(today + dayMs);
    timeServer.hasChrony = true;
    await pass(4_000);
    expect(clock.isSynchronized).toBe(true);
  });

  it.each([
    ["with a battery", today / 1_000, today],
    ["without one, as a Raspberry Pi 5 is sold", 37, undefined],
  ])("is kept by a clock of its own only %s", async (_, seconds, expectedMs) => {
    const { clock } = await boot(today, { files: { "/sys/class/rtc/rtc0/since_epoch": `${seconds}\n` } });
    expect(clock.certainMs).toBe(expectedMs);
  });

  it("comes from another voter where nobody keeps it, and is asked for again while none knows it", async () => {
    const told = await boot(40_000, { toldMs: today });
    await told.pass(hourMs);
    expect([told.clock.certainMs, told.seen.questions]).toEqual([today + hourMs, 1]);

    const alone = await boot(40_000);
    await alone.pass(hourMs);
    expect(alone.seen).toMatchObject({ questions: 2, written: [] });
  });

  it("is at least that of its certificate, and of what it has written", async () => {
    const directory = new FleetDirectory(await mkdtemp(join(scratch, "board-")));
    const authority = openFleetAuthority(await createFleetAuthority("home"), () => today);
    const { csrPem } = await createKeyAndCsr("b1");
    const pem = await authority.signBoard({ csrPem, fleet: "home", node: "b1", address: "127.0.0.1" });
    expect(await clockFloor(pem, directory)).toBe(today);
    await directory.writeClockFloor(today + dayMs);
    expect(await clockFloor(pem, directory)).toBe(today + dayMs);
  });
});
