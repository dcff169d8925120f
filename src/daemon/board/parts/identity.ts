/** Notices a second machine with this board's identity. If this one is the copy, it leaves the fleet alone at once. */
import { startIdentityPart } from "../../../agent/node/identity-part.ts";
import type { BoardPartContext, RunningPart } from "../board-part.ts";

export function startIdentity(context: BoardPartContext): RunningPart {
  return startIdentityPart(context, context.board.identity.address, (first) => {
    context.link.close();
    context.found.original.send(first);
  });
}
