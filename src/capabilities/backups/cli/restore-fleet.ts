/** `bramble backup restore fleet`: its question, and its report. */
import type { CliContext } from "#cli/cli-actions.ts";
import { configuredDataDir } from "#cli/reset-commands.ts";
import { type BoardFlags, defaultDataDir, startCommandLine, toBoardOptions } from "#cli/shared-options.ts";
import { UsageError } from "#lib/errors.ts";
import type { BackupActions, FleetReplacement, RepositoryOptions } from "./backup-actions.ts";
import { describeReplacement, describeRestoredFleet } from "./backup-texts.ts";

export interface FleetFlags extends BoardFlags, RepositoryOptions {
  readonly backup?: string;
  readonly fleet?: string;
  readonly keepBoard: string[];
  readonly cordon: boolean;
  readonly yes: boolean;
}

export async function restoreFleet(flags: FleetFlags, actions: BackupActions, io: CliContext): Promise<void> {
  const usesService = io.hasService() && flags.dataDir === ((await configuredDataDir()) ?? defaultDataDir);
  const options = { ...flags, ...toBoardOptions(flags), keptBoards: flags.keepBoard, usesService };
  const progress = (line: string) => io.err(`${line}\n`);
  async function confirm(replacement: FleetReplacement): Promise<void> {
    io.err(describeReplacement(replacement));
    if (!flags.yes && (await io.ask?.("Replace this board's fleet with the one from the backup?")) !== true)
      throw new UsageError("nothing was changed: confirm on a terminal, or add --yes");
  }
  const outcome = await io.interruptible((signal) => actions.restoreBackup(options, { progress, confirm }, signal));
  const startLine = startCommandLine(flags.dataDir, io);
  if (outcome.type === "repeated") {
    const start = usesService ? "" : ` If it does not run, start it with \`${startLine}\`.`;
    io.out(
      `This board has the restored fleet ${outcome.fleet} already, so nothing was changed.${start} \`bramble status\` shows its applications, and \`bramble backup restore app/NAME\` takes the data of one back.\n`,
    );
    return;
  }
  io.out(
    describeRestoredFleet(outcome, { isCordoned: flags.cordon, hasKeptBoards: flags.keepBoard.length > 0, startLine }),
  );
}
