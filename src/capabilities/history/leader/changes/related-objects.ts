/** Reads the stored objects without which a write cannot be put into a person's words. */

import { controllerRevisionResource } from "#api/kinds/apps/controller-revision.ts";
import { nodeResource } from "#api/kinds/node.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { pinnedBoards } from "#api/rules/daemon-set/board-pins.ts";
import { revisionsOf, type WorkloadRevision } from "#api/rules/workload-revisions.ts";
import type { ObjectWrite } from "#apiserver/api-plugin.ts";
import { decodeObject } from "#apiserver/storage/object-codec.ts";
import { collectionPrefix, objectKey } from "#apiserver/storage/object-key.ts";
import type { PluginStore } from "#apiserver/storage/plugin-store.ts";
import { variantBaseName } from "#capabilities/rollouts/contract/values/variant.ts";
import { isValues } from "./differences.ts";

export interface RelatedObjects {
  /** Of a workload whose pins have changed, because a pin has no revision's number. */
  readonly revisions?: readonly WorkloadRevision[];
  /** Of a variant, which does not name its application itself. */
  readonly base?: ApiObject | undefined;
  /** Of both: the fleet's boards. Users may write any number of other names, which no entry must keep. */
  readonly boards?: ReadonlySet<string>;
}

export async function readRelatedObjects(
  { reader }: PluginStore,
  { resource, before, after }: ObjectWrite,
): Promise<RelatedObjects> {
  const object = after ?? before;
  if (object === undefined) return {};
  const { namespace = "", uid = "" } = object.metadata;
  const name = isValues(object) ? variantBaseName(object) : undefined;
  if (name !== undefined) {
    const stored = await reader.get(objectKey(resource, { namespace, name }));
    return { base: stored && decodeObject(stored.value, stored.modRevision), boards: await readBoardNames(reader) };
  }
  const [old, pins] = [before, after].map((each) => each?.metadata.annotations?.[pinnedBoards.key]);
  if (pins === old) return {};
  const { items } = await reader.range({ prefix: collectionPrefix(controllerRevisionResource, namespace) });
  const stored = items.map(({ value, modRevision }) => decodeObject(value, modRevision));
  return { revisions: revisionsOf("controllerrevisions", stored, uid), boards: await readBoardNames(reader) };
}

async function readBoardNames(reader: PluginStore["reader"]): Promise<ReadonlySet<string>> {
  const prefix = collectionPrefix(nodeResource, undefined);
  const { items } = await reader.range({ prefix, keysOnly: true });
  return new Set(items.map(({ key }) => key.slice(prefix.length)));
}
