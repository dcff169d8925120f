/** The process of `joinSimulatedBoards`. It takes their code from the build of their voter, as in a fleet of one release. */
import { join } from "node:path";
import type * as JoinTokens from "#lib/join-token.ts";
import type * as Boards from "./simulated-boards.ts";

export interface BoardsOrder extends Omit<Boards.SimulatedBoards, "token"> {
  /** The folder of the build. */
  readonly root: string;
  readonly token: string;
}

process.once("disconnect", () => process.exit());
process.once("message", async ({ root, token, ...boards }: BoardsOrder) => {
  const { parseJoinToken }: typeof JoinTokens = await import(join(root, "src/lib/join-token.ts"));
  const { runSimulatedBoards }: typeof Boards = await import(join(root, "scripts/bench/simulated-boards.ts"));
  await runSimulatedBoards({ ...boards, token: parseJoinToken(token) }, new AbortController().signal);
  process.send?.("joined");
});
