import { expect, it } from "vitest";
import { makeVolume } from "#test/support/client/objects.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { VolumeGauge } from "./volume-gauge.ts";

it("counts a volume's files only when its disk has changed enough, and seldom if that takes long", async () => {
  const clock = new VirtualClock();
  const disk = { usedBytes: 0, counts: 0 };
  const gauge = new VolumeGauge({
    clock,
    volumesDirectory: "/var/lib/bramble/volumes",
    volumes: () => [makeVolume("data")],
    diskSpace: async () => ({ sizeBytes: 2 ** 33, freeBytes: 2 ** 33 - disk.usedBytes }),
    async directoryUse() {
      disk.counts += 1;
      clock.advance(500);
      return { bytes: disk.usedBytes, inodes: 1 };
    },
  });
  const after = async (seconds: number, mebibytes: number) => {
    clock.advance(seconds * 1000);
    disk.usedBytes = mebibytes * 2 ** 20;
    return [((await gauge.readUsage())[0]?.usedBytes ?? 0) / 2 ** 20, disk.counts];
  };
  expect(await after(0, 1)).toEqual([1, 1]);
  expect(await after(9_000, 1)).toEqual([1, 1]);
  expect(await after(30, 2)).toEqual([2, 2]);
  expect(await after(60, 10)).toEqual([2, 2]);
  expect(await after(30, 100)).toEqual([100, 3]);
  expect(await after(30, 900)).toEqual([100, 3]);
  expect(await after(30, 900)).toEqual([900, 4]);
});
