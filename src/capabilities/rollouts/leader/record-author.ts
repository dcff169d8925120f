/** Records who has changed a workload's template, in the same write, for the history of its revisions. */
import type { ApiObject } from "#api/meta/object-meta.ts";
import { isPlainObject } from "#api/meta/schema.ts";
import { changedByAnnotation } from "#api/rules/deployment/names.ts";
import { revisionResource } from "#api/rules/workload-revisions.ts";
import type { MutatingStep, ObjectAdmissionRequest } from "#apiserver/admission/admission.ts";
import { toOneLine } from "#lib/one-line.ts";
import { sameJson } from "#lib/same-json.ts";

/** Only a workload that already uses Bramble's annotations or labels gets the annotation. Others stay as in Kubernetes. */
export const recordTemplateAuthor: MutatingStep = (_, request) => {
  const { resource, subresource, object, oldObject } = request;
  if (resource.group !== "apps" || revisionResource(resource.plural) === undefined || subresource) return object;
  const { [changedByAnnotation]: submitted, ...others } = object.metadata.annotations ?? {};
  const usesBramble = Object.keys({ ...others, ...object.metadata.labels }).some((key) =>
    key.startsWith("bramble.io/"),
  );
  const isChanged = !sameJson(readTemplate(oldObject), readTemplate(object));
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
function nameAuthor({ identity: { user }, query: { changedBy } }: ObjectAdmissionRequest): string {
  if (user === "system:bramble-controller") return changedBy || "the fleet";
  const name = user.replace(/^system:serviceaccount:/, "");
  return changedBy ? `${toOneLine(changedBy, 40)} via ${name}` : name;
}

function readTemplate(workload: ApiObject | undefined): unknown {
  return workload !== undefined && "spec" in workload && isPlainObject(workload.spec)
    ? workload.spec["template"]
    : undefined;
}
