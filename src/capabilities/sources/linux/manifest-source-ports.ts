/** Gives the controller of ManifestSources git, the leader's folders, and the API with an account's rights. */
import type { ApiServer } from "../../../apiserver/api-server.ts";
import { accountTransport } from "../../../apiserver/authorization/account-transport.ts";
import type { Board } from "../../../platform/board/board.ts";
import type { SourcePorts } from "../leader/ports.ts";

/** In memory, so that fetching does not wear the card. Not below /run/bramble, which git's user cannot enter. */
const directory = "/run/bramble-sources";

export function manifestSourcePorts(board: Board, server: ApiServer, term: number): SourcePorts {
  return {
    actAs: (account) => accountTransport(server, account, term),
    async openReader(uid, namespace) {
      const { sourceReader } = await import("./source-reader.ts");
      return sourceReader({ directory, uid, namespace, board: board.identity.node, clock: board.environment.clock });
    },
  };
}
