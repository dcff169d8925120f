/**
 * Records which of a project's kept files an administrator has written. Every user of the namespace can write their
 * Secret, so the record is on the Namespace: whoever may change that can also lift Pod Security.
 */
import { z } from "zod";
import { apiPath } from "#api/api-path.ts";
import { defineJsonAnnotation } from "#api/meta/json-annotation.ts";
import { findObject, mergePatch } from "#api/requests/plain-objects.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { httpStatus, ignoreStatus, type SendRequest } from "#api/send-request.ts";
import { ownValue } from "#lib/own-value.ts";
import { sameJson } from "#lib/same-json.ts";
import { keptFilesManager, listKeptFiles } from "./kept-history.ts";
import { hashWithSalt } from "./salt-content.ts";

const trustSchema = z.object({ present: z.boolean(), previous: z.boolean() });
/** For each of the two kept versions, whether an administrator has written it. */
export type Trust = z.infer<typeof trustSchema>;
const noTrust: Trust = { present: false, previous: false };

const recordsSchema = z.record(z.string(), trustSchema.extend({ digest: z.string() }));
/** On a Namespace: digests of the kept Compose files that an administrator has written, by their Secrets' names. */
const trustedFiles = defineJsonAnnotation("bramble.io/trusted-files", recordsSchema);

const unlessForbidden = ignoreStatus(httpStatus.forbidden);

/** Any change of the files by somebody else ends the trust in both versions. Throws `ApiError`. */
export async function readTrust(send: SendRequest, secret: PlainObject): Promise<Trust> {
  return findTrust(await readNamespace(send, secret), secret);
}

/** Like `readTrust`, for a Namespace that was read together with the Secret. */
export async function findTrust(namespace: PlainObject | undefined, secret: PlainObject): Promise<Trust> {
  const record = ownValue(listRecords(namespace), secret.metadata.name ?? "");
  return record !== undefined && record.digest === (await digestFiles(secret)) ? record : noTrust;
}

/**
 * Records the trust in the files of `secret`, if the user is an administrator. Other records stay only for the Secrets
 * in `stillUsed`, if that is given. Throws `ApiError`.
 */
export async function recordTrust(
  send: SendRequest,
  secret: PlainObject,
  trust: Trust,
  stillUsed?: ReadonlySet<string>,
): Promise<void> {
  const before = listRecords(await readNamespace(send, secret));
  const records = Object.fromEntries(Object.entries(before).filter(([name]) => stillUsed?.has(name) ?? true));
  records[secret.metadata.name ?? ""] = { ...trust, digest: await digestFiles(secret) };
  if (sameJson(records, before)) return;
  const patch = { metadata: { annotations: trustedFiles.entry(records) } };
  await mergePatch(send, pathOfNamespace(secret), patch, { fieldManager: keptFilesManager }).catch(unlessForbidden);
}

function readNamespace(send: SendRequest, secret: PlainObject): Promise<PlainObject | undefined> {
  return findObject(send, pathOfNamespace(secret)).catch(unlessForbidden);
}

function listRecords(namespace: PlainObject | undefined): z.infer<typeof recordsSchema> {
  return (namespace && trustedFiles.read(namespace).value) ?? {};
}

function pathOfNamespace({ metadata }: PlainObject): string {
  return apiPath({ resource: "namespaces", name: metadata.namespace ?? "" });
}

/** The uid is the salt: the role `view` reads the Namespace, and must not try passwords against the digest. */
function digestFiles(secret: PlainObject): Promise<string> {
  return hashWithSalt(JSON.stringify(listKeptFiles(secret)), secret.metadata.uid ?? "");
}
