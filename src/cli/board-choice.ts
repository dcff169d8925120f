/** The one way in which commands choose boards: `--board NAME`, `--boards SELECTOR` and `--all-boards`. */
import { type Command, Option } from "commander";
import { type Node, nodeResource } from "#api/kinds/node.ts";
import { type LabelRequirement, matchesRequirements } from "#api/selectors/label-selector.ts";
import { parseLabelSelector } from "#api/selectors/parse-label-selector.ts";
import type { ApiClient } from "#client/api-client.ts";
import { isForbidden } from "#client/refusal.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { UsageError } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { nameParser } from "./option-values.ts";

/** The options as commander has read them. Names and a selector add up. */
export interface BoardChoice {
  readonly board?: readonly string[] | undefined;
  readonly boards?: readonly LabelRequirement[] | undefined;
  readonly allBoards?: boolean | undefined;
}

export interface ChosenBoard {
  readonly name: string;
  /** Absent if the user may not list Nodes. The name has then not been checked. */
  readonly node?: Node;
}

export function addBoardChoiceOptions(command: Command): Command {
  const parseName = nameParser("--board");
  return command
    .option("--board <name>", "this board; may be repeated", (text, given: readonly string[] = []) => [
      ...given,
      ...text.split(",").map((name) => parseName(name.trim())),
    ])
    .option(
      "--boards <selector>",
      "the boards with these labels, as in site=barn",
      (text, given: readonly LabelRequirement[] = []) => [...given, ...parseBoardSelector("--boards", text)],
    )
    .addOption(new Option("--all-boards", "all boards").conflicts(["board", "boards"]));
}

/** The option with which an update, a reboot or an upgrade goes past a container's "not now". */
export function evenIfBusyOption(what: "update" | "reboot" | "upgrade"): Option {
  return new Option("--even-if-busy", `in this ${what}, do not wait for containers that say "not now"`);
}

export interface OverrideFlags extends BoardChoice {
  readonly evenIfBusy?: boolean | undefined;
}

/** For a command whose boards are only those of `--even-if-busy`. Throws `UsageError` for boards without that option. */
export function requireOverrideForBoards(flags: OverrideFlags): void {
  if (!flags.evenIfBusy && hasBoardChoice(flags))
    throw new UsageError("resume is for all boards: name boards only together with --even-if-busy");
}

export function hasBoardChoice({ board = [], boards, allBoards = false }: BoardChoice): boolean {
  return board.length > 0 || boards !== undefined || allBoards;
}

/** Refuses an empty selector: it comes from an unset variable more often than from a wish for the whole fleet. */
export function parseBoardSelector(option: string, text: string): readonly LabelRequirement[] {
  const parsed = parseLabelSelector(text);
  if (parsed.ok && parsed.requirements.length > 0) return parsed.requirements;
  throw new UsageError(
    `${option} ${JSON.stringify(toOneLine(text, 80))} is not a selector: use labels, as in site=barn`,
  );
}

/**
 * Returns the chosen boards, sorted by name. Throws `UsageError` as `selectBoards` does.
 *
 * A user who may not list Nodes can choose by name. For that user, `--all-boards` means `ownBoards`, if the caller
 * knows any: those that run an application's pods, for example.
 */
export async function chooseBoards(
  client: ApiClient,
  choice: BoardChoice,
  ownBoards?: readonly string[],
): Promise<readonly ChosenBoard[]> {
  requireChoice(choice);
  try {
    const { items } = await client.list(nodeResource);
    return selectBoards(items, choice).map((node) => ({ name: node.metadata.name, node }));
  } catch (cause) {
    if (!isForbidden(cause)) throw cause;
    const names = choice.allBoards ? ownBoards : choice.board;
    if (names !== undefined && choice.boards === undefined)
      return [...new Set(names)].sort(compareBoardNames).map((name) => ({ name }));
    throw new UsageError(
      `${choice.allBoards ? "--all-boards" : "--boards"} needs the right to list boards, which your roles do not give: name each board with --board`,
      { cause },
    );
  }
}

/** Returns the chosen Nodes, sorted by name. Throws `UsageError` for no choice, an unknown name, or a selector without a match. */
export function selectBoards(nodes: readonly Node[], choice: BoardChoice): readonly Node[] {
  requireChoice(choice);
  const { board: names = [], boards: selector, allBoards = false } = choice;
  requireBoards(names, nodes);
  const matches = ({ metadata }: Node) => selector !== undefined && matchesRequirements(selector, metadata.labels);
  if (selector !== undefined && !nodes.some(matches))
    throw new UsageError("no board has these labels: see `bramble get boards --show-labels`");
  return nodes
    .filter((node) => allBoards || names.includes(node.metadata.name) || matches(node))
    .sort((one, other) => compareBoardNames(one.metadata.name, other.metadata.name));
}

/** Throws `UsageError` with the names that no board has. */
export function requireBoards(names: readonly string[] | undefined, nodes: readonly Node[]): void {
  const unknown = names?.filter((name) => !nodes.some(({ metadata }) => metadata.name === name)) ?? [];
  if (unknown.length > 0)
    throw new UsageError(`there is no board ${formatBoardNames(unknown)}: see \`bramble get boards\``);
}

/** Lists boards before an action, as in `2 boards: attic, shed`. */
export function formatChosenBoards(names: readonly string[]): string {
  return `${names.length} ${names.length === 1 ? "board" : "boards"}: ${names.join(", ")}`;
}

/** Sorts `till-9` before `till-10`. */
export function compareBoardNames(one: string, other: string): number {
  const padded = (name: string) => name.replace(/\d+/g, (digits) => digits.padStart(20, "0"));
  return Number(padded(one) > padded(other)) - Number(padded(one) < padded(other));
}

function requireChoice(choice: BoardChoice): void {
  if (!hasBoardChoice(choice))
    throw new UsageError("no board is named: use --board NAME, --boards SELECTOR or --all-boards");
}
