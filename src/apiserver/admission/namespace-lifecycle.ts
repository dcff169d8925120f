/** Protects the system namespaces from deletion, and keeps a deleted namespace until it is empty. */
import { ApiError } from "#api/api-error.ts";
import { isNamespace } from "#api/kinds/kind-guards.ts";
import type { MutatingStep, ValidatingStep } from "./admission.ts";

const keptNamespaces = new Set(["default", "kube-system", "kube-public", "kube-node-lease"]);
const finalizer = "kubernetes";

/** Adds the finalizer that keeps a deleted namespace until the namespace controller has emptied it. */
export const addNamespaceFinalizer: MutatingStep = (_context, { operation, subresource, object }) => {
  if (operation !== "CREATE" || subresource !== undefined || !isNamespace(object)) return object;
  const finalizers = new Set([...(object.spec.finalizers ?? []), finalizer]);
  return { ...object, spec: { ...object.spec, finalizers: [...finalizers] } };
};

export const protectNamespaces: ValidatingStep = (_context, { operation, resource, name }) => {
  if (operation !== "DELETE" || resource.group !== "" || resource.plural !== "namespaces") return undefined;
  if (keptNamespaces.has(name)) throw ApiError.forbidden(resource, name, "this namespace may not be deleted");
  return undefined;
};
