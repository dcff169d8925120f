/** Migrates this machine's data directory once its program is confirmed. A machine in today's format loads no step. */
import type { Part } from "#lib/parts/part-loop.ts";
import { definePart, startLoop } from "#platform/board/board-part.ts";
import type { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { currentFormat } from "./contract/format.ts";

const recheckMs = 5_000;

export const migrationPart = definePart({
  name: "migration",
  start: (context) => startLoop(diskMigration(context.board.directory), context),
});

/** Whether this machine may still go back to the program or system from before its upgrade by itself. */
export async function isOnTrial(): Promise<boolean> {
  return (await import("#capabilities/upgrades/linux/has-trial.ts")).hasTrial();
}

export function diskMigration(directory: FleetDirectory, isUnconfirmed = isOnTrial): Part {
  return {
    name: "migration",
    failure: {
      reason: "DataNotMigrated",
      message: "the data directory cannot be brought to this release's format",
      remedy: "see bramble doctor on the board, and check its disk",
      condition: "Degraded",
    },
    async reconcile() {
      if ((await directory.readFormat()).format === currentFormat) return {};
      if (await isUnconfirmed()) return { againMs: recheckMs };
      await (await import("./migrate-disk.ts")).migrateDisk(directory.path);
      return {};
    },
  };
}
