/** Runs one command on each of several boards, for `bramble exec` and `bramble ssh`. */
import { type Command, InvalidArgumentError } from "commander";
import { messageOf } from "#lib/errors.ts";
import { inParallel } from "#lib/in-parallel.ts";
import { LineSplitter } from "#lib/line-splitter.ts";
import { toOneLine } from "#lib/one-line.ts";
import { addBoardChoiceOptions, type BoardChoice, formatChosenBoards } from "./board-choice.ts";
import type { CliContext, CommandOutput } from "./cli-actions.ts";
import { BoardColumn } from "./objects/board-column.ts";
import { ExitCode } from "./objects/exit-code.ts";

export interface GroupFlags extends BoardChoice {
  readonly parallel?: number;
}

/** Resolves with the command's exit code. Throws if the command could not be run, or its end is unknown. */
export type RunOnBoard = (board: string, output: CommandOutput, interruption: AbortSignal) => Promise<number>;

const defaultParallel = 8;
/** A voter has 128 streams for all clients. */
const parallelMax = 64;
const lineLengthMax = 64 * 1024;

export function addGroupOptions(command: Command): Command {
  const description = `with several boards: run on this many at once; by default ${defaultParallel}`;
  return addBoardChoiceOptions(command).option("--parallel <boards>", description, (text) => {
    if (/^[1-9]\d?$/.test(text) && Number(text) <= parallelMax) return Number(text);
    throw new InvalidArgumentError(`use a number from 1 to ${parallelMax}`);
  });
}

/**
 * Lists the boards, runs the command on all of them, and then throws `ExitCode` with those on which it has failed.
 * After Ctrl-C it begins on no further board, and says how far it has come.
 */
export async function runOnBoards(
  boards: readonly string[],
  run: RunOnBoard,
  { parallel = defaultParallel }: GroupFlags,
  io: CliContext,
): Promise<void> {
  const column = new BoardColumn(true).add(boards);
  const failures = new Map<string, string>();
  io.err(`Running on ${formatChosenBoards(boards)}\n`);
  const runOn = async (board: string, interruption: AbortSignal) => {
    if (interruption.aborted) {
      failures.set(board, "not run, because you have interrupted the command");
      return;
    }
    const prefix = `${column.format(board)}| `;
    const out = createLinePrinter(prefix, io.out);
    const err = createLinePrinter(prefix, io.err);
    try {
      const code = await run(board, { out: out.add, err: err.add }, interruption);
      if (code !== 0) failures.set(board, `exit code ${code}`);
    } catch (thrown) {
      const reason = interruption.aborted ? "interrupted: check whether the command still runs" : messageOf(thrown);
      failures.set(board, toOneLine(reason, 500));
    }
    out.end();
    err.end();
  };
  await io.interruptible((interruption) => inParallel(boards, parallel, (board) => runOn(board, interruption)));
  if (failures.size === 0) return;
  const failed = boards.filter((board) => failures.has(board));
  for (const board of failed) io.err(`${column.format(board)}failed: ${failures.get(board)}\n`);
  throw new ExitCode(
    1,
    `failed on ${failed.length} of ${boards.length}; to try those again, replace your choice of boards with --board ${failed.join(",")}`,
  );
}

/** Prints whole lines only, so that those of different boards do not mix. */
function createLinePrinter(prefix: string, write: (text: string) => void) {
  const splitter = new LineSplitter(lineLengthMax);
  const print = (lines: readonly string[]) => {
    if (lines.length > 0) write(lines.map((line) => `${prefix}${line}\n`).join(""));
  };
  return { add: (bytes: Uint8Array) => print(splitter.add(bytes)), end: () => print(splitter.end()) };
}
