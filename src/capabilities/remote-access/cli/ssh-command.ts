/** `bramble ssh`. */
import { type Command, Option } from "commander";
import { chooseBoards, hasBoardChoice } from "#cli/board-choice.ts";
import type { AdministratorFiles, CliActions, CliContext } from "#cli/cli-actions.ts";
import { ExitCode } from "#cli/objects/exit-code.ts";
import { nameParser } from "#cli/option-values.ts";
import { addGroupOptions, type GroupFlags, type RunOnBoard, runOnBoards } from "#cli/run-on-boards.ts";
import { addConnectionOptions } from "#cli/shared-options.ts";
import { ApiClient } from "#client/api-client.ts";
import { UsageError } from "#lib/errors.ts";
import type { AccessActions } from "./access-actions.ts";

/** The options of ssh(1). rsync and git put some of them before the destination. */
const sshSwitches = "46AaCfGgKkMNnqsTtvXxYy";
const sshValueOptions = "BbcDEeFIiLlmOoPpRSWw";
/** The status with which ssh reports its own failures. */
const sshFailureStatus = 255;

type SshFlags = AdministratorFiles & GroupFlags & { readonly stdio?: boolean };

type SshActions = AccessActions & Pick<CliActions, "connect">;

const parseBoard = nameParser("the board's name");

export function addSshCommand(program: Command, actions: SshActions, io: CliContext): void {
  const command = addGroupOptions(addConnectionOptions(program.command("ssh")))
    .description("log in to a board with ssh, through its link to the fleet, or run a command on several")
    .argument("<board>", "BOARD or USER@BOARD; with chosen boards, USER@ or the first word of the command")
    .argument("[arguments...]", "ssh's options, and a command; Bramble's own options go before the board")
    .option("--stdio", "connect standard input and output to the board's sshd, as a ProxyCommand of ssh")
    .passThroughOptions();
  const options = collectSshOptions(command);
  command.action(async (destination: string, rest: readonly string[], flags: SshFlags) => {
    if (hasBoardChoice(flags)) return runOnGroup([destination, ...rest], options, flags, actions, io);
    // The ending lets one pattern in ~/.ssh/config match all boards.
    const board = parseBoard(destination.slice(destination.lastIndexOf("@") + 1).replace(/\.bramble$/u, ""));
    // ssh has no long options, and would only print its usage.
    if (/^--\w/u.test(rest[0] ?? "")) throw new UsageError(`put ${rest[0]} before the board's name`);
    if (flags.stdio) {
      if (options.length + rest.length > 0) throw new UsageError("--stdio takes only a board: put its name last");
      return io.interruptible((signal) => actions.serveStandardStreams(flags, board, signal));
    }
    const { code, hasProxyFailed } = await actions.runSsh(flags, { board, options, destination, rest });
    if (code !== 0)
      throw new ExitCode(code, code === sshFailureStatus && !hasProxyFailed ? formatLoginHint(board) : "");
  });
}

/** Nobody can answer prompts of many boards at once. ssh takes an option's first value, so the user's own go before these. */
const groupOptions = ["-o", "BatchMode=yes", "-o", "ConnectTimeout=30"];

async function runOnGroup(
  words: readonly string[],
  options: readonly string[],
  flags: SshFlags,
  actions: SshActions,
  io: CliContext,
): Promise<void> {
  const user = words[0]?.endsWith("@") ? words[0] : "";
  const afterUser = words.slice(user === "" ? 0 : 1);
  const command = afterUser.slice(afterUser[0] === "--" ? 1 : 0);
  if (flags.stdio) throw new UsageError("--stdio takes only a board: put its name last");
  if (/^[\w.-]+@[\w.-]+$/u.test(command[0] ?? ""))
    throw new UsageError(`${command[0]} names a board, but the options choose them: write only USER@`);
  if (command.length === 0 || command[0]?.startsWith("-"))
    throw new UsageError("put all options first and the command last, as in `bramble ssh --all-boards pi@ uptime`");
  const boards = await chooseBoards(new ApiClient((await actions.connect(flags)).api), flags);
  const names = boards.map(({ name }) => name);
  const run: RunOnBoard = async (board, output, interruption) => {
    const request = { board, options: [...options, ...groupOptions], destination: `${user}${board}`, rest: command };
    const { code, hasProxyFailed } = await actions.runSsh(flags, { ...request, output, interruption });
    if (code !== 0) interruption.throwIfAborted();
    if (hasProxyFailed) throw new UsageError("its sshd was not reached: see its lines above");
    if (code !== sshFailureStatus) return code;
    throw new UsageError(
      "ssh has failed: check the user and the key; an unknown host key needs -o StrictHostKeyChecking=accept-new",
    );
  };
  await runOnBoards(names, run, flags, io);
}

/** Returns a list that parsing fills with ssh's options, in their order. */
function collectSshOptions(command: Command): readonly string[] {
  const options: string[] = [];
  for (const letter of sshSwitches + sshValueOptions) {
    const takesValue = sshValueOptions.includes(letter);
    command.addOption(new Option(takesValue ? `-${letter} <value>` : `-${letter}`).hideHelp());
    command.on(`option:${letter}`, (value: string) => options.push(`-${letter}`, ...(takesValue ? [value] : [])));
  }
  return options;
}

function formatLoginHint(board: string): string {
  return `hint: if the login was denied, check the user and the key. Bramble's card images accept only root@${board}, with a key from sshKeys in the card's bramble.yaml.`;
}
