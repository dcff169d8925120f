/** Reads a disk's wear as a percentage of its expected life. Worn disks may report more than 100. */
import { z } from "zod";
import { jsonAs } from "#lib/parse-json.ts";

/** Parses eMMC 5.0 wear: `0x01 0x03` gives the tenths used by the two cell types; 0x0b means over 100%. */
export function emmcLifeUsedPercent(lifeTime: string): number | undefined {
  const tenths = (lifeTime.match(/0x[0-9a-f]+/gi) ?? []).map((hex) => Number.parseInt(hex, 16));
  const most = Math.max(0, ...tenths);
  return most === 0 ? undefined : most * 10;
}

/** Builds a smartctl command that does not wake a sleeping disk, and prints nothing if smartctl is missing. */
export function smartCommand(device: string): readonly [string, ...string[]] {
  const read = `smartctl --json --nocheck=standby --attributes "/dev/$1" 2>/dev/null || true`;
  return ["sh", "-c", read, "smartctl", device];
}

const smartSchema = z.object({
  endurance_used: z.object({ current_percent: z.number() }).optional(),
  nvme_smart_health_information_log: z.object({ percentage_used: z.number() }).optional(),
});

/** Parses the wear of an NVMe or SATA disk from the output of `smartCommand`. */
export function smartLifeUsedPercent(output: string): number | undefined {
  const smart = jsonAs(smartSchema, output);
  return smart?.endurance_used?.current_percent ?? smart?.nvme_smart_health_information_log?.percentage_used;
}

/** Extracts the disk's name from a `/sys/dev/block` symlink target, such as `../../devices/…/block/sda/sda2`. */
export function diskOfLink(link: string): string | undefined {
  return /\/block\/([^/]+)/.exec(link)?.[1];
}
