/** Name resolution on a board: its name server, the route to it, and the resolver settings of pods. */

import { awaitsNamesFeed, nameResolutionFeed, podsService } from "#agent/agent-services.ts";
import { fleetNamesMap } from "#api/services/cluster-dns.ts";
import { serviceRangeOf } from "#api/services/service-range.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { sameJson } from "#lib/same-json.ts";
import { dnsRouteFeed } from "#network/network-services.ts";
import { gatewayOf } from "#network/render/links.ts";
import { type ContextFor, combineParts, definePart, type RunningPart, startLoop } from "#platform/board/board-part.ts";
import { boardsOfSlice } from "#platform/board/read-slice.ts";
import { type BoardResolvers, readBoardResolvers } from "#platform/host/network/board-resolvers.ts";
import { findConflictingService } from "../board/address-claim.ts";
import { chooseForwarders } from "../board/forwarders.ts";
import { readFleetNames } from "../contract/fleet-names.ts";
import { resolversPart } from "./resolvers-part.ts";
import { type Names, startNameResolution } from "./start-names.ts";

interface NamesState {
  readonly resolvers: BoardResolvers;
  /** The prefix of this board's pods. */
  readonly podCidr: string | undefined;
  /** `data` of the ConfigMap with the fleet's own names. */
  readonly ownNames: Readonly<Record<string, string>> | undefined;
  /** Whether pods may rely on the board's name server. */
  readonly isTrusted: boolean;
  /** Another Service that has the name server's address. */
  readonly holder: string | undefined;
}

const needs = { dnsRoute: dnsRouteFeed, nameResolution: nameResolutionFeed, awaitsNames: awaitsNamesFeed };
type Context = ContextFor<typeof needs>;

export const namesPart = definePart({ name: "names", needs, startsBefore: [podsService], start: startBoardNames });

async function startBoardNames(context: Context): Promise<RunningPart> {
  const { node, board, desired, services, health } = context;
  const { cidr, dnsAddress } = serviceRangeOf(board.identity.serviceCidr);
  let state: NamesState = {
    resolvers: readBoardResolvers(),
    podCidr: undefined,
    ownNames: undefined,
    isTrusted: false,
    holder: undefined,
  };
  let names: Names | undefined;
  const change = (changes: Partial<NamesState>) => {
    const before = state;
    state = { ...state, ...changes };
    if (!sameJson(state, before)) applyNamesState(state, dnsAddress, names, services);
  };
  services.awaitsNames.send(true);
  applyNamesState(state, dnsAddress, names, services);
  const started = await startNameResolution({
    ...context,
    prefixes: [board.identity.podCidr, cidr],
    address: dnsAddress,
    log: context.log.with({ room: "names" }),
    onServer(listener) {
      services.dnsRoute.send({ address: dnsAddress, listener });
      services.awaitsNames.send(false);
    },
    onTrust(isTrusted) {
      change({ isTrusted });
      if (!isTrusted) services.awaitsNames.send(false);
    },
  });
  names = started;
  desired.followSlice(({ view, objects }) => {
    const ownNames = view.configMap(fleetNamesMap.namespace, fleetNamesMap.name)?.data;
    started.setBoards(boardsOfSlice(objects));
    started.setPods(view.pods.values());
    change({ podCidr: view.node(node)?.spec.podCIDR, ownNames });
  });
  desired.services.subscribe((services) => {
    change({ holder: findConflictingService(services, state.holder, dnsAddress) });
    health.set("name-address", state.holder === undefined ? [] : [addressTakenFault(state.holder, dnsAddress)]);
    started.update(services);
  });
  const resolvers = resolversPart({
    ...context,
    known: state.resolvers,
    names,
    onChange: (next) => change({ resolvers: next }),
  });
  return combineParts(started, startLoop(resolvers, context));
}

function applyNamesState(
  state: NamesState,
  dnsAddress: string,
  names: Names | undefined,
  services: Context["services"],
): void {
  const { resolvers, podCidr, ownNames, isTrusted, holder } = state;
  const resolution = {
    clusterDns: isTrusted && holder === undefined ? dnsAddress : undefined,
    boardResolvConf: resolvers.forPods,
  };
  if (!sameJson(resolution, services.nameResolution.value)) services.nameResolution.send(resolution);
  if (holder !== undefined) services.awaitsNames.send(false);
  if (podCidr === undefined || holder !== undefined) return;
  const { address } = gatewayOf(podCidr);
  const forwarders = chooseForwarders(resolvers.own, [dnsAddress, address], new Map(resolvers.interfaces));
  const own = ownNames && readFleetNames(ownNames, [dnsAddress]).names;
  names?.setSettings({ address, clients: podCidr, forwarders, own });
}

function addressTakenFault(holder: string, address: string): Fault {
  return {
    reason: "NameServerAddressTaken",
    message: `pods cannot resolve the names of Services: the Service ${holder} has the name server's address ${address}`,
    remedy: "delete that Service, and create it again without this clusterIP",
    condition: "Degraded",
  };
}
