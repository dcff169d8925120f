/** On macOS and Windows, bramble is only a client of a fleet: what needs a board is refused before any of it is loaded. */
import type { CliActions } from "../cli/cli-actions.ts";
import { UsageError } from "../lib/errors.ts";

const needBoard = [
  "init",
  "join",
  "firstBoot",
  "settingsFacts",
  "run",
  "endPods",
  "examine",
  "reset",
  "leave",
  "uninstall",
  "chosenEngine",
  "chooseEngine",
  "ownNode",
  "ownHealth",
  "staticPodProblems",
  "hardware",
  "journal",
  "meshPeers",
  "localPods",
  "restoreSnapshot",
  "keepKeys",
] as const satisfies readonly (keyof CliActions)[];

const systems: Partial<Record<NodeJS.Platform, string>> = { darwin: "macOS", win32: "Windows" };

export function clientActions(actions: CliActions, platform: NodeJS.Platform): CliActions {
  const refuse = async (): Promise<never> => {
    throw new UsageError(
      `this needs a board with Linux, and on ${systems[platform] ?? platform} bramble is only a client: run it on the board, for example through ssh`,
    );
  };
  return {
    ...actions,
    ...Object.fromEntries(needBoard.map((name) => [name, refuse])),
    boardOfFleet: async () => undefined,
  };
}
