/**
 * `bramble backup restore app/NAME`: restores the claims and folders of an application from one backup. Each board's own
 * data comes from that board's backup.
 */
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { isConditionTrue } from "#api/meta/condition.ts";
import { formatTime } from "#api/meta/time.ts";
import { isBoardClaim } from "#api/rules/applications/board-claim.ts";
import { ownBoardOf } from "#api/rules/volumes/per-board-claims.ts";
import { list } from "#api/typed-requests.ts";
import { dataMissingCondition } from "#capabilities/volumes/contract/volume-names.ts";
import type { ApplicationData } from "#cli/objects/application-words.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { UsageError } from "#lib/errors.ts";
import { claimKeyOfFormerFolder } from "#migrations/contract/former-folders.ts";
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
import { describeNewerBackup } from "../contract/restore/newer-backup.ts";
import { findClaim, type PreparedRestore, prepareRestore } from "../contract/restore/restore-group.ts";
import { describeClaimOrPath, statusEntriesByKey } from "../contract/source-entries.ts";
import { requireAllBoards, restoreBoards, sortOutBoards } from "./restore-boards.ts";
import { type ClaimFlags, readScheduleBackups, refuseEarlierGroup, warnOfNewerBackup } from "./restore-objects.ts";

export interface ApplicationFlags extends ClaimFlags {
  /** Restores only this board's own claims and folders. */
  readonly board?: string;
}

interface DataPart extends ApplicationData {
  /** Set for the data of one board. It never gets that of another. */
  readonly board?: string;
}

export async function restoreApplication(
  session: ObjectSession,
  all: ApplicationData,
  flags: ApplicationFlags,
): Promise<void> {
  const { name, namespace } = all;
  const { board } = flags;
  const { shared, boards } = await splitData(
    session,
    { ...all, claims: await listNeededClaims(session, all, flags) },
    board,
  );
  if (board !== undefined) {
    const own = boards.get(board);
    if (own === undefined)
      throw new UsageError(
        `${name} has no claim or folder of its own on ${board}: ${boards.size === 0 ? "leave out --board" : `name one of ${formatBoardNames([...boards.keys()])}`}`,
      );
    await restorePart(session, await readScheduleBackups(session, flags), own, flags);
    return session.io.out(`application/${name} restored on ${board}\n`);
  }
  if (isEmpty(shared) && boards.size === 0) throw new UsageError(`${name} has no claim and no folder to restore`);
  const source = await readScheduleBackups(session, flags);
  if (boards.size === 0) await restorePart(session, source, shared, flags);
  else {
    const missed = await restoreEverywhere(session, source, [shared, ...boards.values()], flags);
    const backup = flags.backup === undefined ? "" : ` --backup ${flags.backup}`;
    requireAllBoards(missed, `bramble backup restore app/${name} -n ${namespace}${backup}`);
  }
  session.io.out(`application/${name} restored\n`);
}

/** With `wanted`, every folder counts for its board. Otherwise one that only goes with shared claims stays with them. */
async function splitData(session: ObjectSession, data: ApplicationData, wanted: string | undefined) {
  const present = await list(session, persistentVolumeClaimResource, {}, data.namespace);
  const owners = new Map(present.map((claim) => [claim.metadata.name, ownBoardOf(claim)]));
  const claims = Map.groupBy(data.claims, (name) => owners.get(name));
  const ownBoards = [...claims.keys()].filter((board) => board !== undefined);
  const isOfBoards = ({ boards }: ApplicationData["folders"][number]) =>
    wanted !== undefined || (ownBoards.length > 0 && boards.length > (claims.has(undefined) ? 1 : 0));
  // No pod of a stopped application shows where its folders are.
  const likelyBoards = wanted === undefined && claims.has(undefined) ? [] : ownBoards;
  const placed = data.folders.map(({ path, boards }) => ({ path, boards: boards.length > 0 ? boards : likelyBoards }));
  const folders = placed.filter(isOfBoards);
  const partOf = (board: string): DataPart => ({
    ...data,
    board,
    claims: claims.get(board) ?? [],
    folders: folders.filter(({ boards }) => boards.includes(board)).map(({ path }) => ({ path, boards: [board] })),
  });
  const names = [...new Set([...ownBoards, ...folders.flatMap(({ boards }) => boards)])].sort();
  const shared = {
    ...data,
    claims: claims.get(undefined) ?? [],
    folders: placed.filter((each) => !isOfBoards(each)),
  };
  return { shared, boards: new Map(names.map((board) => [board, partOf(board)])) };
}

function isEmpty({ claims, folders }: ApplicationData): boolean {
  return claims.length + folders.length === 0;
}

/** Restores the shared data, and then board after board. Returns the boards that were missed. */
async function restoreEverywhere(
  session: ObjectSession,
  source: ScheduleBackups,
  parts: readonly DataPart[],
  flags: ClaimFlags,
): Promise<string[]> {
  const { id } = chooseScheduleBackup(source, flags.backup, () => false);
  const history = listBackupsUpTo(source.backups, id);
  const saved = new Map<string | undefined, { readonly part: DataPart; readonly backup: string | undefined }>();
  for (const part of parts) {
    const keys = listSavedKeys(history, part);
    // No backup may have all boards, so a named one stands for its time.
    const atThatTime = history.find((each) => containsAllClaims(each, keys))?.id ?? id;
    if (keys.length > 0) saved.set(part.board, { part, backup: flags.backup && atThatTime });
  }
  if (saved.size === 0)
    throw new UsageError(`no backup up to ${id} has data of ${parts[0]?.name}: see \`bramble backup list\``);
  const unsaved = parts.filter((part) => !isEmpty(part) && !saved.has(part.board));
  if (unsaved.length > 0)
    session.io.err(
      `Warning: no backup has the data of ${formatBoardNames(unsaved.map(({ board, claims }) => board ?? (claims.join(", ") || "its folders")))}, so it stays as it is\n`,
    );
  const restore = async (board: string | undefined) => {
    const { part, backup } = saved.get(board) ?? {};
    if (part !== undefined) await restorePart(session, source, part, { ...flags, backup });
  };
  const boards = await sortOutBoards(
    session,
    [...saved.keys()].filter((board) => board !== undefined),
  );
  await restore(undefined);
  return restoreBoards(session, boards, restore);
}

/** Restores data that must come from one backup. */
async function restorePart(session: ObjectSession, source: ScheduleBackups, data: DataPart, flags: ClaimFlags) {
  const { io } = session;
  const { namespace, folders } = data;
  const claims = data.claims.map((claim) => `${namespace}/${claim}`);
  const present = folders.flatMap(({ path, boards }) => boards.map((board) => pathKey({ board, path })));
  if (flags.backup === undefined) refuseNewBeginning(source, [...claims, ...present]);
  const { backup, keys, history } = chooseWholeBackup(source, data, flags.backup);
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
    const to = data.board ?? flags.to ?? findNewBoard([key, ...others], data);
    steps.push(await prepareRestore(session, choice, { ...flags, ...(to !== undefined && { to }) }));
  }
  io.err(`Restoring ${keys.join(", ")} from the backup ${backup.id} of ${formatTime(backup.timeMs)}.\n`);
  warnOfNewerBackup(io, describeNewerBackup(history, backup, keys));
  if (!areSavedAtOneMoment(backup, keys))
    io.err(
      `Warning: the backup ${backup.id} has not saved them at one moment, so check that their data fits together\n`,
    );
  for (const newer of steps.flatMap(({ newerData }) => newerData)) io.err(`Warning: ${newer}\n`);
  for (const step of steps) await step.run();
}

/** The claim that ties pods to a board has no data, and other projects may use it. It comes along only if its board is lost. */
async function listNeededClaims(session: ObjectSession, { namespace, claims }: ApplicationData, { to }: ClaimFlags) {
  const needed = claims.filter((name) => !isBoardClaim(name));
  for (const name of claims.filter(isBoardClaim)) {
    const claim = await findClaim(session, { namespace, name });
    if (to !== undefined || isConditionTrue(claim?.status.conditions, dataMissingCondition)) needed.push(name);
  }
  return needed;
}

/** Chooses the backup `id`, or the newest one that has all of the application's data that the schedule has ever saved. */
function chooseWholeBackup(source: ScheduleBackups, data: DataPart, id: string | undefined) {
  const claims = new Set(data.claims.map((claim) => `${data.namespace}/${claim}`));
  const isWanted = (key: string) =>
    claims.has(claimKeyOfFormerFolder(key) ?? key) ||
    data.folders.some(({ path }) => isFolderKey(key, path, data.board));
  const name = data.board === undefined ? data.name : `${data.name} on ${data.board}`;
  const newest = chooseScheduleBackup(source, id, isWanted);
  const history = listBackupsUpTo(source.backups, newest.id);
  const keys = listSavedKeys(history, data);
  if (keys.length === 0) {
    const foreign = source.backups.find(({ claims }) => claims.some(({ claim }) => isWanted(claim)));
    const remedy =
      foreign === undefined ? "see `bramble backup list`" : `to use a backup that has, add --backup ${foreign.id}`;
    throw new UsageError(`no backup up to ${newest.id} has data of ${name}: ${remedy}`);
  }
  const whole = history.find((each) => containsAllClaims(each, keys));
  if (whole !== undefined && (id === undefined || whole === newest)) return { backup: whole, keys, history };
  const lacking = keys.filter((key) => findSavedClaim(newest, key) === undefined);
  const remedy = whole === undefined ? "" : `add --backup ${whole.id}, which has all of it, or `;
  throw new UsageError(
    `the backup ${newest.id} lacks ${lacking.join(", ")}, so ${name} would get data of different times: ${remedy}restore its parts with \`bramble backup restore claim NAME --only\``,
  );
}

/** A folder counts on the boards of its pods. If it was never saved there, it comes from where it was saved last. */
function listSavedKeys(history: readonly Backup[], { namespace, claims, folders, board }: DataPart): string[] {
  const isSaved = (key: string) => history.some((backup) => findSavedClaim(backup, key) !== undefined);
  const ofFolders = folders.flatMap(({ path, boards }) => {
    const own = boards.map((each) => pathKey({ board: each, path })).filter(isSaved);
    if (own.length > 0 || board !== undefined) return own;
    const all = history.values().flatMap((backup) => backup.claims);
    return all.find(({ claim }) => isFolderKey(claim, path, undefined))?.claim ?? [];
  });
  return [...claims.map((claim) => `${namespace}/${claim}`).filter(isSaved), ...ofFolders];
}

function isFolderKey(key: string, path: string, board: string | undefined): boolean {
  const place = parsePathKey(key);
  return place?.path === path && place.board === (board ?? place.board);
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
