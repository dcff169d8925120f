/** A request of any verb, in the form that admission webhooks receive. */
import { isNamespace } from "#api/kinds/kind-guards.ts";
import type { AnyResource } from "#api/resource.ts";
import type { Submitted } from "../admission.ts";
import { userInfoOf } from "./admission-review.ts";
import { type ConvertObject, type ReviewedForm, reviewedForm } from "./reviewed-form.ts";

export interface ReviewedRequest extends Omit<Submitted, "options"> {
  readonly userInfo: object;
  /** CreateOptions, UpdateOptions or DeleteOptions. */
  readonly options: object | null;
  /** Returns the converter that shows the object in the given API version. */
  formOf(version: AnyResource): ReviewedForm;
}

export function reviewedRequest(request: Submitted, convert: ConvertObject): ReviewedRequest {
  const { resource, subresource, namespace, name, identity, oldObject } = request;
  const isOfNamespaces = resource.group === "" && resource.plural === "namespaces";
  const reviewed = {
    ...request,
    // The namespace of a Namespace is itself.
    namespace: isOfNamespaces ? name : namespace,
    userInfo: userInfoOf(identity),
    options: request.options ?? buildOperationOptions(request),
    formOf: (version: AnyResource) => reviewedForm(resource, version, subresource, convert),
  };
  // Webhooks see an eviction or a binding as a new object, although its pod already exists.
  if (subresource === "eviction") return { ...reviewed, operation: "CREATE", object: oldObject, oldObject: undefined };
  if (subresource === "binding") return { ...reviewed, oldObject: undefined };
  return reviewed;
}

const optionKinds = { CREATE: "CreateOptions", UPDATE: "UpdateOptions", DELETE: "DeleteOptions" };

function buildOperationOptions({ operation, query, dryRun }: Submitted): object | null {
  if (operation === "CONNECT") return null;
  const { fieldManager, fieldValidation } = query;
  return {
    kind: optionKinds[operation],
    apiVersion: "meta.k8s.io/v1",
    ...(dryRun && { dryRun: ["All"] }),
    ...(operation !== "DELETE" && { fieldManager, fieldValidation }),
  };
}

/** Returns the new labels if the request writes a Namespace; otherwise selectors use the stored labels. */
export function ownNamespaceLabels({ operation, subresource, object }: ReviewedRequest) {
  const isWritten = operation === "CREATE" || operation === "UPDATE";
  if (!isWritten || subresource !== undefined || object === undefined || !isNamespace(object)) return undefined;
  return { labels: object.metadata.labels };
}
