/** Warns before a change that a ManifestSource or Helm would take back. */

import { apiPath } from "#api/api-path.ts";
import { isPlainObject } from "#api/meta/schema.ts";
import { findOrigin } from "#api/requests/find-origin.ts";
import { readObject } from "#api/requests/plain-objects.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { sourceManager } from "#api/rules/manifests/plan-prune.ts";
import type { Action, KubeApi } from "./kube-api.ts";

/** Returns a list with the warning for a change of this object, or an empty list. */
export async function listOriginWarnings(api: KubeApi, object: unknown): Promise<readonly string[]> {
  const origin = await findOrigin(api.send, object);
  return origin === undefined ? [] : [`${origin.from} ${origin.advice}`];
}

/** Returns a warning if a source would take back the action: a deletion, or else a change of `field`. */
export async function findActionWarning(api: KubeApi, action: Action, field?: string): Promise<string | undefined> {
  const object = await readObject(api.send, apiPath(action));
  const origin = field === undefined || isSetBySource(object, field) ? await findOrigin(api.send, object) : undefined;
  if (origin === undefined) return undefined;
  const deleted = "The source creates it again: remove it from the file instead.";
  return `${origin.from} ${field === undefined && !origin.isHelm ? deleted : origin.advice}`;
}

/** Whether the source's manifest sets the field with this path, such as `spec.replicas`, or a part of it. */
function isSetBySource({ metadata: { managedFields = [] } }: PlainObject, field: string): boolean {
  const owned = managedFields.find(({ manager }) => manager === sourceManager)?.["fieldsV1"];
  const enter = (fields: unknown, key: string) => (isPlainObject(fields) ? fields[`f:${key}`] : undefined);
  return field.split(".").reduce(enter, owned) !== undefined;
}
