/** Starts the check of lost neighbours when the board's slice first asks for it. */
import { Lazy } from "#lib/lazy.ts";
import { unreachableFeed } from "#network/network-services.ts";
import { definePart } from "#platform/board/board-part.ts";
import type { lostBoardKind } from "../contract/observers.ts";

/** Repeated here, so that a board loads the contract only when it needs it. */
const requestKind: typeof lostBoardKind = "LostBoard";

export const observerPart = definePart({
  name: "observer",
  needs: { unreachable: unreachableFeed },
  start(context) {
    const observer = new Lazy(async () => (await import("./start-observer.ts")).startObserver(context));
    context.desired.followSlice(({ objects }) => {
      if (objects.some(({ kind }) => kind === requestKind)) observer.start(context.onError);
    });
    return observer;
  },
});
