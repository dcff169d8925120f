/** Finds the board's home voter, at the known addresses or by a search on the LAN. */
import { podsService } from "../../../agent/agent-services.ts";
import { type ContextFor, definePart, type RunningPart } from "../../../platform/board/board-part.ts";
import { ownBrokerAddress, votersOfSlice } from "../../../platform/board/read-slice.ts";
import { isInvited } from "../../voter/voter-invitations.ts";
import { membershipService, votersFeed, votersOnLanFeed } from "../board-services.ts";
import { searchLanForVoters } from "../lan-discovery.ts";

const needs = { membership: membershipService, voters: votersFeed, votersOnLan: votersOnLanFeed };
type Context = ContextFor<typeof needs>;

/** Connects the board to its voter. Starts after the pods part, so that every reader of messages is ready. */
export const homePart = definePart({ name: "home", needs: { ...needs, pods: podsService }, start: startHome });

export const lanSearchPart = definePart({ name: "lan-search", needs, start: startLanSearch });

function startHome({ node, board, desired, link, services }: Context): RunningPart {
  const own = ownBrokerAddress(board.identity);
  let known = board.identity.voters;
  const connect = () => {
    // Add this voter's own address if it is missing: after an address change, the slice still has the old one.
    const voters = own === undefined || known.includes(own) ? known : [own, ...known];
    link.setVoters(voters, services.votersOnLan.value);
    services.voters.send(voters);
  };
  desired.slice.follow(({ objects }) => {
    // The slice has no voters before the first connection.
    const voters = votersOfSlice(objects).map(({ address }) => address);
    if (voters.length > 0) known = voters;
    connect();
    if (isInvited(objects, node)) services.membership.startJoiningVoters(services.voters.value);
  });
  services.votersOnLan.subscribe(connect);
  return { stop: () => link.close() };
}

function startLanSearch({ board, isConnected, services }: Context): RunningPart {
  const { membership, votersOnLan } = services;
  const stopping = new AbortController();
  const onFound = (brokers: readonly string[]) => {
    votersOnLan.send(brokers);
    membership.setDiscoveredBrokers(brokers);
  };
  const seeking = searchLanForVoters(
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
