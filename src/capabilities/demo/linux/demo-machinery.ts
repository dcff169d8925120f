import type { ApiClient } from "#client/api-client.ts";
import type { Board } from "#platform/board/board.ts";
import type { BoardPart, HomeLink } from "#platform/board/board-part.ts";
import type { Confinement } from "#platform/board/confinement.ts";
import type { BoardIdentity } from "#platform/host/board-identity.ts";
import type { FleetFiles } from "#platform/host/fleet-directory.ts";
import type { AuthorityPems } from "#platform/pki/fleet-authority.ts";
import type { ReplicatedStore, VoterId } from "#replication/ports.ts";
import type { ConfinedSystem } from "./confined-system.ts";

export interface DemoVoter {
  readonly store: ReplicatedStore;
  readonly client: ApiClient;
  readonly addresses: { readonly api: string; readonly broker: string };
  stop(): Promise<void>;
}

type Founder = Pick<BoardIdentity, "fleet" | "node" | "address" | "ports" | "podCidr" | "bootstrap"> & {
  readonly voterId: VoterId;
};

/** What the demo takes from the program and from other capabilities; see `daemon/lists/demo.ts`. */
export interface DemoMachinery {
  foundingFiles(founder: Founder, pems: AuthorityPems): Promise<Omit<FleetFiles, "caKeyPem">>;
  newVoterId(node: string): VoterId;
  startVoter(board: Board, id: VoterId, fail: (error: unknown) => void): Promise<DemoVoter>;
  openAgentLink(board: Board): HomeLink;
  /** The parts that start before the agent. */
  boardParts(system: ConfinedSystem): readonly BoardPart[];
  leaderExtensions(node: string): Confinement["leaderExtensions"];
  readonly sliceExtensions: Confinement["sliceExtensions"];
}
