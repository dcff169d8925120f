import { apiPath, pathOfObject, resourceOfKind } from "../api-path.ts";
import type { PlainObject } from "../rules/manifests/manifest-object.ts";
import type { SendRequest } from "../send-request.ts";
import { mergePatch } from "./plain-objects.ts";

/** Creates a deleted object again as it was. */
export async function recreateObject(
  send: SendRequest,
  deleted: PlainObject,
  query: Readonly<Record<string, string>> = {},
): Promise<void> {
  const { metadata, status: _, ...fields } = deleted;
  const { namespace, name, labels, annotations, managedFields } = metadata;
  const body = { ...fields, metadata: { namespace, name, labels, annotations } };
  await send({ method: "POST", path: apiPath({ resource: resourceOfKind(deleted.kind), namespace }), query, body });
  // A creator owns all fields, so the next apply of the object's file would meet a conflict at every change.
  if (managedFields !== undefined) await mergePatch(send, pathOfObject(deleted), { metadata: { managedFields } });
}
