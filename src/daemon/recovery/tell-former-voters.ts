/** A board of a recovered fleet takes the vote of the former voters that return while it reaches no voter of its own. */
import type { Board } from "#platform/board/board.ts";
import { type DismissedVoter, dismissalPath } from "#protocol/recovery-exchange.ts";
import { askVoter, identifyVoter } from "./reach-voter.ts";

export interface KnownVoters {
  readonly dismissed: readonly DismissedVoter[];
  /** The control brokers of the recovered fleet, and those that a search on the LAN has found. */
  readonly brokers: readonly string[];
  readonly onLan: readonly string[];
}

/** Tries each address once. Never rejects. */
export async function tellFormerVoters(
  board: Pick<Board, "identity" | "credentials" | "environment">,
  { dismissed, brokers, onLan }: KnownVoters,
): Promise<void> {
  const tell = async (address: string) => {
    const found = await identifyVoter(board, address);
    const { proof } = dismissed.find(({ id }) => id === found) ?? {};
    if (proof === undefined) return;
    const reply = await askVoter(board, address, { method: "POST", path: dismissalPath, body: { proof, brokers } });
    if (reply?.status === 200)
      board.environment.log.info("a former voter has returned, and gives up its vote", { voter: found });
  };
  const addresses = new Set([...dismissed.map(({ address }) => address), ...onLan]);
  await Promise.all(Array.from(addresses, tell));
}
