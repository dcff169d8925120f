import { isNode } from "#api/kinds/kind-guards.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { readVoterOnly } from "#apiserver/joining/read-voter-only.ts";
import { decodeObject } from "#apiserver/storage/object-codec.ts";
import { objectKey } from "#apiserver/storage/object-key.ts";
import type { Member } from "#replication/ports.ts";
import type { StoreReader } from "#store/types.ts";
import { isPreviousRelease, runsPreviousRelease } from "./contract/runs-previous-release.ts";

/** Lists the voters that have not been upgraded yet, whether they are online or not. */
export async function listPreviousVoters(reader: StoreReader, members: readonly Member[]): Promise<string[]> {
  const names: string[] = [];
  for (const member of members) {
    const stored = await reader.get(objectKey(nodeResource, { name: member.node }));
    const node = stored && decodeObject(stored.value, stored.modRevision);
    const isPrevious =
      node !== undefined && isNode(node)
        ? runsPreviousRelease(node)
        : isPreviousRelease((await readVoterOnly(reader, member))?.features);
    if (isPrevious) names.push(member.node);
  }
  return names;
}
