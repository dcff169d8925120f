/** Connects the ManifestSource controller to git, the leader's folders, and the API with an account's rights. */

import { randomUUID } from "node:crypto";
import { accountTransport } from "#apiserver/authorization/account-transport.ts";
import type { ControllerExtension } from "#controllers/controller-extension.ts";
import type { Leader } from "#platform/board/leader.ts";
import { ownProgram } from "#platform/host/own-program.ts";
import type { SourcePorts } from "../leader/ports.ts";
import { manifestSourceController } from "../leader/reconcile.ts";

/** The directory for clones: in memory, to spare the SD card, and outside /run/bramble, which git's user cannot enter. */
const directory = "/run/bramble-sources";

export function sourcesLeader(leader: Leader): ControllerExtension {
  const { board, apiServer, term } = leader;
  const ports: SourcePorts = {
    actAs: (account) => accountTransport(apiServer, account, term),
    createSalt: randomUUID,
    async openReader(uid, namespace) {
      const { sourceReader } = await import("./source-reader.ts");
      const { parserProcess } = await import("./parser-process.ts");
      const { systemKustomize } = await import("./kustomize/system-kustomize.ts");
      const { clock } = board.environment;
      return sourceReader({
        directory,
        uid,
        namespace,
        board: board.identity.node,
        clock,
        parse: parserProcess(ownProgram),
        kustomize: systemKustomize,
      });
    },
  };
  return { controllers: [manifestSourceController(leader, ports)] };
}
