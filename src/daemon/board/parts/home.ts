/** Finds the board's home voter: at the known addresses, by a search on the LAN, or under a name from outside. */
import { lookup } from "node:dns/promises";
import { podsService } from "#agent/agent-services.ts";
import { hostOf, parseEndpoint } from "#lib/endpoint.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { type Outcome, PartLoop } from "#lib/parts/part-loop.ts";
import {
  type ContextFor,
  combineParts,
  definePart,
  type HomeVoter,
  type RunningPart,
} from "#platform/board/board-part.ts";
import { formerVotersOfSlice, ownBrokerAddress, votersOfSlice } from "#platform/board/read-slice.ts";
import { findVoterAt } from "#platform/mqtt/probe-voter.ts";
import { isInvited } from "../../voter/voter-invitations.ts";
import {
  detourFeed,
  membershipService,
  namedVotersFeed,
  voterNamesFeed,
  votersFeed,
  votersOnLanFeed,
} from "../board-services.ts";
import { searchLanForVoters } from "../lan-discovery.ts";
import { startLinkWay } from "./link-way.ts";

/** How often a board that uses a voter's name tries the voters' own addresses again. */
const directCheckMs = { usual: 10 * 60_000, metered: 6 * 3_600_000 };

const pathNotChecked: Fault = {
  reason: "VoterPathNotChecked",
  message: "the board cannot check whether it has a direct path to a voter",
  remedy: "see journalctl -u bramble on the board",
  condition: "Degraded",
};

const needs = { membership: membershipService, voters: votersFeed, votersOnLan: votersOnLanFeed };
const homeNeeds = { ...needs, named: namedVotersFeed, names: voterNamesFeed, detour: detourFeed, pods: podsService };
type Context = ContextFor<typeof homeNeeds>;

/** Connects the board to its voter. Starts after the pods part, so that every reader of messages is ready. */
export const homePart = definePart({ name: "home", needs: homeNeeds, opensLink: true, start: startHome });

export const lanSearchPart = definePart({ name: "lan-search", needs, start: startLanSearch });

async function startHome(context: Context): Promise<RunningPart> {
  const { node, board, desired, link, isConnected, services } = context;
  const own = ownBrokerAddress(board.identity);
  const ownAddress = `${board.identity.address}:${board.identity.ports.mqtt}`;
  const way = await startLinkWay(context);
  let known = board.identity.voters;
  const connect = () => {
    // Add this voter's own address if it is missing: after an address change, the slice still has the old one.
    const voters = own === undefined || known.includes(own) ? known : [own, ...known];
    // The slice of a voter that has yielded may name no voter but itself. Its identity has those that went on.
    const { voterId, voters: successors } = services.membership.identity;
    const hasYielded = voterId === undefined && known.includes(ownAddress);
    const others = [...(hasYielded ? successors : []), ...services.votersOnLan.value, ...services.named.value];
    // A board in another network tries the names first, so that it does not wait for each voter's address.
    if (services.detour.value === undefined) link.setVoters(voters, others);
    else link.setVoters(services.named.value, [...voters, ...others]);
    services.voters.send(voters);
  };
  desired.slice.follow(({ objects }) => {
    // The slice has no voters before the first connection.
    const voters = votersOfSlice(objects).map(({ address }) => address);
    if (voters.length > 0) known = voters;
    link.refuseVoters(formerVotersOfSlice(objects));
    connect();
    if (isInvited(objects, node)) services.membership.startJoiningVoters(services.voters.value);
  });
  for (const feed of [services.votersOnLan, services.named, services.detour]) feed.subscribe(connect);
  services.membership.onRemoved = connect;
  const reconcile = () => checkDetour(context);
  const paths = new PartLoop({ name: "voter-path", failure: pathNotChecked, reconcile }, context);
  isConnected.subscribe(() => paths.wake());
  return combineParts(way, { stop: () => link.close() }, paths);
}

/**
 * Records whether the link reaches its voter only through a router or a VPN. A board beside the voters can also get
 * such a link, by trying a name just as a voter starts. It moves to a direct link, which needs no uplink.
 */
async function checkDetour({ board, link, services, log }: Context): Promise<Outcome> {
  const home = link.home?.way.kind === "proxy" ? await resolveHome(link.home) : link.home;
  // Keep the last result while the link is down, because the pods' packets may still flow.
  if (home === undefined) return {};
  const direct = [...services.voters.value, ...services.votersOnLan.value];
  const isDirect = direct.some((broker) => hostOf(broker) === home.address);
  if (!isDirect && !(await hasVoter(direct, board))) {
    if (services.detour.value?.address !== home.address) {
      log.info("this board reaches its voter through another address", { voter: home.node, address: home.address });
    }
    services.detour.send(home);
    return { againMs: board.telemetry.metered ? directCheckMs.metered : directCheckMs.usual };
  }
  // Leaving out the names ends a connection that uses one. The next line brings them back.
  if (!isDirect) link.setVoters(services.voters.value, services.votersOnLan.value);
  if (!isDirect || services.detour.value !== undefined) services.detour.send(undefined);
  return {};
}

/** The proxy has resolved the voter's name. The mesh needs its address, in case the site lets UDP out. */
function resolveHome(home: HomeVoter): Promise<HomeVoter | undefined> {
  return lookup(home.address, { family: 4 }).then(
    ({ address }) => ({ ...home, address }),
    () => undefined,
  );
}

async function hasVoter(brokers: readonly string[], { credentials }: Context["board"]): Promise<boolean> {
  const endpoints = brokers.flatMap((broker) => parseEndpoint(broker) ?? []);
  const answers = await Promise.all(endpoints.map((endpoint) => findVoterAt(endpoint, credentials.current)));
  return answers.some((voter) => voter !== undefined);
}

function startLanSearch({ board, isConnected, services }: ContextFor<typeof needs>): RunningPart {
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
