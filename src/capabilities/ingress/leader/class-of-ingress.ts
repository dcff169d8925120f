/** Gives an Ingress that names no class the fleet's default one, as Kubernetes does. */
import { isIngress, isIngressClass } from "#api/kinds/kind-guards.ts";
import { ingressClassResource } from "#api/kinds/networking/ingress-class.ts";
import type { MutatingStep } from "#apiserver/admission/admission.ts";
import { readCollection } from "#apiserver/storage/object-store.ts";
import { ownValue } from "#lib/own-value.ts";
import { defaultIngressClass, olderClassAnnotation } from "../contract/ingress-class.ts";

export const setDefaultIngressClass: MutatingStep = async ({ fleet }, { operation, subresource, object }) => {
  if (operation !== "CREATE" || subresource !== undefined || !isIngress(object)) return object;
  const isNamed = object.spec.ingressClassName !== undefined;
  if (isNamed || ownValue(object.metadata.annotations, olderClassAnnotation) !== undefined) return object;
  const classes = await readCollection(fleet, ingressClassResource, undefined);
  const ingressClassName = defaultIngressClass(classes.map((found) => found.object).filter(isIngressClass))?.metadata
    .name;
  return ingressClassName === undefined ? object : { ...object, spec: { ...object.spec, ingressClassName } };
};
