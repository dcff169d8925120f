/** Makes a board save one group of claims and paths in one pause, or returns for each member why it was not saved. */

import { holdAnnotation } from "#api/volume-names.ts";
import { copyEmptyAnnotation, getCopySettings } from "#capabilities/volumes/contract/copy-settings.ts";
import { isDataBehind } from "#capabilities/volumes/contract/data-instances.ts";
import { isWithin } from "#lib/is-within.ts";
import type { SavedClaim } from "../contract/backup-catalogue.ts";
import {
  BackupError,
  type GroupMember,
  type JobResult,
  type Meet,
  type SnapshotLabels,
} from "../contract/backup-jobs.ts";
import type { BackupScheduleSpec } from "../contract/backup-schedule.ts";
import { readRestoreRequest } from "../contract/restoring.ts";
import { formatPathRestoreCommand } from "../contract/saved-paths.ts";
import { claimDataId } from "./former-data.ts";
import { byHandReason, notCreatedReason, restoringReason } from "./plan.ts";
import type { RepositorySession } from "./repository-session.ts";
import { type ClaimSource, namespacedClaimName, type PathSource, type Source } from "./sources.ts";

export interface SourceSave {
  readonly source: Source;
  /** The newest backup of this claim or path. */
  readonly parent: SavedClaim | undefined;
  /** The newest backup of this claim or path has files. */
  readonly hadFiles: boolean;
  readonly labels: SnapshotLabels;
}

export interface GroupSave {
  readonly spec: BackupScheduleSpec;
  readonly members: readonly SourceSave[];
  /** Nothing is saved, and no pod is paused, unless all members can be saved. */
  readonly needsAll: boolean;
  /** True if empty paths may be saved. The schedule's `copyEmptyAnnotation` sets it: paths have no annotations. */
  readonly allowsEmptyPaths: boolean;
  /** The board saves into its own repository. */
  readonly hasOwnRepository: boolean;
  /** Ends a job on that repository. Its reason is the outcome. */
  readonly signal?: AbortSignal | undefined;
  /** Set if other boards save the rest of the group in the same pause. */
  readonly meet?: Meet;
}

export interface SavedSource {
  readonly saved: SavedClaim;
  readonly pausedMs: number;
  /** Whether the pause has lasted until the group's other boards had paused too. */
  readonly hasMet: boolean;
}

export type SaveOutcome = SavedSource | BackupError;

/** Saves a group, and returns the outcomes by key. With `needsAll`, skipped members have none. Rejects if aborted. */
export async function saveGroup(session: RepositorySession, order: GroupSave): Promise<Map<string, SaveOutcome>> {
  const outcomes = new Map<string, SaveOutcome>();
  const ready: (SourceSave & { readonly member: GroupMember })[] = [];
  for (const each of order.members) {
    const member = toGroupMember(each, order);
    if (member instanceof BackupError) outcomes.set(each.source.key, member);
    else ready.push({ ...each, member });
  }
  if (order.needsAll && outcomes.size > 0) return outcomes;
  const board = ready[0]?.source.board;
  if (board === undefined) return outcomes;
  const members = ready.map(({ member }) => member);
  const result = await runSaveJob(session, board, members, order);
  for (const [index, each] of ready.entries()) {
    const { source } = each;
    const outcome = result.members[index];
    if (outcome?.type === "failed") outcomes.set(source.key, addAdviceToError(each, outcome));
    if (outcome?.type !== "saved") continue;
    const { snapshot, files, bytes, position } = outcome;
    const origin = source.type === "claim" ? claimDataId(source.claim) : outcome.origin;
    outcomes.set(source.key, {
      saved: { claim: source.key, snapshot, files, bytes, origin, position, ...(order.hasOwnRepository && { board }) },
      pausedMs: result.pausedMs,
      hasMet: result.hasMet === true,
    });
  }
  return outcomes;
}

/** Runs the save job on a board. */
async function runSaveJob(
  main: RepositorySession,
  board: string,
  wanted: GroupMember[],
  { spec, needsAll, meet, hasOwnRepository, signal }: GroupSave,
): Promise<JobResult<"saveGroup">> {
  const pauseMsMax = spec.maxPauseSeconds * 1_000;
  try {
    const present = hasOwnRepository ? await main.openBoard(board) : undefined;
    using own = hasOwnRepository ? await main.ofBoard(board, signal) : undefined;
    const session = own ?? main;
    // restic refuses a parent that is missing, as in a repository that was deleted.
    const members = wanted.map((each) =>
      present?.has(each.parent ?? "") === false ? { ...each, parent: null } : each,
    );
    const [first] = members;
    if (meet !== undefined)
      return await session.runJob(board, { type: "saveGroup", members, needsAll, pauseMsMax, isJoint: true }, meet);
    if (members.length > 1 || first?.type !== "claim")
      return await session.runJob(board, { type: "saveGroup", members, needsAll, pauseMsMax });
    const { pausedMs, ...taken } = await session.runJob(board, { ...first, type: "saveClaim", pauseMsMax });
    return { members: [{ type: "saved", ...taken }], pausedMs };
  } catch (thrown) {
    if (!(thrown instanceof BackupError)) throw thrown;
    const { reason, message } = thrown;
    return { members: wanted.map(() => ({ type: "failed", reason, message })), pausedMs: 0 };
  }
}

function toGroupMember({ source, parent, hadFiles, labels }: SourceSave, order: GroupSave): GroupMember | BackupError {
  const target = source.type === "claim" ? claimJobFields(source) : pathJobFields(source, order);
  if (target instanceof BackupError) return target;
  const isEmptyAllowed =
    source.type === "claim" ? getCopySettings(source.claim, undefined).mayBeEmpty : order.allowsEmptyPaths;
  const isInSameRepository = parent?.board === (order.hasOwnRepository ? source.board : undefined);
  const snapshot = isInSameRepository ? parent?.snapshot : undefined;
  return { ...target, labels, parent: snapshot ?? null, mayBeEmpty: !hadFiles || isEmptyAllowed };
}

function claimJobFields(source: ClaimSource) {
  const { claim, volume, board } = source;
  const hold = claim.metadata.annotations?.[holdAnnotation];
  if (readRestoreRequest(claim) !== undefined)
    return new BackupError(restoringReason, "it waits for its data from a backup");
  if (isDataBehind(claim))
    return new BackupError(
      "DataBehind",
      `its volume may not have its newest data: see \`bramble describe pvc ${claim.metadata.name} -n ${claim.metadata.namespace}\``,
    );
  if (hold !== undefined)
    return new BackupError("ClaimBusy", `it is being copied (${hold}): wait until that has finished`);
  if (volume === undefined)
    return new BackupError(
      "VolumeMissing",
      "its PersistentVolume is gone, or serves another claim: delete the claim, and restore it",
    );
  const path = volume.spec.local?.path;
  if (board === undefined || path === undefined)
    return new BackupError(
      byHandReason,
      `its volume is no folder of a board: save its data yourself, and add ${source.key} to the schedule's spec.exclude`,
    );
  return { type: "claim" as const, claim: namespacedClaimName(source), volume: volume.metadata.name, path };
}

function pathJobFields({ board, path, root, claim }: PathSource, { spec }: GroupSave) {
  if (board === spec.board && isWithin(spec.repository, path))
    return new BackupError("HasRepository", "it contains the repository: move that, or add the path to spec.exclude");
  return { type: "path" as const, path, root, claim };
}

function addAdviceToError(
  { source, hadFiles }: SourceSave,
  { reason, message }: Pick<BackupError, "reason" | "message">,
): BackupError {
  if (reason !== "VolumeEmpty" && reason !== "PathMissing") return new BackupError(reason, message);
  if (source.type === "claim") {
    const { name, namespace } = namespacedClaimName(source);
    const remedy = `restore it with \`bramble backup restore claim ${name} -n ${namespace}\`, or annotate it with ${copyEmptyAnnotation}=true`;
    return new BackupError(reason, `${message}: ${remedy}`);
  }
  if (!hadFiles && source.isOnlyOfRuns === true)
    return new BackupError(notCreatedReason, "no run of its BoardJob has created it yet");
  if (!hadFiles) return new BackupError(reason, `${message}: see the events of its pods`);
  const remedy = `mount its disk, or restore it with \`${formatPathRestoreCommand(source)}\``;
  const allowing = reason === "VolumeEmpty" ? `, or annotate the schedule with ${copyEmptyAnnotation}=true` : "";
  return new BackupError(reason, `${message}: ${remedy}${allowing}`);
}
