/** Matches a request against the namespace and object selectors of a webhook or a policy. */
import { ApiError } from "#api/api-error.ts";
import { namespaceResource } from "#api/kinds/namespace.ts";
import type { LabelSelector } from "#api/meta/label-selector.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { type Labels, matchesLabelSelector } from "#api/selectors/label-selector.ts";
import { objectKey } from "../../storage/object-key.ts";
import type { ObjectStore } from "../../storage/object-store.ts";
import { ownNamespaceLabels, type ReviewedRequest } from "./reviewed-request.ts";

interface Selectors {
  readonly namespaceSelector: LabelSelector;
  readonly objectSelector: LabelSelector;
}

/** Whether both selectors match. Throws `ApiError` (404) if the namespace is needed and does not exist. */
export async function isSelected(
  objects: Pick<ObjectStore, "get" | "barrier">,
  { namespaceSelector, objectSelector }: Selectors,
  request: ReviewedRequest,
): Promise<boolean> {
  if (!isEmpty(objectSelector)) {
    // A CONNECT request has no labels, so an object selector never matches it.
    if (request.operation === "CONNECT") return false;
    const matches = (state: ApiObject | undefined) =>
      state !== undefined && matchesLabelSelector(objectSelector, state.metadata.labels);
    if (!matches(request.object) && !matches(request.oldObject)) return false;
  }
  const { namespace = "" } = request;
  // Cluster-scoped objects always match the namespace selector.
  if (isEmpty(namespaceSelector) || namespace === "") return true;
  const { labels } = ownNamespaceLabels(request) ?? {
    labels: await readNamespaceLabels(objects, namespace, request.signal),
  };
  return matchesLabelSelector(namespaceSelector, labels);
}

function isEmpty({ matchLabels = {}, matchExpressions = [] }: LabelSelector): boolean {
  return Object.keys(matchLabels).length === 0 && matchExpressions.length === 0;
}

async function readNamespaceLabels(
  objects: Pick<ObjectStore, "get" | "barrier">,
  name: string,
  signal: AbortSignal | undefined,
): Promise<Labels | undefined> {
  const key = objectKey(namespaceResource, { name });
  let found = await objects.get(key);
  if (found === undefined) {
    await objects.barrier(signal);
    found = await objects.get(key);
  }
  if (found === undefined) throw ApiError.notFound(namespaceResource, name);
  return found.object.metadata.labels;
}
