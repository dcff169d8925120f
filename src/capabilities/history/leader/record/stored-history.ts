/** Reads from the store what writers and readers of the history both need. */
import { namespaceResource } from "#api/kinds/namespace.ts";
import type { ObjectMeta } from "#api/meta/object-meta.ts";
import { decodeObject } from "#apiserver/storage/object-codec.ts";
import { objectKey } from "#apiserver/storage/object-key.ts";
import type { PluginStore } from "#apiserver/storage/plugin-store.ts";
import { entriesPrefix } from "./stored-entry.ts";

/** Returns the keys of all entries in the order of their last writes. Reads nothing from disk. */
export async function listEntryKeys({ reader }: PluginStore): Promise<string[]> {
  const { items } = await reader.range({ prefix: entriesPrefix, keysOnly: true });
  return items.toSorted((one, other) => one.modRevision - other.modRevision).map(({ key }) => key);
}

export async function findNamespace({ reader }: PluginStore, name: string): Promise<ObjectMeta | undefined> {
  const stored = await reader.get(objectKey(namespaceResource, { name }));
  return stored && decodeObject(stored.value, stored.modRevision).metadata;
}

export async function findNamespaceUid(store: PluginStore, name: string): Promise<string | undefined> {
  return (await findNamespace(store, name))?.uid;
}
