/**
 * Limits a board's writes over HTTPS to statuses. Labels attract pods and Secrets, and annotations name Secrets and keys, so
 * a board may change neither, apart from the labels that describe it.
 */

import { ApiError } from "#api/api-error.ts";
import { isReportedLabel } from "#api/board-labels.ts";
import { isNode } from "#api/kinds/kind-guards.ts";
import type { Node } from "#api/kinds/node.ts";
import type { ObjectMeta } from "#api/meta/object-meta.ts";
import { sameJson } from "#lib/same-json.ts";
import type { AdmissionRequest, Submitted, ValidatingStep } from "../../admission/admission.ts";
import { nodeOf } from "../../authentication/well-known-groups.ts";

/** Limits a board's writes to pods and Nodes, like Kubernetes' NodeRestriction. Throws `ApiError` (403). */
export const restrictNode: ValidatingStep = (_, request) => {
  const node = nodeOf(request.identity);
  const { resource, object } = request;
  if (node === undefined || resource.group !== "") return undefined;
  if (resource.plural === "pods") checkPod(request, node);
  if (resource.plural !== "nodes" || object === undefined || !isNode(object)) return undefined;
  const { name } = object.metadata;
  if (name !== node) throw forbiddenError(request, `node "${node}" is not allowed to modify node "${name}"`);
  checkOwnNode(request, node, object);
  return undefined;
};

function checkPod(request: Submitted, node: string): void {
  const { operation, object, oldObject } = request;
  if (operation === "CREATE") throw forbiddenError(request, "may not create pods", node);
  if (object === undefined || oldObject === undefined) return;
  const field = findChangedField(object.metadata, oldObject.metadata, ["labels", ...fixedFields]);
  if (field !== undefined) throw forbiddenError(request, `cannot update ${field} through pod status`, node);
}

function checkOwnNode(request: Submitted, node: string, { metadata, spec }: Node): void {
  const { oldObject } = request;
  const current = oldObject !== undefined && isNode(oldObject) ? oldObject : undefined;
  const verb = current === undefined ? "set" : "modify";
  const { labels = {} } = metadata;
  const changed = changedKeys(labels, current?.metadata.labels ?? {}).filter(
    (label) => !isReportedLabel(node, label, labels[label]),
  );
  if (changed.length > 0)
    throw forbiddenError(request, `is not allowed to ${verb} the following labels: ${changed.join(", ")}`, node);
  const field = findChangedField(metadata, current?.metadata, fixedFields) ?? changedKeys(spec, current?.spec ?? {})[0];
  if (field !== undefined) throw forbiddenError(request, `is not allowed to ${verb} ${field}`, node);
}

const fixedFields = ["annotations", "finalizers", "ownerReferences"] as const;

function findChangedField(
  next: ObjectMeta,
  current: ObjectMeta | undefined,
  fields: readonly ("labels" | (typeof fixedFields)[number])[],
): string | undefined {
  return fields.find((field) => changedKeys(next[field] ?? {}, current?.[field] ?? {}).length > 0);
}

function changedKeys(next: object, current: object): string[] {
  const after = new Map(Object.entries(next));
  const before = new Map(Object.entries(current));
  const keys = new Set([...after.keys(), ...before.keys()]);
  return [...keys].filter((key) => !sameJson(after.get(key), before.get(key))).sort();
}

function forbiddenError({ resource, name }: AdmissionRequest, why: string, node?: string): ApiError {
  return ApiError.forbidden(resource, name, node === undefined ? why : `node "${node}" ${why}`);
}
