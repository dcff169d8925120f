/** Records who has changed a workload's template, a variant or a Project, in the same write, for the history of revisions. */

import type { ConfigMap } from "#api/kinds/config-map.ts";
import { isConfigMap, isSecret } from "#api/kinds/kind-guards.ts";
import type { Secret } from "#api/kinds/secret.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { isPlainObject } from "#api/meta/schema.ts";
import { changedByAnnotation } from "#api/rules/deployment/names.ts";
import { revisionResource } from "#api/rules/workload-revisions.ts";
import type { MutatingStep, ObjectAdmissionRequest } from "#apiserver/admission/admission.ts";
import { toOneLine } from "#lib/one-line.ts";
import { sameJson } from "#lib/same-json.ts";
import { undoneAnnotation } from "../contract/annotations.ts";
import { variantBaseName, variantSelectorText } from "../contract/values/variant.ts";
import { isByFleet, isProjectRequest } from "./steered-services.ts";

/** Only a workload that already uses Bramble's annotations or labels gets the annotation. Others stay as in Kubernetes. */
export const recordTemplateAuthor: MutatingStep = (_, request) => {
  const { resource, subresource, object, oldObject } = request;
  const isProject = isProjectRequest(request);
  const isWorkload = resource.group === "apps" && revisionResource(resource.plural) !== undefined;
  if (!(isWorkload || isProject || isVariant(object)) || subresource) return object;
  const { [changedByAnnotation]: submitted, ...others } = object.metadata.annotations ?? {};
  const usesBramble =
    isProject || Object.keys({ ...others, ...object.metadata.labels }).some((key) => key.startsWith("bramble.io/"));
  const isChanged = !sameJson(readRevised(oldObject), readRevised(object));
  const stored = oldObject?.metadata.annotations?.[changedByAnnotation];
  const author = isChanged ? (usesBramble ? nameAuthor(request) : undefined) : stored;
  if (author === submitted) return object;
  const annotations = author === undefined ? others : { ...others, [changedByAnnotation]: author };
  return { ...object, metadata: { ...object.metadata, annotations } };
};

/**
 * Returns the user's name. A client that acts for something else, such as a commit, names that in the query.
 * Any client can do so, and so the text never replaces a user's name. Only the fleet itself passes on an earlier author.
 */
function nameAuthor(request: ObjectAdmissionRequest): string {
  const { changedBy } = request.query;
  if (isByFleet(request)) return changedBy || "the fleet";
  const name = request.identity.user.replace(/^system:serviceaccount:/, "");
  return changedBy ? `${toOneLine(changedBy, 40)} via ${name}` : name;
}

function isVariant(object: ApiObject): object is ConfigMap | Secret {
  return (isConfigMap(object) || isSecret(object)) && variantBaseName(object) !== undefined;
}

/** Returns the part of the object whose change is a revision. */
function readRevised(object: ApiObject | undefined): unknown {
  if (object !== undefined && isVariant(object))
    return [object.data, "binaryData" in object && object.binaryData, variantSelectorText(object)];
  if (object === undefined || !("spec" in object) || !isPlainObject(object.spec)) return undefined;
  const { current: _, ...applied } = object.spec;
  return object.kind === "Project" ? applied : object.spec["template"];
}

/** An undo is news only until a user applies another change, which may leave the boards' version as it is. */
export const forgetUndoOnApply: MutatingStep = (_, request) => {
  const { object, oldObject, subresource } = request;
  if (!isProjectRequest(request) || subresource) return object;
  const { [undoneAnnotation]: mark, ...annotations } = object.metadata.annotations ?? {};
  const isEarlier = mark !== undefined && mark === oldObject?.metadata.annotations?.[undoneAnnotation];
  if (!isEarlier || sameJson(readRevised(oldObject), readRevised(object))) return object;
  return { ...object, metadata: { ...object.metadata, annotations } };
};
