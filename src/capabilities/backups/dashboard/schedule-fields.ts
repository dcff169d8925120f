/** Converts between the form of a schedule and its objects. Pure. */

import { labelSelectorText } from "#api/selectors/label-selector.ts";
import { destinationNamespace } from "#capabilities/monitoring/contract/destination-settings.ts";
import type { PlannedChange } from "#dashboard/link/planned-change.ts";
import { readTimeZone } from "#dashboard/state/read-time-zone.ts";
import { UsageError } from "#lib/errors.ts";
import { type CredentialKey, neededCredentials } from "../contract/backup-credentials.ts";
import type { BackupSchedule, BackupScheduleSpec } from "../contract/backup-schedule.ts";
import { parseRepository } from "../contract/repository-address.ts";

export interface ScheduleFields {
  readonly name: string;
  readonly target: "disk" | "sftp" | "s3";
  readonly board: string;
  readonly diskPath: string;
  readonly allowSystemDisk: boolean;
  /** `user@host`, perhaps with `:port`. */
  readonly sftpLogin: string;
  readonly sftpPath: string;
  readonly s3Url: string;
  /** The keys of the Secret that the user has typed, apart from the password. */
  readonly credentials: Readonly<Partial<Record<CredentialKey, string>>>;
  readonly namespaces: string;
  readonly labels: string;
  readonly includeMetered: boolean;
  readonly exclude: readonly { readonly path: string }[];
  /** A key of `timePresets`, or `other` for `cron`, or `request` for a suspended schedule. */
  readonly when: string;
  readonly cron: string;
  readonly timeZone: string;
  readonly last: string;
  readonly daily: string;
  readonly weekly: string;
  readonly monthly: string;
  readonly maxPauseSeconds: string;
  readonly checkEveryDays: string;
  /** False while an existing schedule keeps its password. */
  readonly setsPassword: boolean;
  readonly password: string;
  readonly isPasswordKept: boolean;
}

export const timePresets: ReadonlyMap<string, string> = new Map([
  ["0 3 * * *", "Every night at 3:00"],
  ["0 */6 * * *", "Every six hours"],
  ["0 * * * *", "Every hour"],
  ["0 3 * * 0", "Every Sunday at 3:00"],
]);

const targetKeys: Readonly<Record<ScheduleFields["target"], readonly CredentialKey[]>> = {
  disk: [],
  sftp: ["ssh-privatekey", "known_hosts"],
  s3: ["access-key-id", "secret-access-key", "region", "ca.crt"],
};

const missingKeyTexts: Readonly<Partial<Record<CredentialKey, string>>> = {
  password: "The schedule's Secret has no password. Choose “Set another password”.",
  "ssh-privatekey": "Paste the private key.",
  known_hosts: "Paste the server's keys.",
  "access-key-id": "Enter the access key's ID.",
  "secret-access-key": "Enter the secret access key.",
};

const newSpec: BackupScheduleSpec = {
  repository: "",
  secretName: "",
  schedule: "0 3 * * *",
  keep: { last: 7 },
  maxPauseSeconds: 30,
  checkEveryDays: 7,
};

/** Returns the fields of a schedule, or those of a new one. */
export function readScheduleFields(schedule: BackupSchedule | undefined): ScheduleFields {
  const spec = schedule?.spec ?? newSpec;
  const preset = timePresets.has(spec.schedule) ? spec.schedule : "other";
  return {
    ...readPlaceFields(spec.repository),
    name: schedule?.metadata.name ?? "",
    board: spec.board ?? "",
    allowSystemDisk: spec.allowSystemDisk === true,
    credentials: {},
    namespaces: spec.claims?.namespaces?.join(", ") ?? "",
    labels: formatLabels(spec),
    includeMetered: spec.includeMetered === true,
    exclude: (spec.exclude ?? []).map((path) => ({ path })),
    when: spec.suspend === true ? "request" : preset,
    cron: spec.schedule,
    timeZone: spec.timeZone ?? "",
    last: String(spec.keep.last),
    daily: String(spec.keep.daily ?? ""),
    weekly: String(spec.keep.weekly ?? ""),
    monthly: String(spec.keep.monthly ?? ""),
    maxPauseSeconds: String(spec.maxPauseSeconds),
    checkEveryDays: String(spec.checkEveryDays),
    setsPassword: schedule === undefined,
    password: "",
    isPasswordKept: false,
  };
}

type PlaceFields = Pick<ScheduleFields, "target" | "diskPath" | "sftpLogin" | "sftpPath" | "s3Url">;

function readPlaceFields(repository: string): PlaceFields {
  const empty: PlaceFields = { target: "disk", diskPath: "", sftpLogin: "", sftpPath: "", s3Url: "" };
  const address = parseRepository(repository);
  if (typeof address === "string") return empty;
  if (address.type === "disk") return { ...empty, diskPath: address.path };
  if (address.type === "s3") return { ...empty, target: "s3", s3Url: repository.slice("s3:".length) };
  const host = address.host.includes(":") ? `[${address.host}]` : address.host;
  const port = address.port === 22 ? "" : `:${address.port}`;
  return { ...empty, target: "sftp", sftpLogin: `${address.user}@${host}${port}`, sftpPath: address.path };
}

function formatLabels({ claims }: BackupScheduleSpec): string {
  return claims?.selector === undefined ? "" : labelSelectorText(claims.selector);
}

export interface ScheduleContext {
  /** The schedule that is changed; undefined for a new one. */
  readonly schedule: BackupSchedule | undefined;
  /** The data of its Secret, in base64. */
  readonly stored: Readonly<Record<string, string>>;
  /** Makes the name of a new Secret unique. */
  readonly suffix: string;
}

/**
 * Plans the schedule and its Secret. A new password always gets a new Secret, because the former one may hold the only
 * copy of the password of earlier backups. Throws `UsageError`.
 */
export function planScheduleChanges(
  fields: ScheduleFields,
  { schedule, stored, suffix }: ScheduleContext,
): PlannedChange[] {
  const name = fields.name.trim();
  if (name === "") throw new UsageError("Enter a name for the schedule.");
  const before = schedule?.spec ?? newSpec;
  const secretName = fields.setsPassword ? `backups-${name}-${suffix}` : before.secretName;
  const spec = { ...buildSpec(fields, before), secretName };
  const stringData = collectCredentials(fields);
  const missing = neededCredentials(spec.repository).find((key) => !stringData[key] && !stored[key]);
  if (fields.setsPassword && !stringData.password) throw new UsageError("Enter a password.");
  if (missing !== undefined) throw new UsageError(missingKeyTexts[missing]);
  if (fields.setsPassword && !fields.isPasswordKept)
    throw new UsageError("Keep the password outside the fleet, and confirm that above.");

  const secret = { apiVersion: "v1", kind: "Secret" };
  const secretPlace = { namespace: destinationNamespace, name: secretName };
  const changes: PlannedChange[] = [];
  if (fields.setsPassword) {
    const { password: _former, ...data } = stored;
    changes.push({ type: "create", object: { ...secret, metadata: secretPlace, data, stringData } });
  } else if (Object.keys(stringData).length > 0) {
    changes.push({
      type: "update",
      target: { ...secret, ...secretPlace },
      change: (current) => ({ ...current, stringData }),
    });
  }
  const type = { apiVersion: "bramble.io/v1", kind: "BackupSchedule" };
  if (schedule === undefined) return [...changes, { type: "create", object: { ...type, metadata: { name }, spec } }];
  return [...changes, { type: "update", target: { ...type, name }, change: (current) => ({ ...current, spec }) }];
}

function collectCredentials(fields: ScheduleFields): Partial<Record<CredentialKey, string>> {
  const typed = targetKeys[fields.target].map((key) => [key, fields.credentials[key]?.trim()]);
  const password = ["password", fields.setsPassword && fields.password.trim()];
  return Object.fromEntries([password, ...typed].filter(([, text]) => text));
}

function buildSpec(fields: ScheduleFields, before: BackupScheduleSpec): BackupScheduleSpec {
  const repository = buildRepository(fields, before.repository);
  const namespaces = splitList(fields.namespaces);
  const selector = fields.labels === formatLabels(before) ? before.claims?.selector : parseLabels(fields.labels);
  const exclude = fields.exclude.map(({ path }) => path.trim()).filter((path) => path !== "");
  const spec: BackupScheduleSpec = {
    ...before,
    repository,
    board: fields.board || undefined,
    allowSystemDisk: (fields.target === "disk" && fields.allowSystemDisk) || undefined,
    schedule: timePresets.has(fields.when) ? fields.when : fields.cron.trim(),
    timeZone: readTimeZone(fields.timeZone),
    suspend: fields.when === "request" || undefined,
    keep: {
      last: parseCount(fields.last, "Last backups") ?? newSpec.keep.last,
      daily: parseCount(fields.daily, "Daily"),
      weekly: parseCount(fields.weekly, "Weekly"),
      monthly: parseCount(fields.monthly, "Monthly"),
    },
    claims:
      namespaces.length === 0 && selector === undefined
        ? undefined
        : { namespaces: namespaces.length === 0 ? undefined : namespaces, selector },
    includeMetered: fields.includeMetered || undefined,
    exclude: exclude.length === 0 ? undefined : exclude,
    maxPauseSeconds: parseCount(fields.maxPauseSeconds, "Longest pause") ?? newSpec.maxPauseSeconds,
    checkEveryDays: parseCount(fields.checkEveryDays, "Days between checks") ?? newSpec.checkEveryDays,
  };
  // Removes the undefined fields.
  return JSON.parse(JSON.stringify(spec));
}

/** Keeps the former spelling of an unchanged address, because another text would count as another repository. */
function buildRepository(fields: ScheduleFields, former: string): string {
  const repository = formatRepository(fields);
  const address = parseRepository(repository);
  if (typeof address === "string") throw new UsageError(`The place for the backups ${address}.`);
  if (address.type === "disk" && fields.board === "") throw new UsageError("Choose the board that has the disk.");
  return JSON.stringify(address) === JSON.stringify(parseRepository(former)) && address.type === "sftp"
    ? former
    : repository;
}

function formatRepository({ target, diskPath, sftpLogin, sftpPath, s3Url }: PlaceFields): string {
  if (target === "disk") {
    if (!diskPath.trim().startsWith("/")) throw new UsageError("Enter the folder on the disk, beginning with a slash.");
    return diskPath.trim();
  }
  if (target === "s3") {
    if (s3Url.trim() === "") throw new UsageError("Enter the bucket's address.");
    return `s3:${s3Url.trim().replace(/^s3:/, "")}`;
  }
  const login = sftpLogin.trim();
  if (!login.includes("@") || sftpPath.trim() === "")
    throw new UsageError("Enter the user and server, such as pi@nas, and the folder.");
  return /:\d+$/.test(login) ? `sftp://${login}/${sftpPath.trim()}` : `sftp:${login}:${sftpPath.trim()}`;
}

function parseLabels(text: string): { matchLabels: Record<string, string> } | undefined {
  const pairs = splitList(text).map((entry) => {
    const [, key, value] = /^([^=!]+)=([^=]*)$/.exec(entry) ?? [];
    if (key === undefined) throw new UsageError("Write each label as name=value, such as backup=yes.");
    return [key, value];
  });
  return pairs.length === 0 ? undefined : { matchLabels: Object.fromEntries(pairs) };
}

function splitList(text: string): string[] {
  return text.split(/[\s,]+/).filter((entry) => entry !== "");
}

function parseCount(text: string, label: string): number | undefined {
  if (!/^\d{0,6}$/.test(text.trim())) throw new UsageError(`“${label}” must be a whole number.`);
  return text.trim() === "" ? undefined : Number(text);
}
