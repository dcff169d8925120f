/** Reads the objects that an admission policy gets as `params`. */
import type { MutatingAdmissionPolicyBinding } from "#api/kinds/admissionregistration/mutating-admission-policy.ts";
import type { ValidatingAdmissionPolicy } from "#api/kinds/admissionregistration/validating-admission-policy.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { apiVersionOfResource } from "#api/resource.ts";
import { matchesLabelSelector } from "#api/selectors/label-selector.ts";
import type { ServedKinds } from "../../custom-kinds/served-kinds.ts";
import { objectKey } from "../../storage/object-key.ts";
import { type ObjectStore, readCollection } from "../../storage/object-store.ts";
import type { ConvertObject } from "../webhooks/reviewed-form.ts";

interface Sources {
  readonly objects: ObjectStore;
  readonly kinds: ServedKinds;
  readonly convert: ConvertObject;
}

/** Returns the parameter objects, or `[null]` for a policy without parameters. Throws if the lookup fails. */
export async function readPolicyParams(
  { objects, kinds, convert }: Sources,
  { paramKind }: Pick<ValidatingAdmissionPolicy["spec"], "paramKind">,
  { paramRef }: Pick<MutatingAdmissionPolicyBinding["spec"], "paramRef">,
  requestNamespace: string | undefined,
): Promise<readonly (ApiObject | null)[]> {
  if (paramKind === undefined || paramRef === undefined) return [null];
  const { apiVersion, kind } = paramKind;
  const resource = (await kinds.all()).find(
    (known) => known.kind === kind && apiVersionOfResource(known) === apiVersion,
  );
  if (resource === undefined) throw new Error(`paramKind kind \`${apiVersion}, Kind=${kind}\` not known`);
  const { name, selector, parameterNotFoundAction } = paramRef;
  if (!resource.namespaced && paramRef.namespace !== undefined)
    throw new Error("paramRef.namespace must not be provided for a cluster-scoped `paramKind`");
  const namespace = resource.namespaced ? (paramRef.namespace ?? requestNamespace) : undefined;
  if (resource.namespaced && namespace === undefined)
    throw new Error("cannot use namespaced paramRef in policy binding that matches cluster-scoped resources");
  const stored = resource.conversion?.stored ?? resource;
  const found: ApiObject[] = [];
  if (name !== undefined) {
    const named = await objects.get(objectKey(resource, { namespace, name }));
    if (named !== undefined) found.push(named.object);
  } else
    for (const { object } of await readCollection(objects, resource, namespace))
      if (matchesLabelSelector(selector, object.metadata.labels)) found.push(object);
  if (found.length === 0 && parameterNotFoundAction === "Deny")
    throw new Error("no params found for policy binding with `Deny` parameterNotFoundAction");
  return Promise.all(found.map((object) => convert(stored, resource, object)));
}
