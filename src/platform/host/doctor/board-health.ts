/** Reads the board's sensors, clocks and names for the doctor. */
import type { ClockFacts, PowerFacts, SystemFacts } from "#doctor/facts.ts";
import { imageLimitsPath } from "#doctor/image-limits.ts";
import type { HostRoot } from "#doctor/ports.ts";
import { readTemperature, readVoltageAlarm, throttledPath } from "../measurements/sensors.ts";
import { hasBatteryClock, timesyncPath } from "./clock-keeper.ts";
import type { Process } from "./processes.ts";

const bytesPerKibibyte = 1024;
/** Searches the kernel log for under-voltage, because the driver clears the firmware's flag within two seconds. */
const voltageLog = ["journalctl", "--dmesg", "--boot", "--quiet", "--lines=1", "--grep=Undervoltage detected"] as const;
const timeDaemons: Readonly<Record<string, string>> = {
  // The kernel truncates process names to 15 characters.
  "systemd-timesyn": "systemd-timesyncd",
  chronyd: "chronyd",
  ntpd: "ntpd",
  openntpd: "openntpd",
  ptp4l: "ptp4l",
};

export async function readSystemFacts(root: HostRoot): Promise<SystemFacts> {
  const model = ((await root.text("/proc/device-tree/model")) ?? "").replaceAll("\0", "").trim();
  const pages = /^KernelPageSize: +(\d+) kB$/m.exec((await root.text("/proc/self/smaps")) ?? "")?.[1];
  const memory = /^MemTotal: +(\d+) kB$/m.exec((await root.text("/proc/meminfo")) ?? "")?.[1];
  const entropy = await root.text("/proc/sys/kernel/random/entropy_avail");
  const randomDevice = ((await root.text("/sys/class/misc/hw_random/rng_current")) ?? "none").trim();
  return {
    model: model === "" ? undefined : model,
    kernelRelease: ((await root.text("/proc/sys/kernel/osrelease")) ?? "").trim(),
    pageBytes: pages === undefined ? undefined : Number(pages) * bytesPerKibibyte,
    memoryBytes: memory === undefined ? undefined : Number(memory) * bytesPerKibibyte,
    hostName: ((await root.text("/proc/sys/kernel/hostname")) ?? "").trim(),
    machineId: ((await root.text("/etc/machine-id")) ?? "").trim(),
    hasSystemd: await root.exists("/run/systemd/system"),
    entropyBits: entropy === undefined ? undefined : Number(entropy),
    hasRandomDevice: randomDevice !== "none" && randomDevice !== "",
    imageLimits: (await root.text(imageLimitsPath))?.match(/\S+/g) ?? [],
  };
}

export async function readClockFacts(
  root: HostRoot,
  processes: readonly Process[],
  times: Pick<ClockFacts, "nowMs" | "floorMs">,
): Promise<ClockFacts> {
  const daemon = processes.map(({ program }) => timeDaemons[program]).find((name) => name !== undefined);
  return {
    ...times,
    hasRealTimeClock: await hasBatteryClock(root),
    timeDaemon: daemon,
    isSynchronized: daemon === "systemd-timesyncd" ? await root.exists(timesyncPath) : undefined,
  };
}

export async function readPowerFacts(root: HostRoot): Promise<PowerFacts> {
  const isUnderVoltage = await readVoltageAlarm(root);
  return {
    throttled: await readThrottled(root, isUnderVoltage !== undefined),
    isUnderVoltage,
    wasUnderVoltage: (await root.run([...voltageLog]).catch(() => "")).includes("Undervoltage"),
    temperatureC: await readTemperature(root),
  };
}

/** Reads the throttling flags with `vcgencmd`, or else from sysfs, unless the voltage driver would then log a warning. */
async function readThrottled(root: HostRoot, hasDriver: boolean): Promise<number | undefined> {
  const said = await root.run(["vcgencmd", "get_throttled"]).catch(() => undefined);
  const text = said ?? (hasDriver ? undefined : await root.text(throttledPath));
  const flags = /(?:throttled=0x|^)([0-9a-f]+)/i.exec(text?.trim() ?? "")?.[1];
  return flags === undefined ? undefined : Number.parseInt(flags, 16);
}
