/** Measures a board from the kernel's files, without waking disks. */
import { readlink, stat, statfs } from "node:fs/promises";
import { join } from "node:path";
import type { BoardGauge, BoardReading } from "../../../agent/telemetry/ports.ts";
import { defaultLink } from "../network/default-link.ts";
import { runCommand } from "../run-command.ts";
import { boardUsage } from "./board-meter.ts";
import { diskOfLink, emmcLifeUsedPercent, smartCommand, smartLifeUsedPercent } from "./disk-life.ts";
import { kernelNames, kernelText } from "./kernel-text.ts";
import { readTemperature, readVoltageAlarm, throttledPath } from "./sensors.ts";

/** `USER_HZ`, which is 100 on every Linux that programs see. */
const msPerTick = 10;

const dayMs = 86_400_000;

/** `dataDir` names the file system that is watched. `root` is another than the board's own in tests. */
export function boardGauge(dataDir: string, root = "/"): BoardGauge {
  const read = (path: string) => kernelText(join(root, path));
  const files = {
    text: async (path: string) => read(path),
    names: async (path: string) => kernelNames(join(root, path)),
  };
  const lifeUsedPercent = lifeGauge(dataDir, root);
  return {
    async read() {
      const storage = await statfs(dataDir);
      const diskLifeUsedPercent = lifeUsedPercent();
      const temperatureCelsius = await readTemperature(files);
      const stat = read("proc/stat");
      const meminfo = read("proc/meminfo");
      const link = mainLink(read("proc/net/route"));
      const counter = (name: string) =>
        link === undefined ? 0 : Number(read(`sys/class/net/${link}/statistics/${name}`) || 0);
      const totalBytes = Number(/^MemTotal: +(\d+) kB$/m.exec(meminfo)?.[1] ?? 0) * 1024;
      return {
        cpu: processorTimes(stat),
        uptimeSeconds: Number(read("proc/uptime").split(" ")[0] ?? 0),
        load1: Number(read("proc/loadavg").split(" ")[0] ?? 0),
        memory: { usedBytes: Math.max(0, boardUsage(stat, meminfo).memoryBytes), totalBytes },
        disk: {
          usedBytes: (storage.blocks - storage.bfree) * storage.bsize,
          totalBytes: storage.blocks * storage.bsize,
        },
        ...(diskLifeUsedPercent !== undefined && { diskLifeUsedPercent }),
        ...(temperatureCelsius !== undefined && { temperatureCelsius }),
        ...readPower(await readVoltageAlarm(files), read),
        link: { receivedBytes: counter("rx_bytes"), sentBytes: counter("tx_bytes") },
      };
    },
  };
}

/**
 * The disk is asked once a day: its answer changes within months. No measurement waits for it, because some disks take
 * minutes to answer. So the first ones lack it.
 */
function lifeGauge(dataDir: string, root: string): () => number | undefined {
  let percent: number | undefined;
  let isDueAtMs = 0;
  return () => {
    if (performance.now() >= isDueAtMs) {
      isDueAtMs = performance.now() + dayMs;
      readLifeUsed(dataDir, root).then(
        (read) => {
          percent = read;
        },
        () => {},
      );
    }
    return percent;
  };
}

async function readLifeUsed(dataDir: string, root: string): Promise<number | undefined> {
  const { dev } = await stat(dataDir, { bigint: true });
  // As the kernel packs them for programs, see makedev(3).
  const major = (dev >> 8n) & 0xfffn;
  const minor = (dev & 0xffn) | ((dev >> 12n) & 0xfff00n);
  const disk = diskOfLink(await readlink(join(root, `sys/dev/block/${major}:${minor}`)));
  if (disk === undefined) return undefined;
  if (disk.startsWith("mmcblk"))
    return emmcLifeUsedPercent(kernelText(join(root, `sys/block/${disk}/device/life_time`)));
  return /^(nvme|sd)/.test(disk) ? smartLifeUsedPercent(await runCommand(smartCommand(disk))) : undefined;
}

/** From `/proc/stat`: user, nice, system, idle, iowait, irq, softirq, steal. Guests are counted in user. */
function processorTimes(stat: string): BoardReading["cpu"] {
  const ticks = (/^cpu +(.*)$/m.exec(stat)?.[1] ?? "").split(" ").slice(0, 8).map(Number);
  const total = ticks.reduce((sum, each) => sum + each, 0);
  const [, , , idle = 0, waiting = 0] = ticks;
  return { busyMs: (total - idle - waiting) * msPerTick, totalMs: total * msPerTick };
}

/** The interface whose destination and mask are 0 in `/proc/net/route`; on a site without a way out, the first of the LAN. */
function mainLink(route: string): string | undefined {
  const names = route
    .split("\n")
    .slice(1)
    .map((line) => line.split(/\s+/)[0] ?? "");
  return defaultLink(route) ?? names.find((name) => name !== "" && !/^(docker|br-|bramble)/.test(name));
}

type ReadText = (path: string) => string;

/**
 * A Raspberry Pi's kernel shows the voltage as an alarm of the driver `rpi_volt`. Only where that is missing are the
 * firmware's own bits read, for other kernels print a warning with a stack trace at that: 0 under-voltage now, 1 and 3 a
 * frequency that is capped or at its soft limit for heat, 2 throttled.
 */
function readPower(alarm: boolean | undefined, read: ReadText): Pick<BoardReading, "underVoltage" | "throttled"> {
  if (alarm !== undefined) return { underVoltage: alarm };
  const throttled = read(throttledPath);
  if (!/^(0x)?[0-9a-f]+\s*$/i.test(throttled)) return {};
  const bits = Number.parseInt(throttled, 16);
  return { underVoltage: (bits & 0b1) !== 0, throttled: (bits & 0b1110) !== 0 };
}
