/** DELETE of one object or of a collection. */

import { ApiError } from "#api/api-error.ts";
import { type DeleteOptions, deleteOptionsSchema } from "#api/meta/delete-options.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { ApiStatus } from "#api/meta/status.ts";
import { parseBody } from "#api/parse-object.ts";
import type { AnyResource } from "#api/resource.ts";
import { qualifiedPlural } from "#api/resource.ts";
import { type Cause, causesText, invalid, notSupported } from "#api/validation/cause.ts";
import { epochMs } from "#lib/dates.ts";
import { inParallel } from "#lib/in-parallel.ts";
import { noSideWrites, type SideWrites } from "../admission/admission.ts";
import { admitDeletion } from "../admission/admit.ts";
import { booleanOption, type Query } from "../routing/query-options.ts";
import { changeObject, type Decision } from "../storage/change-object.ts";
import { objectKey } from "../storage/object-key.ts";
import { planDeletion } from "./deletion.ts";
import { listObjects, type ObjectList } from "./list-objects.ts";
import { checkPreconditions } from "./submitted-object.ts";
import {
  type ObjectRequest,
  type ServerContext,
  toAdmissionRequest,
  type VerbRequest,
  writeOptions,
} from "./verb-context.ts";

/** The number of objects of a collection that are deleted at a time. */
const deletionsMax = 16;

/** Deletes an object. Returns it if its deletion is pending; otherwise, for most kinds, a `Status`. Throws `ApiError`. */
export async function deleteObject(context: ServerContext, request: ObjectRequest): Promise<ApiObject | ApiStatus> {
  const options = parseDeleteOptions(request);
  warnOfOrphans(request, options);
  const { type, object } = await applyDeletion(context, request, options);
  return type === "delete" && request.resource.answersWithDeleted !== true
    ? goneStatus(request.resource, object)
    : object;
}

/** Deletes the selected objects and returns them. An object that is already gone counts as deleted. */
export async function deleteCollection(context: ServerContext, request: VerbRequest): Promise<ObjectList> {
  const { resource } = request;
  if (!resource.verbs.includes("deletecollection")) throw ApiError.methodNotAllowed(resource, "deletecollection");
  const options = parseDeleteOptions(request);
  warnOfOrphans(request, options);
  const list = await listObjects(context, request);
  await inParallel(list.items, deletionsMax, async ({ metadata }) => {
    // Each deletion gets its own webhook cache: its keys are whole reviews, which would fill the memory.
    const one = { ...request, name: metadata.name, namespace: metadata.namespace, answers: new Map() };
    const preconditions = { ...options.preconditions, uid: options.preconditions?.uid ?? metadata.uid };
    try {
      await applyDeletion(context, one, { ...options, preconditions });
    } catch (thrown) {
      if (!(await isGone(context, request.resource, metadata, thrown))) throw thrown;
    }
  });
  return list;
}

function warnOfOrphans({ resource, warn }: VerbRequest, { propagationPolicy, orphanDependents }: DeleteOptions): void {
  if (qualifiedPlural(resource) !== "jobs.batch" || (propagationPolicy ?? orphanDependents) !== undefined) return;
  warn("child pods are preserved by default when jobs are deleted; set propagationPolicy=Background to remove them");
}

async function isGone(
  { objects }: ServerContext,
  resource: AnyResource,
  { namespace, name, uid }: ApiObject["metadata"],
  thrown: unknown,
): Promise<boolean> {
  if (!(thrown instanceof ApiError)) return false;
  if (thrown.reason === "NotFound") return true;
  // After a conflict, the object also counts as gone if another object has taken its name.
  const found = thrown.reason === "Conflict" ? await objects.get(objectKey(resource, { namespace, name })) : undefined;
  return found !== undefined && found.object.metadata.uid !== uid;
}

export interface DeletionConditions extends SideWrites {
  /** The object to keep while the deletion is pending, if it has other changes too. */
  readonly object?: ApiObject;
}

/** Deletes an object, or marks it as deleted. `also` adds writes to the same transaction. Throws `ApiError`. */
export async function applyDeletion(
  context: ServerContext,
  request: ObjectRequest,
  options: DeleteOptions,
  also: (current: ApiObject) => Promise<DeletionConditions> = async () => noSideWrites,
): Promise<Decision> {
  const { resource, name, namespace } = request;
  const { objects, clock } = context;
  const write = writeOptions(request);
  const dryRun = write.dryRun || (options.dryRun ?? []).includes("All");
  return changeObject(objects, resource, { namespace, name }, { ...write, dryRun }, async (current) => {
    checkPreconditions(resource, current, options.preconditions ?? {});
    const asked = { ...options, kind: "DeleteOptions", apiVersion: "meta.k8s.io/v1" };
    const permitted = await admitDeletion(
      context,
      toAdmissionRequest(request, { operation: "DELETE", oldObject: current.object, dryRun, options: asked }),
    );
    const { object = current.object, ...further } = await also(current.object);
    const side = {
      compares: [...permitted.compares, ...further.compares],
      mutations: [...permitted.mutations, ...further.mutations],
    };
    const deletion = planDeletion(object, options, epochMs(clock.now()));
    if (deletion.type === "vanishes") return { type: "delete", object: current.object, ...side };
    return { type: "put", object: deletion.type === "waits" ? deletion.object : current.object, ...side };
  });
}

/** Parses DeleteOptions; query values override the body's. Throws `ApiError`: 400, or 422 for invalid values. */
export function parseDeleteOptions({ query, body }: Pick<VerbRequest, "query" | "body">): DeleteOptions {
  const parsed = parseBody(deleteOptionsSchema, body ?? {});
  if (!parsed.ok && parsed.malformed) throw ApiError.badRequest(`DeleteOptions: ${causesText(parsed.causes)}`);
  if (!parsed.ok) throw invalidOptionsError(parsed.causes);
  const fromQuery = parseBody(deleteOptionsSchema, queryOptions(query));
  if (!fromQuery.ok) throw invalidOptionsError(fromQuery.causes);
  const options: DeleteOptions = { ...parsed.value, ...fromQuery.value };
  const { gracePeriodSeconds, propagationPolicy, orphanDependents, dryRun = [] } = options;
  const causes: Cause[] = [];
  if (propagationPolicy !== undefined && orphanDependents !== undefined) {
    const why = "orphanDependents and deletionPropagation cannot be both set";
    causes.push(invalid("propagationPolicy", propagationPolicy, why));
  }
  for (const [index, value] of dryRun.entries())
    if (value !== "All") causes.push(notSupported(`dryRun[${index}]`, value, ["All"]));
  if (causes.length > 0) throw invalidOptionsError(causes);
  // A negative grace period means one second, as in Kubernetes.
  return gracePeriodSeconds !== undefined && gracePeriodSeconds < 0 ? { ...options, gracePeriodSeconds: 1 } : options;
}

function queryOptions(query: Query): Record<string, unknown> {
  const { gracePeriodSeconds = "", propagationPolicy = "", orphanDependents = "" } = query;
  if (gracePeriodSeconds !== "" && !/^-?\d{1,15}$/u.test(gracePeriodSeconds)) {
    throw ApiError.badRequest(`gracePeriodSeconds: "${gracePeriodSeconds}" is not a whole number`);
  }
  return {
    ...(gracePeriodSeconds !== "" && { gracePeriodSeconds: Number(gracePeriodSeconds) }),
    ...(propagationPolicy !== "" && { propagationPolicy }),
    ...(orphanDependents !== "" && { orphanDependents: booleanOption(query, "orphanDependents") }),
  };
}

function invalidOptionsError(causes: readonly Cause[]): ApiError {
  return ApiError.invalid({ group: "meta.k8s.io", kind: "DeleteOptions" }, "", causes);
}

function goneStatus({ group, plural }: AnyResource, { metadata }: ApiObject): ApiStatus {
  const { name, uid } = metadata;
  const details = { name, ...(group !== "" && { group }), kind: plural, uid };
  return { kind: "Status", apiVersion: "v1", metadata: {}, status: "Success", details };
}
