/** `bramble backup restore app/NAME`: restores all claims and folders of an application from one backup. */
import { formatTime } from "../../../api/meta/time.ts";
import type { ApplicationData } from "../../../cli/objects/application-words.ts";
import type { ObjectSession } from "../../../cli/objects/object-session.ts";
import { UsageError } from "../../../lib/errors.ts";
import {
  areSavedAtOneMoment,
  type Backup,
  containsAllClaims,
  findSavedClaim,
  listBackupsUpTo,
} from "../contract/backup-catalogue.ts";
import { parsePathKey, pathKey } from "../contract/path-key.ts";
import {
  chooseRestore,
  chooseScheduleBackup,
  refuseNewBeginning,
  type ScheduleBackups,
} from "../contract/restore/choose-restore.ts";
import { type PreparedRestore, prepareRestore } from "../contract/restore/restore-group.ts";
import { describeClaimOrPath, statusEntriesByKey } from "../contract/source-entries.ts";
import { type ClaimFlags, readScheduleBackups, refuseEarlierGroup } from "./restore-objects.ts";

export async function restoreApplication(
  session: ObjectSession,
  data: ApplicationData,
  flags: ClaimFlags,
): Promise<void> {
  const { io } = session;
  const { name, namespace, folders } = data;
  const claims = data.claims.map((claim) => `${namespace}/${claim}`);
  if (claims.length + folders.length === 0) throw new UsageError(`${name} has no claim and no folder to restore`);
  const source = await readScheduleBackups(session, flags);
  const present = folders.flatMap(({ path, boards }) => boards.map((board) => pathKey({ board, path })));
  if (flags.backup === undefined) refuseNewBeginning(source, [...claims, ...present]);
  const { backup, keys } = chooseWholeBackup(source, data, flags.backup);
  const unsaved = [
    ...claims.filter((key) => !keys.includes(key)).map(describeClaimOrPath),
    ...folders
      .filter(({ path }) => !keys.some((key) => parsePathKey(key)?.path === path))
      .map(({ path }) => `the folder ${path}`),
  ];
  for (const each of unsaved)
    io.err(`Warning: no backup has ${each}, so it stays as it is, and may not fit the restored data\n`);
  const steps: PreparedRestore[] = [];
  for (const [key = "", ...others] of splitByBoard(keys)) {
    const choice = { ...chooseRestore(source, key, [], { backup: backup.id, only: true }), others };
    if (flags.backup === undefined) {
      const alone = chooseRestore(source, key, [], { only: true });
      await refuseEarlierGroup(session, choice, alone.backup);
      for (const each of [key, ...others]) warnOfFormerData(session, source, each, backup);
    }
    const to = flags.to ?? findNewBoard([key, ...others], data);
    steps.push(await prepareRestore(session, choice, { ...flags, ...(to !== undefined && { to }) }));
  }
  io.err(`Restoring ${keys.join(", ")} from the backup ${backup.id} of ${formatTime(backup.timeMs)}.\n`);
  if (!areSavedAtOneMoment(backup, keys))
    io.err(
      `Warning: the backup ${backup.id} has not saved them at one moment, so check that their data fits together\n`,
    );
  for (const newer of steps.flatMap(({ newerData }) => newerData)) io.err(`Warning: ${newer}\n`);
  for (const step of steps) await step.run();
  io.out(`application/${name} restored\n`);
}

/** Chooses the backup `id`, or the newest one that has all of the application's data that the schedule has ever saved. */
function chooseWholeBackup(source: ScheduleBackups, data: ApplicationData, id: string | undefined) {
  const isWanted = (key: string) =>
    data.claims.some((claim) => key === `${data.namespace}/${claim}`) ||
    data.folders.some(({ path }) => parsePathKey(key)?.path === path);
  const newest = chooseScheduleBackup(source, id, isWanted);
  const history = listBackupsUpTo(source.backups, newest.id);
  const keys = listSavedKeys(history, data);
  if (keys.length === 0) {
    const foreign = source.backups.find(({ claims }) => claims.some(({ claim }) => isWanted(claim)));
    const remedy =
      foreign === undefined ? "see `bramble backup list`" : `to use a backup that has, add --backup ${foreign.id}`;
    throw new UsageError(`no backup up to ${newest.id} has data of ${data.name}: ${remedy}`);
  }
  const whole = history.find((each) => containsAllClaims(each, keys));
  if (whole !== undefined && (id === undefined || whole === newest)) return { backup: whole, keys };
  const lacking = keys.filter((key) => findSavedClaim(newest, key) === undefined);
  const remedy = whole === undefined ? "" : `add --backup ${whole.id}, which has all of it, or `;
  throw new UsageError(
    `the backup ${newest.id} lacks ${lacking.join(", ")}, so ${data.name} would get data of different times: ${remedy}restore its parts with \`bramble backup restore claim NAME --only\``,
  );
}

/** A folder counts on the boards of its pods. If it was never saved there, it comes from where it was saved last. */
function listSavedKeys(history: readonly Backup[], { namespace, claims, folders }: ApplicationData): string[] {
  const saved = Array.from(new Set(history.flatMap((backup) => backup.claims.map(({ claim }) => claim))));
  const ofFolders = folders.flatMap(({ path, boards }) => {
    const everywhere = saved.filter((key) => parsePathKey(key)?.path === path);
    const own = everywhere.filter((key) => boards.includes(parsePathKey(key)?.board ?? ""));
    return own.length > 0 ? own : everywhere.slice(0, 1);
  });
  return [...claims.map((claim) => `${namespace}/${claim}`).filter((key) => saved.includes(key)), ...ofFolders];
}

/** One restore takes the paths of only one board. The claims go with the first board's. */
function splitByBoard(keys: readonly string[]): string[][] {
  const [first] = keys.flatMap((key) => parsePathKey(key)?.board ?? []);
  return Array.from(Map.groupBy(keys, (key) => parsePathKey(key)?.board ?? first).values());
}

/** Finds the board whose pods mount a folder that was saved from another one. */
function findNewBoard(keys: readonly string[], { folders }: ApplicationData): string | undefined {
  const [place] = keys.flatMap((key) => parsePathKey(key) ?? []);
  const { boards = [] } = folders.find(({ path }) => path === place?.path) ?? {};
  return boards.length === 1 && boards[0] !== place?.board ? boards[0] : undefined;
}

function warnOfFormerData({ io }: ObjectSession, { schedule }: ScheduleBackups, key: string, chosen: Backup): void {
  const [former = chosen.id] = statusEntriesByKey(schedule.status).get(key)?.formerBackups ?? [];
  if (former !== chosen.id)
    io.err(
      `Warning: ${key} started again without its earlier data. To get that data, run this again with --backup ${former}\n`,
    );
}
