/** Registers the commands for the fleet's tokens, voters, boards, keys, snapshots and user access. */

import { type Command, Option } from "commander";
import { lifetimes } from "#lib/lifetimes.ts";
import { resetKeepingData } from "#lib/reset-advice.ts";
import { addBoardsListCommand } from "./boards-list-options.ts";
import type { AdministratorFiles, CliActions, CliContext } from "./cli-actions.ts";
import type { CliExtension } from "./command-set.ts";
import { listDevices, revokeDevice, showDashboard } from "./dashboard-command.ts";
import { rotateEncryption, showEncryption } from "./encryption-commands.ts";
import { showBoardLosses, showLostLabels } from "./list-losses.ts";
import type { Flags } from "./objects/object-options.ts";
import { durationParser, nameParser, parseVoterName } from "./option-values.ts";
import { formatOption, resultOption } from "./output.ts";
import { recoverFleet } from "./recover-command.ts";
import {
  addBoardOptions,
  addConnectionOptions,
  type BoardFlags,
  dataDirOption,
  startCommandLine,
  toBoardOptions,
} from "./shared-options.ts";
import { checkSignIn } from "./sign-in-command.ts";
import { inspectSnapshot, restoreSnapshot, saveSnapshot } from "./snapshot-commands.ts";
import { createToken, deleteToken, listTokens } from "./token-commands.ts";
import { addVoter, removeBoard, removeVoter, showVoters, transferLeadership } from "./voter-commands.ts";

interface CreateTokenFlags extends AdministratorFiles {
  readonly ttl: number;
  readonly voter: boolean;
  readonly approval: boolean;
  readonly description: string;
}

const ttlValue = durationParser("--ttl");
export const ttlOption = (usualMs: number) =>
  new Option("--ttl <duration>", "how long the token is valid")
    .argParser(ttlValue)
    .default(usualMs, `${usualMs / 3_600_000}h`);

export const approvalOption = () =>
  new Option("--approval", "boards may only ask to join; without --ttl, the token lasts until it is deleted").default(
    false,
  );

/** The life of a new token in milliseconds, for a command with `ttlOption` and `approvalOption`; undefined for no end. */
export function chooseTokenLife(command: Command): number | undefined {
  const { approval, ttl } = command.opts<Pick<CreateTokenFlags, "approval" | "ttl">>();
  return approval && command.getOptionValueSource("ttl") === "default" ? undefined : ttl;
}

export function addTokenCommands(program: Command, actions: CliActions, io: CliContext): void {
  const token = program.command("token").description("create and revoke the tokens with which boards join");
  addConnectionOptions(token.command("create").description("create a token, and print the command that uses it"))
    .addOption(ttlOption(lifetimes.joinToken.lifeMs))
    .option("--voter", "allow boards to join as voters", false)
    .addOption(approvalOption().conflicts("voter"))
    .option("--description <text>", "text that `bramble token list` shows with the token", "")
    .action(async (flags: CreateTokenFlags, command: Command) => {
      await createToken(await actions.connect(flags), { ...flags, ttlMs: chooseTokenLife(command) }, io);
    });
  addConnectionOptions(token.command("list").description("show the tokens, without their secrets"))
    .addOption(formatOption())
    .action(async (flags: AdministratorFiles) => listTokens(await actions.connect(flags), io));
  addConnectionOptions(token.command("delete").description("revoke a token"))
    .argument("<id>", "its ID, or the whole token")
    .action(async (id: string, flags: AdministratorFiles) => deleteToken(await actions.connect(flags), id, io));
}

export function addVoterCommands(program: Command, actions: CliActions, io: CliContext): void {
  const voters = program
    .command("voters")
    .description("show and change the voters: the boards that hold the fleet's state");
  addConnectionOptions(voters.command("list").description("show the voters, the leader, and how far each is behind"))
    .addOption(formatOption())
    .action(async (flags: AdministratorFiles) => showVoters(await actions.connect(flags), io));
  const changes = [
    ["add", "make a board of the fleet a voter", "<node>", addVoter],
    ["remove", "remove a voter; its board stays in the fleet", "<voter>", removeVoter],
    ["transfer", "make another voter the leader", "<voter>", transferLeadership],
  ] as const;
  for (const [name, description, argument, change] of changes) {
    addConnectionOptions(voters.command(name).description(description))
      .argument(argument, "the board's name", parseVoterName)
      .addOption(resultOption())
      .action(async (voter: string, flags: AdministratorFiles) =>
        io.show(await change(await actions.connect(flags), voter, io)),
      );
  }
  voters
    .command("recover")
    .description("after most voters are lost for good: make the voter on this machine the only one")
    .addOption(dataDirOption())
    .option("--yes", "do not ask for confirmation", false)
    .action(async ({ dataDir, yes }: { dataDir: string; yes: boolean }) =>
      recoverFleet(await actions.survivingVoter(dataDir), yes, io),
    );
}

export function addBoardsCommands(
  program: Command,
  actions: CliActions,
  io: CliContext,
  extensions: readonly CliExtension[],
): void {
  const boards = program.command("boards").description("list the fleet's boards, add boards, and remove them");
  addBoardsListCommand(boards, actions, io);
  for (const { commands } of extensions) commands?.underBoards?.(boards);
  const steps = extensions.flatMap(({ beforeBoardRemoval }) => beforeBoardRemoval ?? []);
  const remove = addConnectionOptions(
    boards
      .command("remove")
      .description(
        "remove a board for good, with its labels; to keep them for a new board, see --replaces of add and approve",
      ),
  ).argument("<node>", "the board's name", parseVoterName);
  for (const { option } of steps) if (option !== undefined) remove.addOption(option);
  remove.addOption(resultOption()).action(async (node: string, flags: Flags) => {
    const fleet = await actions.connect(flags);
    for (const step of steps) await step.run({ fleet, board: node }, flags);
    await showBoardLosses(fleet, node, io);
    await showLostLabels(fleet, node, io);
    const remaining = await removeBoard(fleet, node, io);
    if (remaining.wasVoter && !flags["stolen"]) {
      io.err(
        `warning: ${node} was a voter, so its disk has the fleet's keys and all Secrets. Erase them there with \`${resetKeepingData}\`; if it is out of your hands, run \`bramble boards remove ${node} --stolen\`, then \`bramble rekey\`\n`,
      );
    }
    for (const { afterBoardRemoval } of extensions)
      await afterBoardRemoval?.({ fleet: remaining.fleet, board: node }, flags);
  });
}

export function addEncryptionCommands(program: Command, actions: CliActions, io: CliContext): void {
  const encryption = program
    .command("encryption")
    .description("show and change the encryption key of the fleet's secrets");
  addConnectionOptions(
    encryption.command("status").description("show the current key, and the latest key of each voter"),
  )
    .addOption(formatOption())
    .action(async (flags: AdministratorFiles) => showEncryption(await actions.connect(flags), io));
  addConnectionOptions(encryption.command("rotate").description("create a new key, and re-encrypt all secrets with it"))
    .addOption(resultOption())
    .action(async (flags: AdministratorFiles) => rotateEncryption(await actions.connect(flags), io));
}

export function addSignInCommand(program: Command, actions: CliActions, io: CliContext): void {
  addConnectionOptions(
    program
      .command("sign-in")
      .description("check the fleet's OpenID Connect providers, and optionally one of their tokens"),
  )
    .option("--token <token>", "also show which user this ID token signs in, or why it is refused")
    .addOption(formatOption())
    .action(async ({ token, ...flags }: AdministratorFiles & { token?: string }) =>
      checkSignIn(await actions.connect(flags), token, io),
    );
}

export function addSnapshotCommands(program: Command, actions: CliActions, io: CliContext): void {
  const snapshot = program.command("snapshot").description("save and restore the fleet's state as one file");
  addConnectionOptions(snapshot.command("save").description("write the state, including Secrets, to a file"))
    .argument("<file>", "a new file, which only its owner can read")
    .addOption(resultOption())
    .action((path: string, flags: AdministratorFiles) => saveSnapshot(actions, flags, path, io));
  snapshot
    .command("inspect")
    .description("check a snapshot and show its contents")
    .argument("<file>")
    .addOption(formatOption("objects"))
    .action((path: string) => inspectSnapshot(actions, path, io));
  addBoardOptions(
    snapshot
      .command("restore")
      .description("create the fleet again from a snapshot, with this board as its only voter"),
  )
    .argument("<file>")
    .option("--fleet <name>", "a new name, for a copy that runs beside the original fleet", nameParser("--fleet"))
    .addOption(resultOption())
    .action((path: string, flags: BoardFlags & { fleet?: string }) => {
      const { fleet, dataDir } = flags;
      const options = { ...toBoardOptions(flags), path, ...(fleet === undefined ? {} : { fleet }) };
      return restoreSnapshot(actions, options, startCommandLine(dataDir, io), io);
    });
}

/** Registers `bramble kubeconfig` and `bramble dashboard`. */
export function addAdministratorCommands(program: Command, actions: CliActions, io: CliContext): void {
  addConnectionOptions(program.command("kubeconfig").description("print the administrator's kubeconfig"))
    .option("--path", "print the path of the file instead")
    .action(async (flags: AdministratorFiles & { path?: boolean }) => {
      const { path, text } = await actions.kubeconfig(flags);
      io.out(flags.path ? `${path}\n` : text);
    });
  const dashboard = addConnectionOptions(
    program.command("dashboard").description("print the dashboard's address, with a link and a QR code to sign in"),
  )
    .addOption(ttlOption(lifetimes.dashboardToken.lifeMs))
    .action(async (flags: AdministratorFiles & { ttl: number }) =>
      showDashboard(await actions.connect(flags), { ttlMs: flags.ttl }, io),
    );
  const connect = () => actions.connect(dashboard.opts<AdministratorFiles>());
  dashboard
    .command("devices")
    .aliases(["ls", "list"])
    .description("show the browsers that stay signed in")
    .addOption(formatOption())
    .action(async () => listDevices(await connect(), io));
  dashboard
    .command("revoke")
    .description("sign a browser out")
    .argument("<id>", "as `bramble dashboard devices` shows it")
    .action(async (id: string) => revokeDevice(await connect(), id, io));
}
