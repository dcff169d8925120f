/** Admission of ManifestSources: their author needs every right that the leader will use for them. */
import { ApiError } from "../../../api/api-error.ts";
import type { ApiObject } from "../../../api/meta/object-meta.ts";
import { isOfKind } from "../../../api/resource.ts";
import { forKind } from "../../../apiserver/admission/admission.ts";
import { hasRight, type Right } from "../../../apiserver/admission/has-right.ts";
import { sameJson } from "../../../lib/same-json.ts";
import { acceptAnnotation, type ManifestSource, manifestSourceResource } from "../contract/manifest-source.ts";

interface RequiredRight extends Required<Right> {
  readonly why: string;
}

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
  for (const { why, ...need } of requiredRights(source, namespace)) {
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

function requiredRights(
  { spec: { serviceAccountName, git, folder, decryption, variablesFrom = [] } }: ManifestSource,
  namespace: string,
): RequiredRight[] {
  const core = { group: "", namespace };
  const needs: RequiredRight[] = [
    {
      ...core,
      verb: "impersonate",
      resource: "serviceaccounts",
      name: serviceAccountName,
      why: "the source acts as its ServiceAccount",
    },
  ];
  const requireSecret = (name: string | undefined, why: string) => {
    if (name !== undefined) needs.push({ ...core, verb: "get", resource: "secrets", name, why });
  };
  requireSecret(git?.secretName, "the source sends its Secret to the repository");
  requireSecret(decryption?.secretName, "the source decrypts files with the keys of that Secret");
  for (const { secretName } of variablesFrom)
    requireSecret(secretName, "the source gives the values of that Secret to pods");
  // A folder needs a fleet-wide permission, because a namespace's administrator must not read the boards' files.
  if (folder !== undefined)
    needs.push({
      group: "bramble.io",
      namespace: "",
      verb: "get",
      resource: "folders",
      name: folder,
      why: "the source reads files of the leader",
    });
  return needs;
}
