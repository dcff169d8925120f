/**
 * Stores a project's files. One Secret has those that were applied last, for edits. Each revision names another Secret
 * with its own, for an undo; the Project owns those, and the leader deletes each with the last revision that names it.
 */

import { pathOfObject } from "#api/api-path.ts";
import { applyObject } from "#api/requests/apply-object.ts";
import { deleteObject, listObjects, readObject } from "#api/requests/plain-objects.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { httpStatus, ignoreStatus, type SendRequest } from "#api/send-request.ts";
import type { RequestSession } from "#api/typed-requests.ts";
import { sameJson } from "#lib/same-json.ts";
import { keptFilesManager, keptSecretType } from "./annotations.ts";
import { inputsKey, mainKey } from "./kept-project.ts";
import { referToProject } from "./retirement.ts";
import { readProjectSpec } from "./seal-project.ts";
import { recordTrust } from "./trusted-files.ts";

export function hasSameFiles(one: PlainObject, other: PlainObject): boolean {
  const readFiles = ({ data }: PlainObject) => [mainKey, inputsKey].map((key) => Object(data)[key]);
  return sameJson(readFiles(one), readFiles(other));
}

/** Names the Secret with files that are in no revision, such as those of a deleted project. The next apply removes it. */
export function nameEarlierFiles(keptSecret: string | undefined): string {
  return `${keptSecret}-earlier`;
}

/** Keeps the files of `earlier` for the next undo. They go with the `present` ones. Throws `ApiError`. */
export async function keepEarlierFiles(
  send: SendRequest,
  present: PlainObject,
  earlier: PlainObject,
  isTrusted: boolean,
) {
  const { name = "", uid = "" } = present.metadata;
  const metadata = { name: nameEarlierFiles(name), ownerReferences: [{ apiVersion: "v1", kind: "Secret", name, uid }] };
  await recordTrust(send, [await writeFiles(send, earlier, metadata)], isTrusted);
}

/** Undefined if the user may not list them. */
function listKeptSecrets(send: SendRequest, namespace: string | undefined) {
  const query = { fieldSelector: `type=${keptSecretType}` };
  return listObjects(send, { resource: "secrets", namespace }, query).catch(ignoreStatus(httpStatus.forbidden));
}

/**
 * Returns the function that `sealProject` needs. The same files keep their name. It is random, because viewers read it,
 * and could try passwords against a hash.
 */
export async function createFilesNamer(
  { request, io }: RequestSession,
  secret: PlainObject,
  project: PlainObject | undefined,
): Promise<(hasSameServices: boolean) => string | undefined> {
  const stored = await listKeptSecrets(request, secret.metadata.namespace);
  const { files: last } = readProjectSpec(project);
  const same = (stored ?? [])
    .filter(({ metadata }) =>
      metadata.ownerReferences?.some(({ uid, controller }) => controller && uid === project?.metadata.uid),
    )
    .filter((each) => hasSameFiles(each, secret))
    .map(({ metadata }) => metadata.name);
  return (hasSameServices) => {
    if (stored === undefined) return undefined;
    const isStored = (name: string | undefined) => stored.some(({ metadata }) => metadata.name === name);
    // The last apply may have ended before it kept its files.
    if (same.includes(last) || (last !== undefined && hasSameServices && !isStored(last))) return last;
    const createName = () =>
      `${secret.metadata.name}-${Array.from({ length: 10 }, () => io.random.below(16).toString(16)).join("")}`;
    let name = same[0];
    while (name === undefined || (same.length === 0 && (isStored(name) || name === last))) name = createName();
    return name;
  };
}

/**
 * Writes a project's Secrets, after its objects have been applied. `isTrusted` is false if the files come from a Secret
 * that a user of the namespace may have written. `project` is the applied Project. Throws `ApiError`.
 */
export async function keepProject(
  send: SendRequest,
  secret: PlainObject,
  isTrusted: boolean,
  project?: PlainObject,
): Promise<void> {
  const { name, namespace } = secret.metadata;
  const written = [await writeFiles(send, secret, { name })];
  const { files } = readProjectSpec(project);
  if (project !== undefined && files !== undefined) {
    const ownerReferences = [referToProject(await readObject(send, pathOfObject(project)))];
    const copy = await writeFiles(send, secret, { name: files, ownerReferences });
    // An administrator may have applied the same files before.
    if (isTrusted) written.push(copy);
  }
  const stored = await listKeptSecrets(send, namespace);
  const earlier = stored?.find(({ metadata }) => metadata.name === nameEarlierFiles(name));
  if (earlier !== undefined) await deleteObject(send, earlier);
  await recordTrust(send, written, isTrusted, stored && new Set(stored.map(({ metadata }) => metadata.name)));
}

/** Writes the files of `secret` into a Secret with this metadata. Returns it without the keys that somebody else has written. */
export async function writeFiles(
  send: SendRequest,
  secret: PlainObject,
  own: PlainObject["metadata"],
): Promise<PlainObject> {
  const data = Object.fromEntries(
    Object.entries(Object(secret["data"])).filter(([key]) => key === mainKey || key === inputsKey),
  );
  const { namespace } = secret.metadata;
  const body = { apiVersion: "v1", kind: "Secret", metadata: { ...own, namespace }, type: keptSecretType, data };
  const { metadata } = await applyObject(send, pathOfObject(body), body, {
    fieldManager: keptFilesManager,
    isForced: true,
  });
  return { ...body, metadata };
}
