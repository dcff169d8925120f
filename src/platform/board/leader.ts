import type { ApiServer } from "#apiserver/api-server.ts";
import type { Keyring } from "#apiserver/encryption/keyring.ts";
import type { LeaderContext } from "#controllers/controller-extension.ts";
import type { BoardStreams } from "#protocol/board-stream.ts";
import type { ReplicatedVoter } from "#replication/replicated-voter.ts";
import type { Board } from "./board.ts";

/** The context from which capabilities build their leader extensions, for one term. */
export interface Leader extends LeaderContext {
  readonly term: number;
  readonly board: Board;
  /** The replicated state, in which secrets are still encrypted. */
  readonly replicated: ReplicatedVoter;
  readonly keyring: Keyring;
  readonly apiServer: ApiServer;
  readonly boardStreams: BoardStreams;
}
