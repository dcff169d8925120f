/**
 * What the fleet keeps of a deleted application. It has the application's Secrets and outlives its namespace, so it is a
 * Secret of `kube-system`, which the namespace's users can neither read nor write.
 */
import { z } from "zod";
import { positionSchema } from "#api/kinds/data-position.ts";
import { base64OfText, textOfBase64 } from "#api/meta/base64.ts";
import { listObjects } from "#api/requests/plain-objects.ts";
import { workloadResourceNames } from "#api/rules/applications/application-ref.ts";
import { type PlainObject, plainObjectSchema } from "#api/rules/manifests/manifest-object.ts";
import type { SendRequest } from "#api/send-request.ts";
import { readKeptProject } from "#capabilities/compose/contract/kept-project.ts";
import type { LooseDirectory, Trashed } from "#capabilities/volumes/contract/volume-report.ts";
import { memoize } from "#lib/memoize.ts";
import { jsonAs } from "#lib/parse-json.ts";

export const recordsNamespace = "kube-system";
export const recordType = "bramble/deleted-application";
export const recordPrefix = "deleted-application-";
const recordKey = "application.json";

const formerVolumeSchema = z.object({
  claim: z.string(),
  name: z.string(),
  /** Absent for a volume that was made by hand. */
  board: z.string().optional(),
  /** False if no pod has used the volume, so that it has no data. */
  hadDirectory: z.boolean(),
  position: positionSchema.optional(),
});
export type FormerVolume = z.infer<typeof formerVolumeSchema>;

const deletedApplicationSchema = z.object({
  namespace: z.string(),
  name: z.string(),
  type: z.string(),
  deletedMs: z.number(),
  /** The Namespace, whose labels limit what its pods may do. */
  home: plainObjectSchema,
  /** Its workloads, its claims and all that they use, with their former uids. */
  objects: z.array(plainObjectSchema),
  volumes: z.array(formerVolumeSchema),
  /** Further objects, each with the path of its collection. They return only if the namespace was deleted. */
  neighbours: z.array(z.object({ path: z.string(), object: plainObjectSchema })).optional(),
  /** True once a restore has seen that the namespace was deleted. */
  hasLostHome: z.boolean().optional(),
  /** True if only the claims had space in the record. */
  isTooLarge: z.boolean().optional(),
  /** When a restore has last begun. One that ends well removes the record. */
  restoreBeganMs: z.number().optional(),
});
export type DeletedApplication = z.infer<typeof deletedApplicationSchema>;

export type Neighbour = NonNullable<DeletedApplication["neighbours"]>[number];

export interface StoredRecord {
  readonly id: string;
  readonly secret: PlainObject;
  readonly deleted: DeletedApplication;
}

const secretSchema = plainObjectSchema.extend({
  type: z.literal(recordType),
  data: z.object({ [recordKey]: z.string() }),
});

/** Returns undefined for any other object, and for a record that cannot be read. */
export const readRecord = memoize((object: object): StoredRecord | undefined => {
  const secret = secretSchema.safeParse(object).data;
  if (secret?.metadata.namespace !== recordsNamespace) return undefined;
  const deleted = jsonAs(deletedApplicationSchema, textOfBase64(secret.data[recordKey]));
  return deleted && { id: (secret.metadata.name ?? "").slice(recordPrefix.length), secret, deleted };
});

export function buildRecordData(deleted: DeletedApplication): Record<string, string> {
  return { [recordKey]: base64OfText(JSON.stringify(deleted)) };
}

/** Lists the records of all namespaces, the newest first. Throws `ApiError`. */
export async function listRecords(send: SendRequest): Promise<StoredRecord[]> {
  const place = { resource: "secrets", namespace: recordsNamespace };
  const secrets = await listObjects(send, place, { fieldSelector: `type=${recordType}` });
  return sortNewestFirst(secrets.flatMap((secret) => readRecord(secret) ?? []));
}

export function sortNewestFirst(records: readonly StoredRecord[]): StoredRecord[] {
  return records.toSorted((one, other) => other.deleted.deletedMs - one.deleted.deletedMs);
}

/** Whether the directory has belonged to that volume of the application. */
export function isDirectoryOf({ name, origin }: LooseDirectory, namespace: string, volume: FormerVolume): boolean {
  return name === volume.name && (origin === undefined || origin.namespace === namespace);
}

/** Whether the entry has the last data of the volume, or a copy of it. Earlier states have other reasons. */
export function isLastDataOf(entry: Trashed, namespace: string, volume: FormerVolume): boolean {
  return entry.reason === "deleted" && isDirectoryOf(entry, namespace, volume);
}

/** Returns the Secret with the Compose file of a project. */
export function findFile({ objects }: DeletedApplication): PlainObject | undefined {
  return objects.find((object) => readKeptProject(object) !== undefined);
}

export function isWorkload({ kind }: { readonly kind: string }): boolean {
  return workloadResourceNames.some((resource) => resource === `${kind.toLowerCase()}s`);
}
