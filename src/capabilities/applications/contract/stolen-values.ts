/** Keeps an undo from bringing back, unnoticed, a password that was replaced because it had leaked. */

import { z } from "zod";
import { secretResource } from "#api/kinds/secret.ts";
import { base64OfText } from "#api/meta/base64.ts";
import { findPodTemplate } from "#api/rules/applications/object-uses.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { nameVariable } from "#api/rules/secret-scripts.ts";
import { httpStatus, ignoreStatus } from "#api/send-request.ts";
import { list, type RequestSession } from "#api/typed-requests.ts";
import { type Digests, digestValues } from "#capabilities/theft/contract/holding.ts";
import { digestPlainValues, namePlainValue } from "#capabilities/theft/contract/plain-values.ts";
import { findValuesPlace } from "#capabilities/theft/contract/stolen-values.ts";
import {
  boardOfRecord,
  readTheftRecord,
  theftRecordNamespace,
  theftRecordType,
} from "#capabilities/theft/contract/theft-record.ts";
import { UsageError } from "#lib/errors.ts";
import { recordsNamespace, type StoredRecord } from "./deleted/deleted-application.ts";
import type { ReadApplication } from "./read-application.ts";

const texts = z.record(z.string(), z.string()).default({});
const valuesSchema = z.object({ data: texts, stringData: texts, binaryData: texts });

/**
 * Returns warnings for the values that `restored` brings back. Throws `UsageError` for a Secret's value that a stolen
 * board had. Any other Secret's value gets a warning: the list of a theft may be dismissed, or hidden from this user.
 */
export async function checkRestoredValues(
  session: RequestSession,
  { namespace, objects }: ReadApplication,
  restored: readonly PlainObject[],
): Promise<string[]> {
  const thefts = await readStolenDigests(session, namespace);
  const warnings = restored.flatMap((object) => {
    const { kind, metadata } = object;
    const live = objects.find((each) => each.kind === kind && each.metadata.name === metadata.name);
    const present = live === undefined ? {} : digestObject(live);
    return Object.entries(digestObject(object)).flatMap(([key, digest]) => {
      if (present[key] === digest) return [];
      const value = `the earlier value of ${nameVariable(namePlainValue(key))} in the ${kind} ${metadata.name}`;
      const board = thefts?.get(digest);
      if (kind === "Secret" && board !== undefined)
        throw new UsageError(
          `this undo would restore ${value}, which the stolen board ${board} had: edit the application instead`,
        );
      if (board !== undefined) return `This restores ${value}, which the stolen board ${board} had.`;
      return kind === "Secret" ? `This restores ${value}. Replace it again if it has leaked.` : [];
    });
  });
  return [...new Set(warnings)];
}

/** Returns warnings for the objects of a deleted application. It gets them all the same, because its data may need them. */
export async function listStolenValues(
  session: RequestSession,
  { secret, deleted: { name, namespace, objects } }: StoredRecord,
): Promise<string[]> {
  // A voter that was stolen after the deletion had the values only in the record.
  const ofRecords = await readStolenDigests(session, recordsNamespace);
  const [voter] = Object.values(digestObject(secret)).flatMap((digest) => ofRecords?.get(digest) ?? []);
  if (voter !== undefined)
    return [`This restores the Secrets of ${name}, which the stolen board ${voter} had: replace them.`];
  const thefts = await readStolenDigests(session, namespace);
  return objects.flatMap((object) =>
    Object.entries(digestObject(object)).flatMap(([key, digest]) => {
      const board = thefts?.get(digest);
      const value = `${namePlainValue(key)} in the ${object.kind} ${object.metadata.name}`;
      return board === undefined ? [] : `This restores ${value}, which the stolen board ${board} had: replace it.`;
    }),
  );
}

/** Returns the stolen boards by the digests of the namespace's values that they had; undefined if that is hidden. */
async function readStolenDigests(session: RequestSession, namespace: string) {
  const query = { fieldSelector: `type=${theftRecordType}` };
  const records = await list(session, secretResource, query, theftRecordNamespace).catch(
    ignoreStatus(httpStatus.forbidden),
  );
  const entries = records?.flatMap((record) =>
    readTheftRecord(record)
      .filter((item) => findValuesPlace(item)?.namespace === namespace)
      .flatMap(({ digests = {} }) => Object.values(digests).map((digest) => [digest, boardOfRecord(record)] as const)),
  );
  return entries && new Map(entries);
}

function digestObject(object: PlainObject): Digests {
  const template = findPodTemplate(object);
  if (template !== undefined) return digestPlainValues(template);
  const { data, stringData, binaryData } = valuesSchema.parse(object);
  const encoded = Object.entries(stringData).map(([key, text]) => [key, base64OfText(text)]);
  const all = { ...data, ...Object.fromEntries(encoded) };
  return digestValues({ kind: object.kind, metadata: { name: "" }, data: all, binaryData });
}
