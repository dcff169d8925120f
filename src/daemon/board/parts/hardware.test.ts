import { writeFileSync } from "node:fs";
import { mkdir, mkdtemp, rm, statfs } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { partContext } from "#test/support/lib/part-context.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { startHardware } from "./hardware.ts";

vi.mock("node:fs/promises", { spy: true });

it("reports a dip of the voltage that the kernel shows for only two seconds, and measures no more often during an alarm", async () => {
  const root = await mkdtemp(join(tmpdir(), "bramble-hardware-"));
  onTestFinished(() => rm(root, { recursive: true }));
  const sensor = join(root, "sys/class/hwmon/hwmon1");
  await mkdir(sensor, { recursive: true });
  writeFileSync(join(sensor, "name"), "rpi_volt\n");
  const clock = new VirtualClock();
  const context = partContext(clock);
  const part = startHardware({ ...context, board: { directory: new FleetDirectory(root) } }, root);
  onTestFinished(() => part.stop());
  const reasonsAfter = async (seconds: number, alarm: string) => {
    writeFileSync(join(sensor, "in0_lcrit_alarm"), alarm);
    for (let step = 0; step < seconds * 10; step += 1) {
      await part.whenIdle();
      clock.advance(100);
    }
    return context.health.rows.map(({ reason }) => reason);
  };
  expect(await reasonsAfter(3, "0\n")).not.toContain("UnderVoltage");
  await reasonsAfter(2, "1\n");
  expect(await reasonsAfter(120, "0\n")).toContain("UnderVoltage");
  expect(await reasonsAfter(600, "0\n")).not.toContain("UnderVoltage");
  vi.mocked(statfs).mockClear();
  expect(await reasonsAfter(10, "1\n")).toContain("UnderVoltage");
  expect(vi.mocked(statfs).mock.calls.length).toBeLessThanOrEqual(2);
});
