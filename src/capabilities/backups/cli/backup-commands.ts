/** Registers `bramble backup`. */

import { type Command, Option } from "commander";
import type { CliActions, CliContext } from "#cli/cli-actions.ts";
import { acceptApplicationAsClaim } from "#cli/objects/application-claim.ts";
import { type ApplicationCommands, parseApplications } from "#cli/objects/application-words.ts";
import { namespacedCommand, type PlaceFlags } from "#cli/objects/object-options.ts";
import { ObjectSession } from "#cli/objects/object-session.ts";
import { withNamespaceFallback } from "#cli/objects/with-share.ts";
import { nameParser } from "#cli/option-values.ts";
import { formatOption } from "#cli/output.ts";
import { addBoardOptions, addConnectionOptions } from "#cli/shared-options.ts";
import { UsageError } from "#lib/errors.ts";
import type { ListedBackups } from "../contract/backup-catalogue.ts";
import { selectOfBoard } from "../contract/board-summary.ts";
import { parseRepository } from "../contract/repository-address.ts";
import type { BackupActions, RepositoryOptions } from "./backup-actions.ts";
import { describeBackups } from "./backup-texts.ts";
import { type ApplicationFlags, restoreApplication } from "./restore-application.ts";
import type { FleetFlags } from "./restore-fleet.ts";
import { type ClaimFlags, restoreClaim, restoreNamespace, restorePath } from "./restore-objects.ts";
import { backUpNow, listScheduleBackups, releaseBackup, warnOfUnreadableSnapshots } from "./schedule-requests.ts";

type ScheduleFlags = PlaceFlags & { readonly schedule?: string };
type ListFlags = ScheduleFlags & Partial<RepositoryOptions> & { readonly board?: string };

export function addBackupCommands(
  program: Command,
  actions: CliActions & BackupActions,
  io: CliContext,
  applications: ApplicationCommands,
): void {
  const open = async (flags: PlaceFlags, connector = actions) =>
    ObjectSession.open(await connector.connect(flags), io, flags);
  const openShare = (flags: PlaceFlags) => open(flags, withNamespaceFallback(actions));
  const backup = program.command("backup").description("make, list and restore the backups of a BackupSchedule");
  namespacedCommand(backup.command("now").description("make a backup, and wait until it is finished"))
    .argument("[application...]", "as in app/notes: use the schedule that covers its data, and fail if none does")
    .addOption(scheduleOption())
    .action(async (words: string[], flags: ScheduleFlags) => {
      const session = await open(flags);
      if (words.length === 0) return backUpNow(session, flags.schedule);
      const named = parseApplications(session, words, flags);
      if (named === undefined) throw new UsageError("name an application as in `backup now app/notes`, or none");
      return applications.backUp(named, flags.schedule);
    });
  const list = addConnectionOptions(backup.command("list").description("show the backups in a repository"))
    .option("-n, --namespace <namespace>", "for a user of one namespace: that namespace; by default the kubeconfig's")
    .addOption(scheduleOption())
    .addOption(boardOption("only the backups with this board's own data"))
    .addOption(repositoryOption("read this repository from here, without a fleet").conflicts("schedule"));
  addCredentialOptions(list)
    .addOption(formatOption())
    .action(async (flags: ListFlags) => {
      const { repository, board } = flags;
      const { backups: all, authority }: ListedBackups = await (repository === undefined
        ? listScheduleBackups(await openShare(flags), flags.schedule)
        : io
            .interruptible((signal) => actions.listRepository({ ...flags, repository }, signal))
            .then((list) => ({ backups: warnOfUnreadableSnapshots(io, list) })));
      const backups = board === undefined ? all : selectOfBoard(all, board);
      await io.show(describeBackups(backups, authority));
    });

  addConnectionOptions(
    backup.command("release").description("stop keeping a backup of the earlier data of a claim or path"),
  )
    .argument("<backup>")
    .addOption(scheduleOption())
    .action(async (id: string, flags: ScheduleFlags) => releaseBackup(await open(flags), id, flags.schedule));

  const restore = backup
    .command("restore")
    .description("restore an application, a claim, a path, a namespace or the whole fleet");
  addRestoreOptions(
    namespacedCommand(
      restore
        .command("app", { isDefault: true })
        .description(
          "restore all claims and folders of an application, also as `restore app/NAME`; their current data is kept separately",
        ),
    ),
  )
    .argument("<application...>")
    .option("--to <board>", "the board that gets the data of a lost one")
    .addOption(boardOption("restore only this board's own claims and folders, and stop only its pods").conflicts("to"))
    .action(async (words: string[], flags: PlaceFlags & ApplicationFlags) => {
      const session = await openShare(flags);
      const named = parseApplications(session, restore.args[0] === "app" ? ["app", ...words] : words, flags);
      if (named === undefined)
        throw new UsageError("say what to restore: app/NAME, claim NAME, path PATH, namespace NAME or fleet");
      for (const data of await applications.listData(named)) await restoreApplication(session, data, flags);
    });
  addRestoreOptions(
    namespacedCommand(
      restore.command("claim").description("restore a claim's data; its current data is kept separately"),
    ),
  )
    .argument("<claim>", "its name, or app/NAME")
    .option("--to <board>", "the board that gets the data, if the claim has no board, or a lost one")
    .option("--beside", "restore into a new claim; no pod is stopped, and the current data stays in use")
    .addOption(onlyOption())
    .action(async (claim: string, flags: PlaceFlags & ClaimFlags) =>
      restoreClaim(await openShare(flags), claim, flags),
    );
  addRestoreOptions(
    addConnectionOptions(
      restore.command("path").description("restore a path of a board; its current data is kept separately"),
    ),
  )
    .argument("<path>")
    .requiredOption("--board <board>", "the board that had the path", nameParser("--board"))
    .option("--to <board>", "another board that gets the data")
    .addOption(onlyOption())
    .action(async (path: string, flags: PlaceFlags & ClaimFlags & { board: string }) =>
      restorePath(await open(flags), path, flags),
    );
  addRestoreOptions(
    addConnectionOptions(
      restore
        .command("namespace")
        .description("create a namespace's missing objects, and restore the data of its claims"),
    ),
  )
    .argument("<namespace>")
    .option("--to <board>", "the board that gets the claims of lost boards")
    .action(async (namespace: string, flags: PlaceFlags & ClaimFlags) =>
      restoreNamespace(await open({ ...flags, namespace }), flags),
    );
  const fleet = restore
    .command("fleet")
    .description("create the fleet again from a repository, with this board as its only voter")
    .addOption(
      repositoryOption("a path on this board, sftp:USER@HOST:/PATH or s3:https://SERVER/BUCKET").makeOptionMandatory(),
    );
  addBoardOptions(addCredentialOptions(fleet))
    .addOption(backupOption())
    .option(
      "--keep-board <board>",
      "a board that still has its data; may be repeated",
      (name, names: string[]) => [...names, name],
      [],
    )
    .option("--cordon", "place no pod on this board until it is uncordoned, so that others can join first", false)
    .option("--fleet <name>", "a new name, to run beside the original fleet", nameParser("--fleet"))
    .option("-y, --yes", "replace the fleet that this board has founded, without asking", false)
    .action(async (flags: FleetFlags) => (await import("./restore-fleet.ts")).restoreFleet(flags, actions, io));
  acceptApplicationAsClaim(restore, openShare);
}

const scheduleOption = () => new Option("--schedule <name>", "the BackupSchedule, if there are several");
const boardOption = (description: string) =>
  new Option("--board <board>", description).argParser(nameParser("--board"));
const onlyOption = () => new Option("--only", "do not restore other claims and paths of the same pods");
const backupOption = () => new Option("--backup <id>", "as `bramble backup list` shows it; by default the newest");
const repositoryOption = (description: string) =>
  new Option("--repository <address>", description).argParser(parseRepositoryFlag);

function parseRepositoryFlag(text: string): string {
  const address = parseRepository(text);
  if (typeof address === "string") throw new UsageError(`--repository ${address}`);
  return text;
}

function addCredentialOptions(command: Command): Command {
  return command
    .option("--password-file <file>", "the repository's password; by default RESTIC_PASSWORD")
    .option("--ssh-key <file>", "for SFTP: the private key")
    .option("--known-hosts <file>", "for SFTP: the server's keys, as ssh-keyscan prints them")
    .option(
      "--ca-file <file>",
      "for S3: the server's CA. The keys are read from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY",
    );
}

function addRestoreOptions(command: Command): Command {
  return command
    .addOption(scheduleOption())
    .addOption(backupOption())
    .option(
      "--force",
      "also stop pods that no controller starts again, and pods of boards that will not come back",
      false,
    );
}
