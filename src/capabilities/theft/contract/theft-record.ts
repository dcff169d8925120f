/**
 * The list of what a stolen board had. It is kept in a Secret, because it has digests of other Secrets' values, from
 * which weak passwords could be guessed.
 */

import { z } from "zod";
import { accountTokenType } from "#api/account-token.ts";
import type { ConfigMap } from "#api/kinds/config-map.ts";
import type { Secret } from "#api/kinds/secret.ts";
import { base64OfText, textOfBase64 } from "#api/meta/base64.ts";
import { rootCaName } from "#api/root-ca-name.ts";
import { type BackupSchedule, formatRepositoryLocation } from "#capabilities/backups/contract/backup-schedule.ts";
import { destinationNamespace } from "#capabilities/monitoring/contract/destination-settings.ts";
import { contentVersion } from "#lib/content-version.ts";
import { memoize } from "#lib/memoize.ts";
import { ownValue } from "#lib/own-value.ts";
import { type Holding, holdingSchema } from "./holding.ts";

/** The type of the Secret that lists what a stolen board had. */
export const theftRecordType = "bramble.io/stolen-board";
export const rootCaMap = { namespace: "kube-system", name: rootCaName };
export const theftRecordNamespace = "kube-system";
const namePrefix = "bramble-stolen-board-";
/** Keys whose values are not secret, and usually stay when a password is replaced. */
const publicKeyName = /(^|[-_.])(user|username|host|hostname|port|database|known_hosts|crt|pub)$/i;

const exposureSchema = holdingSchema.extend({
  /** The pods that have started with stolen values, by uid, with the keys of those values. */
  readers: z.record(z.string(), z.array(z.string())).optional(),
  /** The Secret holds a token of the fleet, which ends when the Secret is deleted. */
  endsWithSecret: z.boolean().optional(),
  /** The exposed CA. The risk ends when the fleet has replaced it. */
  caPem: z.string().optional(),
});
/** Something that a stolen board had, with the facts that later show whether it has been replaced. */
export type Exposure = z.infer<typeof exposureSchema>;

export interface FleetSecrets {
  secret(namespace: string, name: string): Secret | undefined;
  readonly rootCa: ConfigMap | undefined;
  readonly schedules: readonly BackupSchedule[];
}

export function theftRecordName(board: string): { readonly namespace: string; readonly name: string } {
  return { namespace: theftRecordNamespace, name: `${namePrefix}${board}` };
}

/** The board that the Secret is the record of; undefined for any other Secret. */
export function boardOfRecord({ type, metadata: { namespace, name } }: Secret): string | undefined {
  const isRecord = type === theftRecordType && namespace === theftRecordNamespace && name.startsWith(namePrefix);
  return isRecord ? name.slice(namePrefix.length) : undefined;
}

export const theftRecordsKey = "thefts";

/** An index of Secrets that has all records under `theftRecordsKey`. */
export function indexTheftRecords(secret: Secret): readonly string[] {
  return boardOfRecord(secret) === undefined ? [] : [theftRecordsKey];
}

export function theftRecord(board: string, exposures: readonly Exposure[]): Secret {
  const data = { exposures: base64OfText(JSON.stringify(exposures).replace(/[^ -~]/g, "?")) };
  return { apiVersion: "v1", kind: "Secret", type: theftRecordType, metadata: theftRecordName(board), data };
}

/** Parses a theft record. If it is unreadable, returns a single entry that says so. */
export const readTheftRecord = memoize(({ data }: Secret): readonly Exposure[] => {
  try {
    return z.array(exposureSchema).parse(JSON.parse(textOfBase64(data?.["exposures"] ?? "")));
  } catch {
    return [unknownHolding("record", "a list that can no longer be read")];
  }
});

export function unknownHolding(name: string, what: string): Holding {
  return { id: `unknown/${name}`, what, advice: "Work out by hand what the board had, and replace it." };
}

/** Whether the exposure stands for passwords of backups that are not known, and so may open any repository. */
export function mayOpenAnyRepository({ id }: Exposure): boolean {
  return id === "unknown/record" || id === "unknown/backup-passwords";
}

/** Adds the present digests of the holding's Secret. */
export function toExposure(holding: Holding, fleet: FleetSecrets): Exposure {
  const secret = holding.secret && fleet.secret(holding.secret.namespace, holding.secret.name);
  if (secret === undefined) return holding;
  const isToken = secret.type === accountTokenType;
  // For a TLS Secret, track only the private key: a new certificate for a stolen key is still unsafe.
  const usual = secret.type === "kubernetes.io/tls" ? ["tls.key"] : isToken ? ["token"] : undefined;
  const keys = holding.secret?.keys ?? usual;
  const held = Object.entries(secret.data ?? {}).filter(
    ([key, value]) => value !== "" && (keys?.includes(key) ?? true),
  );
  const confidential = held.filter(([key]) => !publicKeyName.test(key));
  const values = confidential.length > 0 ? confidential : held;
  const digests = Object.fromEntries(values.map(([key, value]) => [key, contentVersion(value)]));
  return { ...holding, digests, ...(isToken && { endsWithSecret: true }) };
}

/** Whether the item itself is unsettled, whatever its pods run. Deleting a Secret settles nothing, because its values stay valid elsewhere. */
export function isExposureOpen(exposure: Exposure, fleet: FleetSecrets): boolean {
  const { advice, secret: place, digests = {}, endsWithSecret, caPem } = exposure;
  if (advice === undefined) return false;
  // Check only the first certificate: after a rekey, the old CA stays in the file after the new one.
  if (caPem !== undefined) return fleet.rootCa?.data?.["ca.crt"]?.startsWith(caPem.trim()) ?? true;
  if (exposure.repository !== undefined) return isRepositoryOpen(exposure, fleet);
  if (place === undefined) return true;
  const secret = fleet.secret(place.namespace, place.name);
  if (secret === undefined) return endsWithSecret !== true;
  return Object.keys(digests).length === 0 || findUnchangedKeys(exposure, fleet).length > 0;
}

/**
 * Whether the stolen credentials can open the schedule's repository. Changing the password of the same repository does
 * not help, because restic keeps the master key that the old password has decrypted.
 */
export function opensRepository(
  { repository, digests }: Exposure,
  schedule: BackupSchedule,
  fleet: Pick<FleetSecrets, "secret">,
): boolean {
  if (repository === undefined) return false;
  if (repository.place === formatRepositoryLocation(schedule.spec)) return true;
  const password = passwordOf(schedule, fleet);
  return password !== undefined && contentVersion(password) === digests?.["password"];
}

/** Whether the repository is still exposed. Deleting its schedule does not help, as it may be created again. */
function isRepositoryOpen(exposure: Exposure, fleet: FleetSecrets): boolean {
  const own = fleet.schedules.find(({ metadata }) => metadata.name === exposure.repository?.schedule);
  if (own === undefined || passwordOf(own, fleet) === undefined) return true;
  return fleet.schedules.some((schedule) => opensRepository(exposure, schedule, fleet));
}

function passwordOf({ spec }: BackupSchedule, fleet: Pick<FleetSecrets, "secret">): string | undefined {
  return ownValue(fleet.secret(destinationNamespace, spec.secretName)?.data, "password");
}

/** The exposed keys of the Secret that have no new value yet. */
export function findUnchangedKeys({ secret: place, digests = {} }: Exposure, fleet: FleetSecrets): readonly string[] {
  if (place === undefined) return [];
  const data = fleet.secret(place.namespace, place.name)?.data;
  return Object.keys(digests).filter((key) => {
    const value = ownValue(data, key);
    return value === undefined || contentVersion(value) === digests[key];
  });
}
