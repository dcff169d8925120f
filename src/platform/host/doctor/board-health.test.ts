import { afterEach, describe, expect, it } from "vitest";
import { type FakeRoot, fakeRoot } from "#test/support/platform/host/fake-root.ts";
import { readPowerFacts } from "./board-health.ts";

const throttled = { "/sys/devices/platform/soc/soc:firmware/get_throttled": "50005\n" };
const driver = { "/sys/class/hwmon/hwmon1/name": "rpi_volt\n", "/sys/class/hwmon/hwmon1/in0_lcrit_alarm": "0\n" };
const log = "journalctl --dmesg --boot --quiet --lines=1 --grep=Undervoltage detected";
let board: FakeRoot;
afterEach(() => board.end());

describe("a board's voltage, without the firmware's command", () => {
  it("is what the kernel's driver says, and the file at which that kernel complains is not read", async () => {
    board = await fakeRoot({ ...throttled, ...driver });
    expect(await readPowerFacts(board.root)).toMatchObject({ throttled: undefined, isUnderVoltage: false });
  });

  it("is in the firmware's file where there is no driver", async () => {
    board = await fakeRoot(throttled);
    expect(await readPowerFacts(board.root)).toMatchObject({ throttled: 0x50005, isUnderVoltage: undefined });
  });

  it("was too low at some time where the kernel's log says so, which the driver forgets", async () => {
    board = await fakeRoot(driver, {
      answers: { [log]: "Dec 01 10:00:00 kitchen-1 kernel: hwmon: Undervoltage detected!\n" },
    });
    expect(await readPowerFacts(board.root)).toMatchObject({ isUnderVoltage: false, wasUnderVoltage: true });
  });
});
