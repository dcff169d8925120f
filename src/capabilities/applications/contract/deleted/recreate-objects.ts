/** Creates the objects of a deleted application again. Objects that exist stay as they are. */

import { z } from "zod";
import { ApiError } from "#api/api-error.ts";
import { pathOfObject } from "#api/api-path.ts";
import { isPlainObject } from "#api/meta/schema.ts";
import { findObject, formatPlainName } from "#api/requests/plain-objects.ts";
import { recreateObject } from "#api/requests/recreate-object.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { applyOrderOf, makesPods } from "#api/rules/manifests/plan-prune.ts";
import type { RequestSession } from "#api/typed-requests.ts";
import { warn } from "#api/typed-requests.ts";
import { withinNamespaceQuery } from "#api/within-namespace.ts";
import { limitsPods } from "#capabilities/backups/contract/restorable-objects.ts";
import { hasSameFiles, keepEarlierFiles } from "#capabilities/compose/contract/kept-files.ts";
import { findTrust, recordTrust } from "#capabilities/compose/contract/trusted-files.ts";
import { isClaimObject } from "#capabilities/compose/contract/workload-data.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { sameJson } from "#lib/same-json.ts";
import { type DeletedApplication, findFile } from "./deleted-application.ts";

/** Returns the Secret with the project's present files, if the project was applied again with other ones. */
export async function findOtherFiles(
  session: RequestSession,
  deleted: DeletedApplication,
): Promise<PlainObject | undefined> {
  const file = findFile(deleted);
  const present = file && (await findObject(session.request, pathOfObject(file)));
  return file === undefined || present === undefined || hasSameFiles(file, present) ? undefined : present;
}

/** Keeps the deleted files beside the `present` ones, so that an undo returns to them. */
export async function keepAsEarlierFiles(
  { request }: RequestSession,
  deleted: DeletedApplication,
  present: PlainObject,
): Promise<void> {
  const file = findFile(deleted);
  if (file !== undefined) await keepEarlierFiles(request, present, file, await findTrust(deleted.home, file));
}

/**
 * Starts no workload while an object that it reads, or that isolates it, is missing. Throws `UsageError` after it has
 * tried all others.
 */
export async function recreateObjects(
  session: RequestSession,
  deleted: DeletedApplication,
  force: boolean,
): Promise<void> {
  const { name, type, objects, home } = deleted;
  // A project's services wait for its Jobs. Any other Job has done its work, and must not do it twice.
  const own = objects.filter((object) => !isClaimObject(object) && (object.kind !== "Job" || type === "compose"));
  const paths = new Map(deleted.hasLostHome ? deleted.neighbours?.map(({ object, path }) => [object, path]) : []);
  const wanted = [...own, ...paths.keys()];
  const failed: PlainObject[] = [];
  for (const object of wanted.sort((one, other) => applyOrderOf(one) - applyOrderOf(other))) {
    if (makesPods(object) && failed.some((each) => (own.includes(each) ? isNeededFirst(each) : limitsPods(each))))
      break;
    // Another namespace may have got the host meanwhile, and a user of this one may have written the Ingress.
    const isLimited = object.kind === "Ingress" && !force;
    const query = isLimited ? withinNamespaceQuery : {};
    try {
      if (!(await createIfMissing(session, object, query, paths.get(object))) || object !== findFile(deleted)) continue;
      const created = await findObject(session.request, pathOfObject(object));
      // Files that a user of the namespace may have written stay untrusted.
      if (created !== undefined && sameJson(created["data"], object["data"]))
        await recordTrust(session.request, [created], await findTrust(home, object));
    } catch (thrown) {
      failed.push(object);
      const isRefused = isLimited && thrown instanceof ApiError && thrown.reason === "Forbidden";
      const remedy = isRefused ? ". To give it your own rights, restore with --force" : "";
      warn(session.io, `${formatPlainName(object)} is not restored: ${messageOf(thrown)}${remedy}`);
    }
  }
  if (failed.length > 0)
    throw new UsageError(
      `${name} has its data, but lacks ${failed.map(formatPlainName).join(", ")}: remove the causes, then run this again`,
    );
}

function isNeededFirst(object: PlainObject): boolean {
  return !makesPods(object) && object.kind !== "Service" && object.kind !== "Ingress";
}

/** Returns whether it has created the object. */
export async function createIfMissing(
  session: RequestSession,
  object: PlainObject,
  query: Readonly<Record<string, string>> = {},
  collection?: string,
): Promise<boolean> {
  const path =
    collection === undefined ? pathOfObject(object) : `${collection}/${encodeURIComponent(object.metadata.name ?? "")}`;
  const present = await findObject(session.request, path);
  if (present?.metadata.deletionTimestamp !== undefined) throw new UsageError("it is still being deleted");
  if (present !== undefined) return false;
  await recreateObject(session.request, withoutAllocations(object), query, collection);
  session.io.out(`${formatPlainName(object)} created\n`);
  return true;
}

const jobSpecSchema = z.looseObject({
  template: z.looseObject({ metadata: z.looseObject({ labels: z.record(z.string(), z.string()) }) }),
});

/** Leaves out what the fleet chooses for each new object. Another Service may have the address by now. */
function withoutAllocations(object: PlainObject): PlainObject {
  const { kind, metadata, spec } = object;
  if (kind === "Service" && isPlainObject(spec) && spec["clusterIP"] !== "None")
    return { ...object, spec: { ...spec, clusterIP: undefined, clusterIPs: undefined } };
  if (kind === "Pod" && isPlainObject(spec)) return { ...object, spec: { ...spec, nodeName: undefined } };
  const job = kind === "Job" ? jobSpecSchema.safeParse(spec).data : undefined;
  if (job === undefined) return object;
  const withoutUid = (labels: Record<string, string> = {}) =>
    Object.fromEntries(Object.entries(labels).filter(([, value]) => value !== metadata.uid));
  const template = {
    ...job.template,
    metadata: { ...job.template.metadata, labels: withoutUid(job.template.metadata.labels) },
  };
  return {
    ...object,
    metadata: { ...metadata, labels: withoutUid(metadata.labels) },
    spec: { ...job, selector: undefined, template },
  };
}
