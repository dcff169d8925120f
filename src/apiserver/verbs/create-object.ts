/** POST to a collection: completes, names and stores a new object, in a namespace that is not being deleted. */

import { ApiError } from "#api/api-error.ts";
import { validateNewWebhooks } from "#api/kinds/admissionregistration/webhook.ts";
import { isMutatingConfiguration, isPod, isValidatingConfiguration } from "#api/kinds/kind-guards.ts";
import { isMirrorPod } from "#api/kinds/mirror-pod.ts";
import { namespaceResource } from "#api/kinds/namespace.ts";
import { validateDeletionCost } from "#api/kinds/pod-deletion-cost.ts";
import { validateNewGates } from "#api/kinds/scheduling-gates.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { formatTime } from "#api/meta/time.ts";
import type { AnyResource } from "#api/resource.ts";
import { type Cause, forbidden } from "#api/validation/cause.ts";
import type { FieldSet } from "#api-machinery/managed-fields/field-set.ts";
import type { Random } from "#lib/random.ts";
import { type Compare, revision } from "#store/types.ts";
import { mergeSideWrites, type SideWrites } from "../admission/admission.ts";
import { admitUncharged, type Uncharged } from "../admission/admit.ts";
import { createWithinQuota } from "../admission/resource-quota.ts";
import { checkCelRules } from "../custom-kinds/require-rules.ts";
import { encodeObject, writtenObject } from "../storage/object-codec.ts";
import { objectKey } from "../storage/object-key.ts";
import { fencedError, fenceOf, findNamespace, type WriteOptions } from "../storage/object-store.ts";
import { bindNewPod } from "./bind-pod.ts";
import { checkManagerOptions } from "./field-manager.ts";
import { recordCreation } from "./record-managers.ts";
import { parseSubmitted, refuseIfInvalid, validateByNewerRules, withoutClientZeros } from "./submitted-object.ts";
import { type ServerContext, toAdmissionRequest, type VerbRequest, writeOptions } from "./verb-context.ts";

const attemptsMax = 20;
/** No vowels and no similar letters: generated names are easy to read out, and never spell words. */
const suffixLetters = "bcdfghjklmnpqrstvwxz2456789";
const suffixLength = 5;
const generateNameLengthMax = 58;

/** Creates an object and returns it as stored. Throws `ApiError`. */
export async function createObject(context: ServerContext, request: VerbRequest): Promise<ApiObject> {
  checkManagerOptions(request, "CreateOptions");
  return createFromSubmitted(context, request, parseSubmitted(request, request.body));
}

/** Like `createObject`, for a parsed object. `applied` holds the fields if server-side apply creates it. */
export async function createFromSubmitted(
  context: ServerContext,
  request: VerbRequest,
  submitted: ApiObject,
  applied?: FieldSet,
): Promise<ApiObject> {
  const { resource, namespace } = request;
  const options = writeOptions(request);
  if (resource.isTerminating) throw ApiError.kindTerminating(resource);
  checkNewMetadata(resource, submitted, namespace);
  const isNamed = submitted.metadata.name !== "";
  const sent = { object: withoutClientZeros(request, resource.derive?.(submitted) ?? submitted) };
  let birth = generateServerMetadata(context, submitted);
  for (let attempts = 0; attempts < attemptsMax; attempts += 1) {
    // Run admission before taking the quota lock, so that a slow webhook does not delay other objects.
    const admitted = await admitNewObject(context, request, submitted, birth);
    const created = await createWithinQuota(context, request, admitted.charge, (charges) => {
      const { compares, mutations } = mergeSideWrites(admitted, charges);
      const recorded = recordCreation(context, request, admitted.object, applied ?? sent);
      const object = bindNewPod(context, request, admitted.complete(recorded));
      return writeNewObject(context, request, { object, compares, mutations, isNamed }, options);
    });
    if (typeof created === "object") return created;
    // Pick a new name only if it was taken. Other conflicts (namespace, quota, Service address) retry the same object,
    // so that webhooks are not called again.
    if (created === "name taken") birth = generateServerMetadata(context, submitted);
  }
  throw ApiError.conflict(
    resource,
    submitted.metadata.name,
    "other clients keep changing objects that it depends on; try again",
  );
}

function checkNewMetadata(resource: AnyResource, { metadata }: ApiObject, namespace: string | undefined): void {
  if (resource.namespaced && namespace === undefined) throw ApiError.methodNotAllowed(resource, "POST");
  if (metadata.namespace !== undefined && metadata.namespace !== namespace && resource.namespaced) {
    throw ApiError.badRequest(
      `the namespace of the object (${metadata.namespace}) does not match the namespace of the request (${namespace})`,
    );
  }
  if (metadata.resourceVersion !== undefined) {
    throw ApiError.badRequest("metadata.resourceVersion must not be set on an object to be created");
  }
}

/** The metadata that a new object gets from the server. */
type Birth = Pick<ApiObject["metadata"], "name" | "uid" | "creationTimestamp">;

function generateServerMetadata({ random, newUid, clock }: ServerContext, { metadata }: ApiObject): Birth {
  const name = metadata.name || generatedName(metadata.generateName, random);
  return { name, uid: newUid(), creationTimestamp: formatTime(clock.now()) };
}

/** Prepares and admits a new object, except for quotas. Throws `ApiError` if it is invalid. */
function admitNewObject(
  context: ServerContext,
  request: VerbRequest,
  submitted: ApiObject,
  { name, uid, creationTimestamp }: Birth,
): Promise<Uncharged> {
  const { resource, namespace } = request;
  const given = { namespace: resource.namespaced ? namespace : undefined, uid, creationTimestamp, selfLink: undefined };
  const settle = (next: ApiObject) =>
    resource.prepareForCreate(withoutClientZeros(request, { ...next, metadata: { ...next.metadata, ...given } }));
  const object = settle({ ...submitted, metadata: { ...submitted.metadata, name } });
  return admitUncharged(
    context,
    toAdmissionRequest(request, { operation: "CREATE", object, settle }),
    async (object) => {
      // Mirror pods describe static pods that already run, so the newer rules do not apply.
      const newer = isMirrorPod(object) ? [] : validateByNewerRules(request, object);
      refuseIfInvalid(request, object, [...resource.validate(object), ...validateOnCreate(object), ...newer]);
      await checkCelRules(request, object);
    },
  );
}

/** Validates fields that may be set later, but not at creation. */
function validateOnCreate(object: ApiObject): Cause[] {
  if (isMutatingConfiguration(object) || isValidatingConfiguration(object)) return validateNewWebhooks(object.webhooks);
  if (!isPod(object)) return [];
  const hasEphemeralContainers = (object.spec.ephemeralContainers ?? []).length > 0;
  return [
    ...(hasEphemeralContainers ? [forbidden("spec.ephemeralContainers", "cannot be set on create")] : []),
    ...validateDeletionCost(object),
    ...validateNewGates(object),
  ];
}

function generatedName(prefix: string | undefined, random: Random): string {
  if (prefix === undefined) return "";
  const suffix = Array.from({ length: suffixLength }, () => suffixLetters[random.below(suffixLetters.length)]);
  return `${prefix.slice(0, generateNameLengthMax)}${suffix.join("")}`;
}

interface NewObject extends SideWrites {
  readonly object: ApiObject;
  readonly isNamed: boolean;
}

/** Writes the object, or returns why to retry. "name taken" occurs only for generated names. Throws `ApiError`. */
async function writeNewObject(
  context: ServerContext,
  request: VerbRequest,
  { object, compares, mutations, isNamed }: NewObject,
  options: WriteOptions,
): Promise<ApiObject | "name taken" | "outdated"> {
  const { resource } = request;
  const { name } = object.metadata;
  const { objects } = context;
  const key = objectKey(resource, { namespace: request.namespace, name });
  const place = await namespaceCompares(context, request, name);
  if (options.dryRun) {
    if ((await objects.get(key)) !== undefined) throw ApiError.alreadyExists(resource, name);
    return object;
  }
  const value = encodeObject(object);
  const result = await objects.commit(
    {
      compares: [{ key, modRevision: revision(0) }, ...place, ...compares],
      mutations: [{ type: "put", key, value }, ...mutations],
      ...fenceOf(options),
    },
    options.signal,
  );
  if (result.kind === "committed") {
    const written = writtenObject(resource, object, value, result.revision);
    options.onWritten?.(undefined, written);
    return written;
  }
  if (result.kind === "fenced") throw fencedError(resource, name, result.term);
  if (result.key !== key) return "outdated";
  if (isNamed) throw ApiError.alreadyExists(resource, name);
  return "name taken";
}

/** Returns the condition that the namespace is unchanged at the write. Throws if it is missing or terminating. */
async function namespaceCompares(
  { fleet }: ServerContext,
  { resource, namespace, signal }: VerbRequest,
  name: string,
): Promise<Compare[]> {
  if (namespace === undefined) return [];
  const key = objectKey(namespaceResource, { name: namespace });
  const found = await findNamespace(fleet, namespace, signal);
  if (found === undefined) throw ApiError.notFound(namespaceResource, namespace);
  if (found.object.metadata.deletionTimestamp !== undefined) {
    throw ApiError.namespaceTerminating(resource, name, namespace);
  }
  // Events get no such condition, as they are in a separate store. An event left in a deleted namespace expires.
  return resource.backing === "store" ? [{ key, modRevision: found.modRevision }] : [];
}
