import { z } from "zod";
import { defineResource } from "#api/define-resource.ts";
import { parseCronSchedule } from "#api/kinds/batch/cron-schedule.ts";
import { conditionSchema, findCondition } from "#api/meta/condition.ts";
import { labelSelectorSchema } from "#api/meta/label-selector.ts";
import { objectMetaSchema } from "#api/meta/object-meta.ts";
import {
  define,
  definitionPrefix,
  flag,
  int32,
  int32Value,
  int64,
  mapList,
  requiredText,
  text,
  textList,
} from "#api/meta/schema.ts";
import { time } from "#api/meta/time.ts";
import { typeMeta } from "#api/meta/type-meta.ts";
import { ageColumn, formatAge, nameColumn } from "#api/printing.ts";
import type { Resource } from "#api/resource.ts";
import { isTimeZone } from "#api/rules/cron-job/time-zone.ts";
import { type Cause, forbidden, invalid, required } from "#api/validation/cause.ts";
import { validateEach, validateText } from "#api/validation/checks.ts";
import { validateLabelSelector } from "#api/validation/label-selector.ts";
import { dnsLabel, dnsSubdomain } from "#api/validation/names.ts";
import { brambleGroup } from "#capabilities/monitoring/contract/destination.ts";
import { destinationNamespace } from "#capabilities/monitoring/contract/destination-settings.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import { parseRepository } from "./repository-address.ts";

const prefix = definitionPrefix.bramble;

/** The condition that is true if the last run saved everything. Otherwise its message has cause and remedy. */
export const backedUpCondition = "BackedUp";
/** The reason of that condition if nothing has failed, but some data had to wait, as on a board that is away. */
export const partlySavedReason = "PartlySaved";
/** A reason of `BackedUp`: a stolen board could open the repository, so the fleet's present state was left out. */
export const exposedReason = "RepositoryExposed";
/** Reasons for which a board's own claims are not saved. None of them fails the run. */
export const offlineReason = "BoardOffline";
export const unfinishedReason = "Unfinished";
export const meteredReason = "Metered";
export const removedReason = "BoardRemoved";
/** The result of the last check of the repository. */
export const readableCondition = "Readable";
/** Present while claims or paths have begun anew beside another fleet's backups of them, and no person has decided. */
export const olderBackupsCondition = "OlderBackups";
/** On a schedule: each new value starts a backup. */
export const backupNowAnnotation = "bramble.io/backup-now";
/** On a schedule: comma-separated IDs of backups that no longer need to be kept for their former data. */
export const releasedBackupsAnnotation = "bramble.io/released-backups";

const specSchema = define(
  `${prefix}.BackupScheduleSpec`,
  "What is saved, where and when.",
  {
    repository: requiredText,
    board: text,
    allowSystemDisk: flag,
    secretName: requiredText,
    schedule: requiredText.default("0 3 * * *"),
    timeZone: text,
    suspend: flag,
    keep: define(
      `${prefix}.BackupRetention`,
      "How many backups are kept, of the state and of each claim. A backup stays if any of the rules keeps it. Requested backups push out no scheduled ones.",
      { last: int32Value.default(lifetimes.backups.countMax), daily: int32, weekly: int32, monthly: int32 },
      {
        last: "The newest backups.",
        daily: "The number of days for which the last backup of the day is kept. Days without a backup do not count.",
        weekly: "The same for weeks.",
        monthly: "The same for months.",
      },
    ).prefault({}),
    claims: define(
      `${prefix}.BackupClaims`,
      "The claims that are saved.",
      { namespaces: textList, selector: labelSelectorSchema.optional() },
      { namespaces: "Only the claims and folders of these namespaces.", selector: "Only claims with these labels." },
    ).optional(),
    includeMetered: flag,
    exclude: textList,
    hostPaths: textList,
    maxPauseSeconds: int32Value.default(30),
    checkEveryDays: int32Value.default(7),
  },
  {
    repository:
      "A restic repository: `/mnt/usb/backups`, `sftp:user@nas:/backups` or `s3:https://server/bucket`. It is created if there is none.",
    board: "The board with the disk. For a server: the board that saves the state and maintains the repository.",
    allowSystemDisk: "Allows a path on the disk that has the board's system or its volumes.",
    secretName: `A Secret in ${destinationNamespace} with the key \`password\`. SFTP also needs \`ssh-privatekey\` and \`known_hosts\`; S3 needs \`access-key-id\` and \`secret-access-key\`, and may have \`region\` and \`ca.crt\`.`,
    schedule: "Minute, hour, day, month and weekday, as for a CronJob.",
    timeZone: "The zone of the schedule, such as `Europe/Berlin`; UTC by default.",
    suspend: "Makes backups only on request.",
    keep: "How many backups are kept.",
    claims: "The claims that are saved; all by default.",
    includeMetered: "Also saves the own claims and folders of metered boards, whose changes then cross their links.",
    exclude:
      "Data that is not saved: a claim as `NAMESPACE/NAME`, or the folders at or below a path, such as `/srv/media`, `shed:/srv/media` or `nas:/export`.",
    hostPaths:
      "Directories, such as `/srv` or `shed:/srv`, below which folders are saved in any case: also through a symbolic link, from a metered board, or for a namespace that `claims` leaves out.",
    maxPauseSeconds: "The longest time for which a claim's pods are paused. With 0 they never are.",
    checkEveryDays: "The time between two checks of the repository.",
  },
);
export type BackupScheduleSpec = z.infer<typeof specSchema>;

const sourceFields = {
  time,
  bytes: int64,
  pausedMs: int64,
  reason: text,
  message: text,
  formerBackups: textList,
  olderBackup: text,
};
const sourceDescriptions = {
  time: "Its newest backup has everything that was written before this time.",
  pausedMs: "How long its pods were paused for that backup.",
  reason: "Why the last run did not save it.",
  formerBackups: "Backups that are kept because the claim or path later started again without their data.",
  olderBackup: "Another fleet's backup with older data of this name, until a person has restored or released that.",
};
export type BackedUpSource = z.infer<z.ZodObject<typeof sourceFields>>;

const claimStatusSchema = define(
  `${prefix}.BackedUpClaim`,
  "A chosen claim.",
  { namespace: requiredText, name: requiredText, ...sourceFields, backup: text, position: text },
  {
    ...sourceDescriptions,
    backup: "The ID of its newest backup.",
    position: "The position of its data in that backup.",
  },
);

const pathStatusSchema = define(
  `${prefix}.BackedUpPath`,
  "A chosen path of a board.",
  { board: requiredText, path: requiredText, ...sourceFields },
  sourceDescriptions,
);

const boardStatusSchema = define(
  `${prefix}.BackedUpBoard`,
  "A board whose own claims are not all saved, or whose repository has a problem.",
  { name: requiredText, reason: text, since: time, time, repositoryProblem: text, isDamaged: flag },
  {
    reason: `Why the last run did not save them: \`${offlineReason}\`, \`${unfinishedReason}\`, \`${meteredReason}\`, \`${removedReason}\`, or the reason of one of its claims.`,
    since: "The first of the runs that have missed it.",
    time: "The time of the oldest backup on which its unsaved claims depend. Absent if one has no backup.",
    repositoryProblem: "Why its repository has failed its check, or still has old backups.",
    isDamaged: "None of its backups is removed until all its data has passed a check.",
  },
);
export type BackedUpBoard = z.infer<typeof boardStatusSchema>;

const backupScheduleSchema = define(
  `${prefix}.BackupSchedule`,
  "Backups of the fleet's state and of claims, in a restic repository.",
  {
    ...typeMeta("bramble.io/v1", "BackupSchedule"),
    metadata: objectMetaSchema,
    spec: specSchema,
    status: define(
      `${prefix}.BackupScheduleStatus`,
      "What has been saved.",
      {
        observedGeneration: int64,
        request: text,
        repository: text,
        board: text,
        running: text,
        lastBackup: text,
        lastBackupTime: time,
        rekey: text,
        staleTime: time,
        lastCheckTime: time,
        claims: z.array(claimStatusSchema).optional(),
        hostPaths: z.array(pathStatusSchema).optional(),
        boards: z.array(boardStatusSchema).optional(),
        conditions: mapList(conditionSchema, "type").optional(),
      },
      {
        request: `The last value of the annotation \`${backupNowAnnotation}\` that was acted on.`,
        repository: "The place at which a repository was found. No new one is created there.",
        board: "The board that maintains the repository.",
        running: "The current step of a run.",
        lastBackup: "The ID of the newest backup.",
        lastBackupTime: "The start time of the last run that covered all claims and produced a backup.",
        rekey: "The ID of the CA at that run, if the fleet had been rekeyed. Another CA makes a backup due.",
        staleTime: "From this time on, that backup is too old.",
        boards: "The boards whose own claims are not all saved, or whose repositories have a problem.",
        conditions: "`BackedUp`, `Readable` and `OlderBackups`.",
      },
    ).default({}),
  },
  { spec: "What is saved, where and when.", status: "What has been saved." },
);
export type BackupSchedule = z.infer<typeof backupScheduleSchema>;

/** Formats a repository's location as `shed:/mnt/usb/backups`, or as the address of its server. */
export function formatRepositoryLocation({
  repository,
  board,
}: Pick<BackupScheduleSpec, "repository" | "board">): string {
  return repository.startsWith("/") ? `${board}:${repository}` : repository;
}

/** Returns the schedule's failed condition, or else its `BackedUp` condition. */
export function mostImportantCondition({ status: { conditions } }: BackupSchedule) {
  const [backedUp, readable] = [backedUpCondition, readableCondition].map((type) => findCondition(conditions, type));
  return backedUp?.status !== "False" && readable?.status === "False" ? readable : backedUp;
}

/** The merge patch of a schedule that starts a backup. */
export function buildBackupNowPatch(nowMs: number): object {
  return { metadata: { annotations: { [backupNowAnnotation]: new Date(nowMs).toISOString() } } };
}

/** Whether a requested backup has yet to end. While the clock is not set, none begins, and the condition has the cause. */
export function isBackupRequested(schedule: BackupSchedule): boolean {
  const { request, running } = schedule.status;
  if (mostImportantCondition(schedule)?.reason === "ClockNotSet" && running === undefined) return false;
  return request !== (schedule.metadata.annotations?.[backupNowAnnotation] ?? request);
}

export const backupScheduleResource: Resource<BackupSchedule> = defineResource<BackupSchedule>({
  ...brambleGroup,
  kind: "BackupSchedule",
  plural: "backupschedules",
  usedBy: "the leader tells the boards to save the state and the claims",
  namespaced: false,
  schema: backupScheduleSchema,
  columns: [
    nameColumn,
    { name: "Schedule", description: "When backups are made.", cell: ({ spec }) => spec.schedule },
    {
      name: "Repository",
      description: "Where the backups are stored.",
      wide: true,
      cell: ({ spec }) => formatRepositoryLocation(spec),
    },
    {
      name: "Last Backup",
      description: "The time since the last backup.",
      cell: ({ status }, nowMs) =>
        status.lastBackupTime === undefined ? "<none>" : formatAge(status.lastBackupTime, nowMs),
      values: { "Last Backup": ({ status }) => status.lastBackupTime },
    },
    {
      name: "State",
      description: "The state, in one word.",
      cell: (each) =>
        each.status.running === undefined ? (mostImportantCondition(each)?.reason ?? "Pending") : "Running",
    },
    ageColumn,
    {
      name: "Message",
      description: "What was done, or what to do.",
      cell: (each) => each.status.running ?? mostImportantCondition(each)?.message ?? "",
    },
  ],
  desired: ({ spec }) => spec,
  initialStatus: () => ({}),
  validate: ({ spec }) => validateSpec(spec),
});

function validateSpec(spec: BackupScheduleSpec): Cause[] {
  const { keep, claims, timeZone } = spec;
  const address = parseRepository(spec.repository);
  const validateRange = (path: string, value: number | undefined, min: number, max: number) =>
    value !== undefined && (value < min || value > max) ? [invalid(path, value, `must be ${min} to ${max}`)] : [];
  return [
    ...(typeof address === "string" ? [forbidden("spec.repository", address)] : []),
    ...(spec.repository.startsWith("/") && spec.board === undefined
      ? [required("spec.board", "the board that has the disk")]
      : []),
    ...validateText(spec.board, dnsSubdomain, "spec.board"),
    ...validateText(spec.secretName, dnsSubdomain, "spec.secretName"),
    ...validateText(spec.schedule, checkCronSchedule, "spec.schedule"),
    ...(timeZone === undefined || isTimeZone(timeZone)
      ? []
      : [invalid("spec.timeZone", timeZone, "unknown time zone")]),
    ...validateRange("spec.keep.last", keep.last, 1, 1_000),
    ...(["daily", "weekly", "monthly"] as const).flatMap((rule) =>
      validateRange(`spec.keep.${rule}`, keep[rule], 0, 1_000),
    ),
    ...validateEach(claims?.namespaces, "spec.claims.namespaces", (name, path) => validateText(name, dnsLabel, path)),
    ...validateLabelSelector(claims?.selector, "spec.claims.selector"),
    ...validateEach(spec.hostPaths, "spec.hostPaths", (entry, path) => validateText(entry, checkHostPathEntry, path)),
    ...validateEach(spec.exclude, "spec.exclude", (entry, path) => validateText(entry, checkExcludedEntry, path)),
    ...validateRange("spec.maxPauseSeconds", spec.maxPauseSeconds, 0, 55),
    ...validateRange("spec.checkEveryDays", spec.checkEveryDays, 1, 365),
  ];
}

function checkHostPathEntry(entry: string): string | undefined {
  const [, board, path = ""] = /^(?:([^:/]+):)?(.*)$/s.exec(entry) ?? [];
  if (!path.startsWith("/") || path.split("/").includes(".."))
    return 'must be an absolute path without "..", perhaps after the name of a board and a colon';
  return board === undefined ? undefined : dnsSubdomain(board);
}

function checkExcludedEntry(entry: string): string | undefined {
  if (/^[a-z\d-]+\/[a-z\d.-]+$/.test(entry) || checkHostPathEntry(entry) === undefined) return undefined;
  return "must be a claim as NAMESPACE/NAME, or an absolute path, perhaps after the name of a board and a colon";
}

function checkCronSchedule(text: string): string | undefined {
  const schedule = parseCronSchedule(text);
  if (typeof schedule === "string") return schedule;
  return "pattern" in schedule && schedule.isNever ? "names a date that does not exist" : undefined;
}
