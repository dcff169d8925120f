/** The options with which `bramble logs` and `bramble compose logs` choose boards and lines. */
import type { Command } from "commander";
import { ApiClient } from "#client/api-client.ts";
import { addBoardChoiceOptions, type BoardChoice, chooseBoards, hasBoardChoice } from "../board-choice.ts";
import type { LogsFlags } from "./logs-command.ts";
import type { ObjectSession } from "./object-session.ts";

export function addLogFilterOptions(command: Command): Command {
  return addBoardChoiceOptions(command).option("--search <text>", "show only lines with this text, in any case");
}

/** `--all-boards` includes those that join later, and needs no right to list boards. Throws `UsageError`. */
export async function findLogBoards(session: ObjectSession, choice: BoardChoice): Promise<Pick<LogsFlags, "onBoards">> {
  if (!hasBoardChoice(choice)) return {};
  if (choice.allBoards) return { onBoards: () => true };
  const names = new Set((await chooseBoards(new ApiClient(session.api), choice)).map(({ name }) => name));
  return { onBoards: (board) => names.has(board) };
}
