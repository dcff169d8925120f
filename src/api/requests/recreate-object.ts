import { apiPath, resourceOfKind } from "../api-path.ts";
import type { PlainObject } from "../rules/manifests/manifest-object.ts";
import type { SendRequest } from "../send-request.ts";
import { mergePatch } from "./plain-objects.ts";

/** Creates a deleted object again as it was. */
export async function recreateObject(
  send: SendRequest,
  deleted: PlainObject,
  query: Readonly<Record<string, string>> = {},
  collection = apiPath({ resource: resourceOfKind(deleted.kind), namespace: deleted.metadata.namespace }),
): Promise<void> {
  const { metadata, status: _, ...fields } = deleted;
  const { namespace, name, labels, annotations, managedFields } = metadata;
  const body = { ...fields, metadata: { namespace, name, labels, annotations } };
  await send({ method: "POST", path: collection, query, body });
  // A creator owns all fields, so the next apply of the object's file would meet a conflict at every change.
  if (managedFields !== undefined)
    await mergePatch(send, `${collection}/${encodeURIComponent(name ?? "")}`, { metadata: { managedFields } });
}
