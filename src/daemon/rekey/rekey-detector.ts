import type { Board } from "#platform/board/board.ts";

/** Returns the handler for a voter with an unknown CA. This is how a board detects a rekey that it has missed. */
export function createRekeyDetector(board: Board): (host: string) => void {
  // Imported late, because most boards never need this module.
  return (host) =>
    void import("./follow-rekey.ts").then(
      ({ followVoter }) => followVoter(board, host),
      (thrown: unknown) => board.environment.log.warn("cannot check whether the fleet has new keys", { err: thrown }),
    );
}
