import type { HostRoot } from "#doctor/ports.ts";
import { clockFloorMs } from "#lib/fleet-clock.ts";

/** systemd-timesyncd creates this file when it first reaches a time server after boot. */
export const timesyncPath = "/run/systemd/timesync/synchronized";
const chronyPath = "/run/chrony";

/** Whether a real-time clock has a plausible time. Without a battery, as on a new Raspberry Pi 5, it starts in 1970. */
export async function hasBatteryClock(root: HostRoot): Promise<boolean> {
  const clocks = await root.names("/sys/class/rtc");
  const seconds = await Promise.all(clocks.map((clock) => root.text(`/sys/class/rtc/${clock}/since_epoch`)));
  return seconds.some((text) => Number(text ?? 0) * 1_000 >= clockFloorMs);
}

/** Starts a process if the board has chrony. */
export async function isChronySynchronized(root: HostRoot): Promise<boolean> {
  if (!(await root.exists(chronyPath))) return false;
  // The output is comma-separated. The last field is the synchronization status.
  const text = await root.run(["chronyc", "-c", "tracking"]).catch(() => "");
  return text.trim().split(",").at(-1) === "Normal";
}
