/** Starts the board's work on upgrades and reboots once it has keys, as any board in a trial has, or an order. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { BoardPartContext, RunningPart } from "../../../daemon/board/board-part.ts";
import { keptKeysFile } from "../../../platform/host/fleet-directory.ts";

const orderKinds = ["Upgrade", "ReleaseTrust", "Reboot"];

export function startUpgrade(context: BoardPartContext): RunningPart {
  const hasKeys = existsSync(join(context.board.directory.path, keptKeysFile));
  let work: Promise<RunningPart> | undefined;
  context.desired.slice.follow(({ objects }) => {
    if (work !== undefined || !(hasKeys || objects.some(({ kind }) => orderKinds.includes(kind)))) return;
    work = import("./upgrade-work.ts").then(({ startUpgradeWork }) => startUpgradeWork(context));
    work.catch(context.onError);
  });
  return { stop: async () => (await work)?.stop() };
}
