/** Registers `reset`, `leave` and `uninstall`, which end a board's membership and may erase its data. */
import type { Command } from "commander";
import { UsageError } from "#lib/errors.ts";
import type { CliActions, CliContext } from "./cli-actions.ts";
import type { CommandStep } from "./command-set.ts";
import { applyConfiguration, defaultConfigurationPath, readConfigurationFile } from "./configuration-file.ts";
import { showLocalLosses } from "./list-losses.ts";
import { findingText } from "./settle-settings.ts";
import { dataDirOption } from "./shared-options.ts";
import { leaveVoters } from "./voter-commands.ts";

type DeletionSteps = readonly CommandStep<{ readonly dataDir: string }>[];

interface ResetFlags {
  readonly dataDir: string;
  readonly keepData: boolean;
  readonly yes: boolean;
}

const keepDataText = "keep volumes, copies, the trash and unsent messages; the board can join again with them";
const confirmText = "confirm; without --keep-data, the board's data is deleted, including volumes";

export function addResetAndLeaveCommands(
  program: Command,
  actions: CliActions,
  io: CliContext,
  steps: DeletionSteps,
): void {
  const reset = program
    .command("reset")
    .description("delete this board's pods, networks and data; it then belongs to no fleet")
    .addOption(dataDirOption())
    .option("--keep-data", keepDataText, false)
    .option("--yes", confirmText, false);
  const checkReset = attachDeletionSteps(reset, steps);
  reset.action(async (flags: ResetFlags) => {
    const { dataDir, keepData: keepsData } = flags;
    await showLocalLosses(actions, { dataDir, keepsData }, io);
    if (!flags.yes) throw new UsageError(`\`bramble reset\` deletes ${askToConfirm(flags)}`);
    await checkReset(flags);
    await actions.reset({ dataDir, keepsData });
    io.out(`${dataDir} no longer belongs to a fleet.\n${keepsData ? describeReturn(dataDir) : ""}`);
  });

  const leave = program
    .command("leave")
    .description("leave the fleet for good, and delete this board's pods, networks, keys and data")
    .addOption(dataDirOption())
    .option("--keep-data", keepDataText, false)
    .option("--keep-pods", "keep containers and volumes; only pods with hostNetwork keep their network", false)
    .option("--yes", confirmText, false);
  const checkLeave = attachDeletionSteps(leave, steps);
  leave.action(async (flags: ResetFlags & { readonly keepPods: boolean }) => {
    const { dataDir, keepData: keepsData, keepPods: keepsPods } = flags;
    const options = { dataDir, keepsData, keepsPods };
    await showLocalLosses(actions, options, io);
    if (!flags.yes) {
      const question = keepsPods ? "this board's networks and keys: confirm with --yes" : askToConfirm(flags);
      throw new UsageError(`\`bramble leave\` deletes ${question}`);
    }
    await checkLeave(flags);
    const { fleet, node, voter } = await actions.ownNode(dataDir);
    // Remove this board from the voters while it still runs: with two voters, the change needs both.
    if (voter) await leaveVoters(await actions.connect({ dataDir }), node, io);
    await actions.leave(options, (line) => io.err(`${line}\n`));
    io.out(`${node} has left the fleet ${fleet}.\n${keepsData ? describeReturn(dataDir) : ""}`);
  });
}

export function addUninstallCommand(program: Command, actions: CliActions, io: CliContext, steps: DeletionSteps): void {
  const uninstall = program
    .command("uninstall")
    .description("remove bramble from this board, with its pods and networks")
    .addOption(dataDirOption())
    .option("--purge", "also delete the board's data, including volumes", false)
    .option("--keep-data", "keep volumes, copies, the trash and unsent messages, also with --purge", false)
    .option("--yes", "confirm", false);
  const checkPurge = attachDeletionSteps(uninstall, steps);
  uninstall.action(async (_: unknown, command: Command) => {
    const configured = await configuredDataDir();
    if (configured !== undefined) applyConfiguration(command, { dataDir: configured });
    const flags = command.opts<ResetFlags & { readonly purge: boolean }>();
    const { dataDir, purge, keepData: keepsData } = flags;
    if (purge) await showLocalLosses(actions, { dataDir, keepsData }, io);
    if (!flags.yes) {
      throw new UsageError(
        purge
          ? `uninstall removes bramble, and deletes ${askToConfirm(flags)}`
          : `uninstall removes bramble, this board's pods and networks, but keeps ${dataDir} (--purge deletes it, too): confirm with --yes`,
      );
    }
    if (purge) await checkPurge(flags);
    await actions.uninstall({ dataDir, purge, keepsData }, (line) => io.err(`${line}\n`));
    io.out(
      purge && !keepsData
        ? "Bramble and its data are removed from this board.\n"
        : `Bramble is removed from this board; its data stays in ${dataDir}.\n`,
    );
  });
}

function askToConfirm({ dataDir, keepData }: ResetFlags): string {
  return keepData
    ? "this board's pods, networks and keys, and keeps its volumes: confirm with --yes"
    : `everything in ${dataDir}, including volumes: confirm with --yes, or keep the data with --keep-data --yes`;
}

function describeReturn(dataDir: string): string {
  return `The board's data stays in ${dataDir}. If it joins again under the same name, its claims use that data again.\n`;
}

/** Adds the options of the steps to a command. Returns a function that runs the steps, unless the data is kept. */
function attachDeletionSteps(command: Command, steps: DeletionSteps): (flags: ResetFlags) => Promise<void> {
  for (const { option } of steps) if (option !== undefined) command.addOption(option);
  return async ({ dataDir, keepData }) => {
    if (keepData) return;
    for (const step of steps) await step.run({ dataDir }, command.opts());
  };
}

/** Reads `dataDir` from the configuration file. An invalid file throws `UsageError`: the default might be wrong. */
export async function configuredDataDir(): Promise<string | undefined> {
  const read = await readConfigurationFile(undefined);
  if (read.kind === "read") return read.value.dataDir;
  throw new UsageError(read.mistakes.map((mistake) => findingText(defaultConfigurationPath, mistake)).join("; "));
}
