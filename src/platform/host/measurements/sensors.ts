/** Reads a board's temperature and supply voltage, for its health table, its measurements and the doctor. */
import type { HostRoot } from "#doctor/ports.ts";

type KernelFiles = Pick<HostRoot, "text" | "names">;

export const throttledPath = "/sys/devices/platform/soc/soc:firmware/get_throttled";

/** The temperature of the hottest sensor; undefined on a board without sensors. */
export async function readTemperature(root: KernelFiles): Promise<number | undefined> {
  const zones = (await root.names("/sys/class/thermal")).filter((name) => name.startsWith("thermal_zone"));
  const texts = await Promise.all(zones.map((zone) => root.text(`/sys/class/thermal/${zone}/temp`)));
  // Thousandths of a degree. Drivers show absolute zero, or less, for a sensor that is not connected.
  const degrees = texts.map((text) => Number.parseInt(text ?? "", 10) / 1_000).filter((degree) => degree > -100);
  return degrees.length === 0 ? undefined : Math.max(...degrees);
}

/** Reads the under-voltage alarm of a Raspberry Pi's `rpi_volt` driver; undefined without that driver. */
export async function readVoltageAlarm(root: KernelFiles): Promise<boolean | undefined> {
  for (const sensor of await root.names("/sys/class/hwmon")) {
    const place = `/sys/class/hwmon/${sensor}`;
    if ((await root.text(`${place}/name`))?.trim() !== "rpi_volt") continue;
    return (await root.text(`${place}/in0_lcrit_alarm`))?.trim() === "1";
  }
  return undefined;
}
