/** How a board finds its home voter: at the addresses that it knows, or by a search on the LAN. */
import { isInvited } from "../../voter/voter-invitations.ts";
import type { BoardPartContext, RunningPart } from "../board-part.ts";
import { seekOnLan } from "../lan-discovery.ts";
import { ownVoterOf, votersOfSlice } from "../read-slice.ts";

/** Lets the link connect. Messages may arrive at once. */
export function startHome({ node, board, desired, link, membership, found }: BoardPartContext): RunningPart {
  const own = ownVoterOf(board.identity);
  let known = board.identity.voters;
  const connect = () => {
    // After a change of this voter's address, the slice still has the old one.
    const voters = own === undefined || known.includes(own) ? known : [own, ...known];
    link.setVoters(voters, found.votersOnLan.value);
    found.voters.send(voters);
  };
  desired.slice.follow(({ objects }) => {
    // There are none before the first connection.
    const voters = votersOfSlice(objects).map(({ address }) => address);
    if (voters.length > 0) known = voters;
    connect();
    if (isInvited(objects, node)) membership.invite(found.voters.value);
  });
  found.votersOnLan.subscribe(connect);
  return { stop: () => link.close() };
}

export function startLanSearch({ board, membership, found, isConnected }: BoardPartContext): RunningPart {
  const stopping = new AbortController();
  const onFound = (brokers: readonly string[]) => {
    found.votersOnLan.send(brokers);
    membership.setFound(brokers);
  };
  const seeking = seekOnLan(
    board,
    { isLost: () => !isConnected.value || membership.lacksLeader, onFound },
    stopping.signal,
  );
  return {
    stop() {
      stopping.abort();
      return seeking;
    },
  };
}
