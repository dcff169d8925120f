/** The power fails during upgrades, on a disk that loses what was not flushed. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { programText, StartedBoard } from "#test/support/capabilities/upgrades/linux/started-board.ts";
import { PowerCutDisk } from "#test/support/power-cut-disk.ts";
import { repetitions } from "#test/support/repetitions.ts";
import { testRandom } from "#test/support/test-random.ts";

const random = testRandom("power cuts");
const cuts = repetitions({ usual: 6, long: 100, variable: "BRAMBLE_UPGRADE_POWER_CUTS" });
const scratch = mkdtempSync(join(tmpdir(), "bramble-power-cuts-"));
const programs = join(scratch, "disk");
const board = new StartedBoard(scratch, programs);
let disk: PowerCutDisk;
beforeAll(async () => {
  disk = await PowerCutDisk.make(programs, "32M");
});
afterAll(async () => {
  await disk[Symbol.asyncDispose]();
  rmSync(scratch, { recursive: true });
});

/** The service's first start after a boot: there is another process 1, and nothing outlives it. */
const boot = () => board.run("unshare", "--pid", "--fork", "--mount-proc");
/** Two starts in one boot: to the starter, the program has crashed. */
const crash = () =>
  board.run("unshare", "--pid", "--fork", "--mount-proc", "sh", "-c", '"$@" >/dev/null; "$@"; exit', "sh");

/** The steps of an upgrade, each with what may run if the power fails during it. */
function stepsTo(next: string, isBroken: boolean) {
  const old = board.running;
  const first = [
    { name: "stage", may: [old], act: () => board.stage(next, programText(next, ":", 1_000_000)) },
    { name: "start", may: [old, next], act: () => board.slots.start(next, "") },
  ];
  if (isBroken) return [...first, { name: "return", may: [old, next], act: crash }];
  return [
    ...first,
    { name: "first start", may: [next], act: boot },
    { name: "confirm", may: [next], act: () => board.slots.confirmTrial() },
    { name: "afterwards", may: [next], act: async () => {} },
  ];
}

it("the old or the new program starts every time, and the next upgrade works", {
  timeout: 120_000 + cuts * 10_000,
}, async () => {
  board.installPackage("1.0.0");
  await boot();
  const tookMs = new Map<string, number>();
  const timed = async ({ name, act }: ReturnType<typeof stepsTo>[number]) => {
    const startMs = performance.now();
    await act();
    tookMs.set(name, performance.now() - startMs);
  };
  for (const isBroken of [true, false]) for (const step of stepsTo("1.0.1", isBroken)) await timed(step);

  const struck = ["stage", "start", "first start", "confirm", "return", "afterwards"];
  const outcomes: Record<string, number> = {};
  for (let cut = 0; cut < cuts; cut += 1) {
    const name = struck[cut % struck.length] ?? "";
    const next = `1.1.${cut}`;
    const steps = stepsTo(next, name === "return");
    const at = steps.findIndex((step) => step.name === name);
    for (const step of steps.slice(0, at)) await timed(step);
    const delayMs = random.next() * (tookMs.get(name) ?? 0);
    await Promise.all([disk.cutPower(delayMs), steps[at]?.act().catch(() => {})]);
    await disk.restart();

    const started = await boot();
    expect(steps[at]?.may, `cut ${cut}, ${delayMs.toFixed(1)} ms into ${name}`).toContain(started);
    const { trial } = await board.slots.read();
    if (name === "afterwards") expect(trial).toBeUndefined();
    // Half of the trials that go on fail: the old program must have survived, too.
    const fails = trial !== undefined && random.next() < 0.5;
    await (fails ? board.slots.abortTrial("a fault") : board.slots.confirmTrial());
    expect(await boot()).toBe(fails ? steps[0]?.may[0] : started);
    const outcome = `${name}: ${started === next ? "new" : "old"}${trial === undefined ? "" : ", on trial"}`;
    outcomes[outcome] = (outcomes[outcome] ?? 0) + 1;
  }
  console.log(`${cuts} power cuts:`, outcomes);
});

it("a full disk refuses the new program, and still lets a failed trial end", async () => {
  const old = board.running;
  await board.stage("2.0.0");
  await board.slots.start("2.0.0", "");
  expect(await boot()).toBe("2.0.0");
  expect(() => writeFileSync(join(programs, "filler"), Buffer.alloc(32 * 2 ** 20))).toThrow("ENOSPC");
  await board.slots.abortTrial("a fault");
  expect(await crash()).toBe(old);
  expect((await board.slots.read()).returned?.from).toBe("2.0.0");
  await expect(board.stage("2.0.1", programText("2.0.1", ":", 4_000_000))).rejects.toThrow("ENOSPC");
  expect(await boot()).toBe(old);
});
