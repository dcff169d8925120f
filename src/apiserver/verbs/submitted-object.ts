/** Parses a submitted object, reports its unknown and duplicate fields, and compares it with the path and the stored one. */

import { ApiError } from "#api/api-error.ts";
import { findAllValidationErrors } from "#api/further-causes.ts";
import { validateSubmittedPod } from "#api/kinds/validate-submitted-pod.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { parseOrRefuse } from "#api/parse-object.ts";
import { refusalCauses } from "#api/refusal-causes.ts";
import type { AnyResource } from "#api/resource.ts";
import { unknownFields } from "#api/unknown-fields.ts";
import type { Cause } from "#api/validation/cause.ts";
import { causesText, notSupported } from "#api/validation/cause.ts";
import { withoutZeros } from "#api-machinery/zero-values.ts";
import type { StoredObject } from "../storage/object-store.ts";
import type { ObjectRequest, VerbRequest } from "./verb-context.ts";

type FieldValidation = "Ignore" | "Warn" | "Strict";

/** Parses a request body or the result of a patch, and reports unknown fields. Throws `ApiError`. */
export function parseSubmitted(request: VerbRequest, body: unknown): ApiObject {
  const { resource } = request;
  // The cast is safe: code of this process has applied the schema. The result of a patch is not the request's body.
  if (request.isParsed && body === request.body) return body as ApiObject;
  const object = parseOrRefuse(resource, body, (sent, causes) =>
    refusalCauses(resource, sent, findAllValidationErrors(resource, sent) ?? causes),
  );
  const validation = fieldValidation(request);
  const faults = validation === "Ignore" ? [] : findFieldProblems(request, body);
  const texts = faults.map(({ message }) => message);
  if (validation === "Strict" && faults.length > 0) {
    const { kind, version } = request.resource;
    const why = texts.join(", ");
    throw ApiError.badRequest(
      `${kind} in version "${version}" cannot be handled as a ${kind}: strict decoding error: ${why}`,
      faults,
    ).withDetails({ why });
  }
  for (const text of [...texts, ...(request.resource.warnings?.(object) ?? [])]) request.warn(text);
  return object;
}

/** Reads `fieldValidation`: by default Warn, or Ignore for in-process requests. Throws `ApiError` (422). */
function fieldValidation({ query, duplicateFields }: VerbRequest): FieldValidation {
  const asked = query["fieldValidation"] ?? "";
  if (asked === "Ignore" || asked === "Warn" || asked === "Strict") return asked;
  if (asked === "") return duplicateFields === undefined ? "Ignore" : "Warn";
  const cause = notSupported("fieldValidation", asked, ["Ignore", "Strict", "Warn"]);
  throw ApiError.invalid({ group: "meta.k8s.io", kind: "CreateOptions" }, "", [cause]);
}

/** Lists unknown and duplicate fields. A field that is both is reported only as unknown. */
function findFieldProblems({ resource, duplicateFields = [] }: VerbRequest, body: unknown): Cause[] {
  const unknown = unknownFields(resource.schema, body);
  const isUnknown = (path: string) => unknown.some((other) => path === other || path.startsWith(`${other}.`));
  const known = duplicateFields.filter(({ path }) => path === undefined || !isUnknown(path));
  const all = [...unknown.map((path) => ({ path, message: `unknown field "${path}"` })), ...known];
  return all.map(({ path = "", message }) => ({ reason: "FieldUnknownOrDuplicate", field: path, message }));
}

/** Throws `ApiError` (400) if the body's name or namespace differs from the path's. */
export function checkIdentity({ resource, name, namespace }: ObjectRequest, { metadata }: ApiObject): void {
  if (metadata.name !== "" && metadata.name !== name) {
    throw ApiError.badRequest(`the name of the object (${metadata.name}) does not match the name on the URL (${name})`);
  }
  if (resource.namespaced && metadata.namespace !== undefined && metadata.namespace !== namespace) {
    throw ApiError.badRequest(
      `the namespace of the object (${metadata.namespace}) does not match the namespace on the URL (${namespace})`,
    );
  }
}

/** Throws `ApiError` (409) if the client's UID or `resourceVersion` differs from the stored object's. */
export function checkPreconditions(
  resource: AnyResource,
  current: StoredObject,
  wanted: { readonly uid?: string | undefined; readonly resourceVersion?: string | undefined },
): void {
  const { name, uid } = current.object.metadata;
  if (wanted.uid !== undefined && wanted.uid !== uid) {
    throw ApiError.conflict(
      resource,
      name,
      `the UID in the precondition (${wanted.uid}) does not match the UID in record (${uid}). The object might have been deleted and then recreated`,
    );
  }
  const { resourceVersion } = wanted;
  if (resourceVersion !== undefined && resourceVersion !== "0" && resourceVersion !== String(current.modRevision)) {
    throw ApiError.conflict(resource, name);
  }
}

/** Removes zero values, except from statuses, custom kinds and controllers' writes, whose copies must stay equal. */
export function withoutClientZeros(
  { resource, fence, subresource }: VerbRequest,
  object: ApiObject,
  current?: ApiObject,
): ApiObject {
  const isLeft = fence !== undefined || resource.isCustom === true || subresource === "status";
  return isLeft ? object : withoutZeros(resource.schema, object, current);
}

/** Validates by the rules that stored objects may break. Objects that controllers write are exempt. */
export function validateByNewerRules(
  { resource, fence, subresource }: VerbRequest,
  object: ApiObject,
): readonly Cause[] {
  if (fence !== undefined) return [];
  const ofPod = subresource === "status" ? [] : validateSubmittedPod(resource, object);
  return [...ofPod, ...(resource.validateSubmitted?.(object) ?? [])];
}

/** Throws `ApiError` (422) for validation errors, unless all are marked as tolerated; those become warnings. */
export function refuseIfInvalid({ resource, warn }: VerbRequest, object: ApiObject, causes: readonly Cause[]): void {
  if (causes.some(({ isTolerated }) => isTolerated !== true))
    throw ApiError.invalid(resource, object.metadata.name, refusalCauses(resource, object, causes));
  for (const cause of causes) warn(`${causesText([cause])} (accepted here, refused by Kubernetes)`);
}
