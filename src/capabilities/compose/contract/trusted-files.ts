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
import { keptFilesManager } from "./annotations.ts";
import { hashWithSalt } from "./salt-content.ts";

/** `present` is false in a record that does not vouch for the files. */
const recordsSchema = z.record(z.string(), z.looseObject({ present: z.boolean(), digest: z.string() }));

/** On a Namespace: digests of the kept Compose files that an administrator has written, by their Secrets' names. */
export const trustedFiles = defineJsonAnnotation("bramble.io/trusted-files", recordsSchema);

const unlessForbidden = ignoreStatus(httpStatus.forbidden);

/** Any change of the files by somebody else ends the trust. Throws `ApiError`. */
export async function readTrust(send: SendRequest, secret: PlainObject): Promise<boolean> {
  return findTrust(await readNamespace(send, secret), secret);
}

/** Like `readTrust`, for a Namespace that was read together with the Secret. */
export async function findTrust(namespace: PlainObject | undefined, secret: PlainObject): Promise<boolean> {
  const record = ownValue(listRecords(namespace), secret.metadata.name ?? "");
  return record?.present === true && record.digest === (await digestFiles(secret));
}

/**
 * Records the trust in the files of the `secrets`, which are in one namespace, if the user is an administrator. Other
 * records stay only for the Secrets in `stillUsed`, if that is given. Throws `ApiError`.
 */
export async function recordTrust(
  send: SendRequest,
  secrets: readonly PlainObject[],
  isTrusted: boolean,
  stillUsed?: ReadonlySet<string | undefined>,
): Promise<void> {
  const [first] = secrets;
  if (first === undefined) return;
  const before = listRecords(await readNamespace(send, first));
  const records = Object.fromEntries(Object.entries(before).filter(([name]) => stillUsed?.has(name) ?? true));
  for (const secret of secrets)
    records[secret.metadata.name ?? ""] = { present: isTrusted, digest: await digestFiles(secret) };
  if (sameJson(records, before)) return;
  const patch = { metadata: { annotations: trustedFiles.entry(records) } };
  await mergePatch(send, pathOfNamespace(first), patch, { fieldManager: keptFilesManager }).catch(unlessForbidden);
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
  const files = Object.entries(Object(secret["data"])).sort(([one], [other]) => (one < other ? -1 : 1));
  return hashWithSalt(JSON.stringify(files), secret.metadata.uid ?? "");
}
