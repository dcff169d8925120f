/** Detects a second machine with this board's identity. If this machine is the clone, it disconnects at once. */

import { startIdentityPart } from "#agent/node/identity-part.ts";
import { definePart } from "#platform/board/board-part.ts";
import { originalFeed } from "../board-services.ts";

export const identityPart = definePart({
  name: "identity",
  needs: { original: originalFeed },
  start: (context) =>
    startIdentityPart(context, context.board.identity.address, (first) => {
      context.link.close();
      context.services.original.send(first);
    }),
});
