/** Measures a board from the kernel's files, without waking disks. */
import { readlink, stat, statfs } from "node:fs/promises";
import { join } from "node:path";
import type { BoardGauge, BoardReading } from "#agent/telemetry/ports.ts";
import { mainLink } from "../network/default-link.ts";
import { isInstalled, runCommand } from "../run-command.ts";
import { boardUsage } from "./board-meter.ts";
import { diskOfLink, emmcLifeUsedPercent, smartCommand, smartLifeUsedPercent } from "./disk-life.ts";
import { listKernelDirectory, readKernelFile } from "./kernel-text.ts";
import { readTemperature, readVoltageAlarm, throttledPath } from "./sensors.ts";

/** The length of a clock tick in `/proc`: `USER_HZ` is 100 on every Linux. */
const msPerTick = 10;

const minuteMs = 60_000;
const dayMs = 86_400_000;

export interface HardwareGauge extends BoardGauge {
  /** Reads only the voltage driver's alarm, which is cheap. Undefined without that driver. */
  readVoltageAlarm(): Promise<boolean | undefined>;
}

/** Creates the gauge. Disk figures are for the file system of `dataDir`. `root` is `/` except in tests. */
export function boardGauge(dataDir: string, root = "/"): HardwareGauge {
  const read = (path: string) => readKernelFile(join(root, path));
  const files = {
    text: async (path: string) => read(path),
    names: async (path: string) => listKernelDirectory(join(root, path)),
  };
  const lifeUsedPercent = backgroundGauge(dayMs, () => readDiskWearPercent(dataDir, root));
  const firmwareFlags = backgroundGauge(minuteMs, async () =>
    isInstalled("vcgencmd") ? runCommand(["vcgencmd", "get_throttled"]).catch(() => undefined) : undefined,
  );
  return {
    readVoltageAlarm: () => readVoltageAlarm(files),
    async read() {
      const storage = await statfs(dataDir);
      const diskLifeUsedPercent = lifeUsedPercent();
      const temperatureCelsius = await readTemperature(files);
      const alarm = await readVoltageAlarm(files);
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
        // With the voltage driver, uses `vcgencmd`, because reading the sysfs file makes the kernel log a stack trace.
        ...parseFirmwareFlags(alarm === undefined ? read(throttledPath) : firmwareFlags()),
        ...(alarm !== undefined && { underVoltage: alarm }),
        link: { receivedBytes: counter("rx_bytes"), sentBytes: counter("tx_bytes") },
      };
    },
  };
}

/**
 * Returns a getter for a value that is costly to read. The read runs in the background, because some disks take
 * minutes, so the first calls return undefined.
 */
function backgroundGauge<Value>(everyMs: number, read: () => Promise<Value | undefined>): () => Value | undefined {
  let value: Value | undefined;
  let isDueAtMs = 0;
  return () => {
    if (performance.now() >= isDueAtMs) {
      isDueAtMs = performance.now() + everyMs;
      read().then(
        (latest) => {
          value = latest;
        },
        () => {},
      );
    }
    return value;
  };
}

async function readDiskWearPercent(dataDir: string, root: string): Promise<number | undefined> {
  const { dev } = await stat(dataDir, { bigint: true });
  // Split the device number into major and minor; see makedev(3).
  const major = (dev >> 8n) & 0xfffn;
  const minor = (dev & 0xffn) | ((dev >> 12n) & 0xfff00n);
  const disk = diskOfLink(await readlink(join(root, `sys/dev/block/${major}:${minor}`)));
  if (disk === undefined) return undefined;
  if (disk.startsWith("mmcblk"))
    return emmcLifeUsedPercent(readKernelFile(join(root, `sys/block/${disk}/device/life_time`)));
  return /^(nvme|sd)/.test(disk) ? smartLifeUsedPercent(await runCommand(smartCommand(disk))) : undefined;
}

/** Parses CPU times from `/proc/stat`: user (with guests), nice, system, idle, iowait, irq, softirq, steal. */
function processorTimes(stat: string): BoardReading["cpu"] {
  const ticks = (/^cpu +(.*)$/m.exec(stat)?.[1] ?? "").split(" ").slice(0, 8).map(Number);
  const total = ticks.reduce((sum, each) => sum + each, 0);
  const [, , , idle = 0, waiting = 0] = ticks;
  return { busyMs: (total - idle - waiting) * msPerTick, totalMs: total * msPerTick };
}

/** Parses the throttling bits. 0: under-voltage now; 1: frequency capped; 2: throttled; 3: soft temperature limit. */
function parseFirmwareFlags(text = ""): Pick<BoardReading, "underVoltage" | "throttled"> {
  const digits = /^(?:throttled=)?(?:0x)?([0-9a-f]+)\s*$/i.exec(text)?.[1];
  if (digits === undefined) return {};
  const bits = Number.parseInt(digits, 16);
  return { underVoltage: (bits & 0b1) !== 0, throttled: (bits & 0b1110) !== 0 };
}
