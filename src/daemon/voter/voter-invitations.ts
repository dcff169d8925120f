/** Invites a board to become a voter, with an annotation of its Node, which reaches the board in its slice. */
import { z } from "zod";
import { nodeResource } from "#api/kinds/node.ts";
import type { ApiClient } from "#client/api-client.ts";
import type { SliceObject } from "#protocol/board-link.ts";

/** On Nodes: invites the board to become a voter. */
const annotation = "bramble.io/voter";
const invited = "invited";

const nodeSchema = z.object({
  kind: z.literal("Node"),
  metadata: z.object({ name: z.string(), annotations: z.record(z.string(), z.string()).optional() }),
});

export async function setVoterInvitation(client: ApiClient, node: string, isInvited: boolean): Promise<void> {
  const annotations = { [annotation]: isInvited ? invited : null };
  await client.mergePatch(nodeResource, { name: node }, { metadata: { annotations } });
}

export function isInvited(slice: readonly SliceObject[], node: string): boolean {
  return slice.some((object) => {
    const { data } = nodeSchema.safeParse(object);
    return data?.metadata.name === node && data.metadata.annotations?.[annotation] === invited;
  });
}
