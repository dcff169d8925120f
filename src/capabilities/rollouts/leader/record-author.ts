/** Records who has changed a workload's template or values, or applied a Project, in the same write, for the history of its revisions. */

import { isConfigMap, isSecret } from "#api/kinds/kind-guards.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { isPlainObject } from "#api/meta/schema.ts";
import { changedByAnnotation } from "#api/rules/deployment/names.ts";
import { revisionResource } from "#api/rules/workload-revisions.ts";
import type { MutatingStep, ObjectAdmissionRequest } from "#apiserver/admission/admission.ts";
import { objectKey } from "#apiserver/storage/object-key.ts";
import { toOneLine } from "#lib/one-line.ts";
import { sameJson } from "#lib/same-json.ts";
import { undoneAnnotation } from "../contract/annotations.ts";
import { buildCopyName, isCopyName } from "../contract/values/stamped-copies.ts";
import { type Values, variablesSuffix, variantBaseName, variantSelectorText } from "../contract/values/variant.ts";
import { isByFleet, isProjectRequest } from "./steered-services.ts";

/** Only a workload that already uses Bramble's annotations or labels gets the annotation. Others stay as in Kubernetes. */
export const recordTemplateAuthor: MutatingStep = (_, request) => {
  const { resource, subresource, object, oldObject } = request;
  const isProject = isProjectRequest(request);
  const isWorkload = resource.group === "apps" && revisionResource(resource.plural) !== undefined;
  if (!(isWorkload || isProject) || subresource) return object;
  const { annotations, labels } = object.metadata;
  const usesBramble =
    isProject ||
    Object.keys({ ...annotations, ...labels }).some(
      (key) => key.startsWith("bramble.io/") && key !== changedByAnnotation,
    );
  const isChanged = !sameJson(readRevised(oldObject), readRevised(object));
  return withAuthor(object, isChanged ? (usesBramble ? nameAuthor(request) : undefined) : readAuthor(oldObject));
};

/** Only the ConfigMaps and Secrets that have stamped copies get the annotation, and those that `bramble values` creates. */
export const recordValuesAuthor: MutatingStep = ({ fleet }, request) => {
  const { resource, namespace, object, oldObject } = request;
  if (!(isConfigMap(object) || isSecret(object)) || isCopyName(object.metadata.name)) return object;
  const readValues = (values: Values) => [values.data, values.binaryData, variantSelectorText(values)];
  if (oldObject !== undefined && sameJson(readValues(oldObject), readValues(object)))
    return withAuthor(object, readAuthor(oldObject));
  if (variantBaseName(object) !== undefined || object.metadata.name.endsWith(variablesSuffix))
    return withAuthor(object, nameAuthor(request));
  const name = buildCopyName(object.metadata.name, "");
  return fleet.reader
    .range({ prefix: objectKey(resource, { namespace, name }), limit: 1, keysOnly: true })
    .then(({ items }) => withAuthor(object, items.length > 0 ? nameAuthor(request) : undefined));
};

function readAuthor(object: ApiObject | undefined): string | undefined {
  return object?.metadata.annotations?.[changedByAnnotation];
}

function withAuthor(object: ApiObject, author: string | undefined): ApiObject {
  const { [changedByAnnotation]: submitted, ...others } = object.metadata.annotations ?? {};
  if (author === submitted) return object;
  const annotations = author === undefined ? others : { ...others, [changedByAnnotation]: author };
  return { ...object, metadata: { ...object.metadata, annotations } };
}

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

/** Returns the part of the object whose change is a revision. */
function readRevised(object: ApiObject | undefined): unknown {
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
