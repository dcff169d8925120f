import { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { recordCurrentFormat } from "./contract/format.ts";
import { steps } from "./steps.ts";

/** Brings a data directory to today's format. The record is written last, so an interrupted migration begins again. */
export async function migrateDisk(dataDir: string): Promise<void> {
  const directory = new FleetDirectory(dataDir);
  const before = await directory.readFormat();
  for (const step of steps) if (step.format > before.format && "migrateDisk" in step) await step.migrateDisk(dataDir);
  await directory.writeFormat(recordCurrentFormat(before));
}
