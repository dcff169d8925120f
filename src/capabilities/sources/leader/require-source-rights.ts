/** Admission of ManifestSources: their author needs every right that the leader will use for them. */
import { ApiError } from "#api/api-error.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { isOfKind } from "#api/resource.ts";
import { forKind } from "#apiserver/admission/admission.ts";
import { hasRight } from "#apiserver/admission/has-right.ts";
import { sameJson } from "#lib/same-json.ts";
import { acceptAnnotation } from "../contract/annotations.ts";
import { type ManifestSource, manifestSourceResource } from "../contract/manifest-source.ts";
import { listRequiredRights } from "../contract/required-rights.ts";

const isManifestSource = (object: ApiObject) => isOfKind(manifestSourceResource, object);

/** Checks the author's rights on every spec change, because a new URL or path would use the Secret and account. */
export const requireSourceRights = forKind(isManifestSource, async (context, request, source) => {
  const { identity, resource, name, namespace = "", oldObject } = request;
  if (
    oldObject !== undefined &&
    isManifestSource(oldObject) &&
    sameJson(fieldsNeedingRights(oldObject), fieldsNeedingRights(source))
  )
    return undefined;
  for (const { why, ...need } of listRequiredRights(source.spec, namespace)) {
    if (await hasRight(context, request, need)) continue;
    const right = `${need.verb} ${need.resource}${need.group && `.${need.group}`} ${JSON.stringify(need.name)}`;
    const user = JSON.stringify(identity.user);
    throw ApiError.forbidden(resource, name, `${why}, so user ${user} needs the right to ${right}`);
  }
  return undefined;
});

function fieldsNeedingRights({ spec, metadata }: ManifestSource) {
  return { spec, accepted: metadata.annotations?.[acceptAnnotation] };
}
