import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import type { Pod } from "#api/kinds/pod.ts";
import { partContext } from "#test/support/lib/part-context.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { startWrites } from "./writes.ts";

const containerId = "c0".repeat(32);
const pod = {
  metadata: { namespace: "shop", name: "db" },
  status: { containerStatuses: [{ containerID: `docker://${containerId}` }] },
} as Pod;

const processes = {
  init: { pid: 1, name: "systemd", parent: 0, group: "/init.scope" },
  pod: { pid: 50, name: "postgres", parent: 51, group: `/machine.slice/libpod-${containerId}.scope/container` },
  conmon: { pid: 51, name: "conmon", parent: 1, group: "/system.slice/bramble-podman.service" },
  engine: { pid: 52, name: "dockerd", parent: 1, group: "/system.slice/docker.service" },
  journal: { pid: 53, name: "systemd-journal", parent: 1, group: "/system.slice/systemd-journald.service" },
  other: { pid: 54, name: "my (cam)", parent: 1, group: "/user.slice" },
};

/** A board's /proc and /sys in a directory. Its programs cause a fifth of the disk's writes, as flushed ones do. */
async function startBoard(disk: string) {
  const root = mkdtempSync(join(tmpdir(), "bramble-writes-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const write = (path: string, text: string) => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  };
  write("proc/self/mountinfo", "25 1 179:2 / / rw - ext4 /dev/root rw\n");
  mkdirSync(join(root, "sys/dev/block"), { recursive: true });
  symlinkSync(`../../devices/block/${disk}/${disk}p2`, join(root, "sys/dev/block/179:2"));
  for (const { pid, name, parent, group } of Object.values(processes)) {
    write(`proc/${pid}/stat`, `${pid} (${name}) S ${parent}${" 0".repeat(20)}`);
    write(`proc/${pid}/cgroup`, `0::${group}\n`);
    write(`proc/${pid}/cmdline`, name === "conmon" ? `conmon\0-c\0${containerId}` : name);
  }
  const clock = new VirtualClock();
  const context = partContext(clock);
  let seconds = 0;
  let diskBytes = 0;
  const written = new Map<number, number>();
  const pass = (passedSeconds: number, bytes: number, pid: number) => {
    seconds += passedSeconds;
    diskBytes += bytes;
    written.set(pid, (written.get(pid) ?? 0) + Math.round(bytes / 5));
    write("proc/uptime", `${seconds} 0\n`);
    write(`sys/block/${disk}/stat`, ` 0 0 0 0 0 0 ${Math.round(diskBytes / 512)} 0\n`);
    write(`proc/${pid}/io`, `write_bytes: ${written.get(pid)}\n`);
    clock.advance(passedSeconds * 1_000);
  };
  pass(0, 0, 1);
  // The used space is that of /dev, which no other test changes.
  symlinkSync("/dev", join(root, "data"));
  const start = () => startWrites(context, { dataDir: "/data", pods: () => [pod], root });
  let part = start();
  onTestFinished(() => part.stop());
  await part.whenIdle();
  return {
    figure: () => part.diskWrites(),
    faults: () => context.health.rows.map(({ reason, message }) => `${reason}: ${message}`),
    async work(hours: number, gigabytesPerDay: number, writer: keyof typeof processes) {
      for (let step = 0; step < hours * 6; step += 1) {
        pass(600, (gigabytesPerDay * 1e9) / 144, processes[writer].pid);
        await part.whenIdle();
      }
      clock.advance(0);
    },
    async restart() {
      await part.stop();
      part = start();
      await part.whenIdle();
    },
    /** The kernel adds the bytes of a process that has ended to its parent. */
    end(name: keyof typeof processes) {
      const { pid, parent } = processes[name];
      rmSync(join(root, `proc/${pid}`), { recursive: true });
      write(`proc/${parent}/io`, `write_bytes: ${written.get(pid)}\n`);
    },
  };
}

it.each([
  ["pod", "pod shop/db"],
  ["conmon", "the log of pod shop/db"],
  ["engine", "the container engine"],
  ["journal", "the system's journal"],
  ["other", "the program my (cam)"],
] as const)("names the %s that writes 10 GB a day to a card", async (writer, named) => {
  const board = await startBoard("mmcblk0");
  await board.work(5, 10, writer);
  expect(board.faults()).toEqual([]);
  await board.work(1, 10, writer);
  expect(board.faults()).toEqual([
    `CardWearsFast: the card mmcblk0 gets more than 3 GB of writes a day, mostly from ${named}, and may fail within a few years`,
  ]);
});

it("keeps figure and fault over a restart and the writer's end, and clears the fault two hours after the writes", async () => {
  const board = await startBoard("mmcblk0");
  await board.work(7, 10, "other");
  const faults = board.faults();
  await board.restart();
  expect(board.figure()).toEqual({ disk: "mmcblk0", bytesPerDay: expect.closeTo(1e10, -5), measuredSeconds: 25_200 });
  board.end("other");
  await board.work(1, 0, "pod");
  expect(board.faults()).toEqual([expect.stringContaining("my (cam)")]);
  expect(board.faults()).toEqual(faults);
  await board.work(1, 0, "pod");
  expect(board.faults()).toEqual([]);
});

it("shows the writes to an SSD, and raises no problem", async () => {
  const board = await startBoard("nvme0n1");
  expect(board.figure()).toBeUndefined();
  await board.work(7, 50, "pod");
  expect(board.figure()).toMatchObject({ disk: "nvme0n1", bytesPerDay: expect.closeTo(5e10, -5) });
  expect(board.faults()).toEqual([]);
});
