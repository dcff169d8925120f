import type { Board } from "../../platform/board/board.ts";

/** Returns a link's handler for voters with an unknown CA, which is how a board learns of a rekey that it has missed. */
export function noticeRekey(board: Board): (host: string) => void {
  // Imported late, because most boards never need this module.
  return (host) => void import("./follow-rekey.ts").then(({ followVoter }) => followVoter(board, host));
}
