/** Backs up an application's data, by a run of the BackupSchedule that covers its claims. */

import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { podResource } from "#api/kinds/pod.ts";
import type { Volume } from "#api/kinds/volume.ts";
import { isBoardClaim } from "#api/rules/applications/board-claim.ts";
import type { Application } from "#api/rules/applications/find-applications.ts";
import { findPodTemplate } from "#api/rules/applications/object-uses.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { ownBoardOf, perBoardVolumeOf } from "#api/rules/volumes/per-board-claims.ts";
import { hasStatus, httpStatus } from "#api/send-request.ts";
import { list, type RequestSession, read, warn } from "#api/typed-requests.ts";
import { type BackupSchedule, backupScheduleResource } from "#capabilities/backups/contract/backup-schedule.ts";
import { isPathSelected, isSelectedForBackup } from "#capabilities/backups/contract/claim-backup.ts";
import { noScheduleText, requestBackup } from "#capabilities/backups/contract/request-backup.ts";
import { statusEntriesByKey } from "#capabilities/backups/contract/source-entries.ts";
import { writableHostPath, writableHostPaths } from "#capabilities/volumes/contract/host-paths.ts";
import { UsageError } from "#lib/errors.ts";
import { readFormerFolder } from "#migrations/contract/former-folders.ts";

/** Lists the claims with the application's data, also those that it shares. */
export function listDataClaims({ parts, shared }: Pick<Application, "parts" | "shared">): PlainObject[] {
  return [...parts, ...shared.map(({ object }) => object)].filter(
    ({ kind, metadata }) => kind === "PersistentVolumeClaim" && !isBoardClaim(metadata.name),
  );
}

/** Lists the paths of boards that the application's templates write to. A folder that has become a claim is none. */
export function listDataFolders({
  namespace,
  workloads,
  parts,
  shared,
}: Pick<Application, "namespace" | "workloads" | "parts" | "shared">): string[] {
  const claimed = new Set(listDataClaims({ parts, shared }).flatMap((claim) => perBoardVolumeOf(claim) ?? []));
  const isPath = (volume: Volume) => !claimed.has(readFormerFolder(volume, namespace) ?? "");
  const paths = workloads
    .flatMap((workload) => findPodTemplate(workload) ?? [])
    .flatMap((template) =>
      (template.spec.volumes ?? []).filter(isPath).flatMap((volume) => writableHostPath(template, volume) ?? []),
    );
  return Array.from(new Set(paths));
}

/** Adds to each folder the boards on which the namespace's pods mount it. */
export async function locateDataFolders(session: RequestSession, application: Application) {
  const paths = listDataFolders(application);
  const pods = paths.length === 0 ? [] : await list(session, podResource, {}, application.namespace);
  const mounted = pods.flatMap(writableHostPaths);
  return paths.map((path) => ({
    path,
    boards: Array.from(new Set(mounted.filter((each) => each.path === path).map(({ board }) => board))),
  }));
}

/** Waits for the end of the run, which also saves the schedule's other claims. Throws `UsageError` unless all is saved. */
export async function backUpApplication(
  session: RequestSession,
  application: Application,
  scheduleName?: string,
): Promise<void> {
  try {
    const schedules = await list(session, backupScheduleResource);
    const named = schedules.filter(({ metadata }) => (scheduleName ?? metadata.name) === metadata.name);
    if (named.length === 0)
      throw new UsageError(scheduleName === undefined ? noScheduleText : `there is no BackupSchedule ${scheduleName}`);
    const folders = await locateDataFolders(session, application);
    const { name } = chooseSchedule(named, application, folders).metadata;
    await requestBackup(session, name);
    requireSavedBoard(await read(session, backupScheduleResource, name), application);
    for (const { path } of folders.filter(({ boards }) => boards.length === 0))
      warn(session.io, `the folder ${path} is not in this backup, because no pod mounts it now`);
  } catch (cause) {
    if (!hasStatus(cause, httpStatus.forbidden)) throw cause;
    throw new UsageError(
      `you may not start a backup, because a run is for the whole fleet: ask an administrator, or save a claim of ${application.name} to a file with \`bramble volume save\``,
      { cause },
    );
  }
}

/** A run succeeds without the boards that are away or metered. For this application, that must not be all of them. */
function requireSavedBoard({ status }: BackupSchedule, application: Application): void {
  const entries = listDataClaims(application)
    .filter((claim) => ownBoardOf(claim) !== undefined)
    .flatMap(({ metadata }) => statusEntriesByKey(status).get(`${metadata.namespace}/${metadata.name}`) ?? []);
  if (entries.length > 0 && entries.every(({ reason }) => reason !== undefined))
    throw new UsageError(`the backup has no board's own claims of ${application.name}, for the reasons above`);
}

/** Chooses the first schedule that covers all claims and folders of the application. Throws `UsageError`. */
function chooseSchedule(
  schedules: readonly BackupSchedule[],
  application: Application,
  folders: readonly { readonly path: string; readonly boards: readonly string[] }[],
): BackupSchedule {
  const claims = listDataClaims(application).map((claim) => persistentVolumeClaimResource.schema.parse(claim));
  const listLeftOut = ({ spec }: BackupSchedule) => claims.filter((claim) => !isSelectedForBackup(spec, claim));
  const listUnsavedPaths = ({ spec }: BackupSchedule) =>
    folders
      .filter(({ path, boards }) =>
        boards.some((board) => !isPathSelected(spec, { board, path }, application.namespace)),
      )
      .map(({ path }) => path);
  const withClaims = schedules.filter((schedule) => listLeftOut(schedule).length === 0);
  const chosen = withClaims.find((schedule) => listUnsavedPaths(schedule).length === 0);
  if (chosen !== undefined) return chosen;
  const [closest] = withClaims;
  if (closest !== undefined) {
    throw new UsageError(
      `${application.name} has data in ${listUnsavedPaths(closest).join(", ")}, which the schedule ${closest.metadata.name} leaves out: change its spec.exclude or spec.claims, or save only the rest with \`bramble backup now\``,
    );
  }
  const gaps = schedules.map(
    (schedule) => `${schedule.metadata.name} leaves out the claim ${listLeftOut(schedule)[0]?.metadata.name}`,
  );
  throw new UsageError(
    `no BackupSchedule covers the data of ${application.name} (${gaps.join("; ")}): change its spec.claims or spec.exclude`,
  );
}
