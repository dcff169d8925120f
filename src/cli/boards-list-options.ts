/** Registers `bramble boards list`. */

import type { Command } from "commander";
import type { BoardMark } from "#protocol/telemetry/board-list.ts";
import { addBoardChoiceOptions } from "./board-choice.ts";
import type { BoardsListFlags } from "./boards-list-command.ts";
import type { CliActions, CliContext } from "./cli-actions.ts";
import { listOutputOption, selectorOption, sessionOpener } from "./objects/object-options.ts";
import { addConnectionOptions } from "./shared-options.ts";

const markHelp: Readonly<Record<BoardMark, string>> = {
  behind: "only boards that should run a newer version",
  pinned: "only boards that are pinned to a version",
  offline: "only boards that are offline",
  hot: "only boards that are too hot",
  full: "only boards whose disk is nearly full",
  troubled: "only boards that are not ready, or have a fault or a failing application",
};

export function addBoardsListCommand(boards: Command, actions: CliActions, io: CliContext): void {
  const list = boards.command("list").description("show the boards with their versions, temperature and disk");
  addBoardChoiceOptions(addConnectionOptions(list)).addOption(listOutputOption("versions")).addOption(selectorOption());
  for (const [mark, help] of Object.entries(markHelp)) list.option(`--${mark}`, help);
  list
    .option("--search <words>", "only boards with these words in their name, site, labels or versions")
    .action(async (flags: BoardsListFlags) => {
      const { showBoards } = await import("./boards-list-command.ts");
      await showBoards(await sessionOpener(actions, io)(flags), flags);
    });
}
