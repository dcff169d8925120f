/** The boards that have their turn to restart. Pure. */
import type { Reboot } from "./reboot.ts";
import type { Upgrade } from "./upgrade.ts";

export function listRebootingBoards(reboots: readonly Reboot[]): string[] {
  const boards = reboots.flatMap(({ status }) => status.boards ?? []);
  return boards.filter(({ state }) => state === "Rebooting").map(({ name }) => name);
}

export function listUpgradingBoards(upgrades: readonly Upgrade[]): string[] {
  const boards = upgrades.flatMap(({ status }) => status.boards ?? []);
  return boards.filter(({ state, step }) => state === "Switching" || step === "stage").map(({ name }) => name);
}
