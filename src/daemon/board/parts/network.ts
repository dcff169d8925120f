/** Starts the board's network: the mesh, the rules of Services and policies, and the API route to a live voter. */

import { networkInterfaces } from "node:os";
import { podsService } from "#agent/agent-services.ts";
import { lanAnnotation } from "#api/board-labels.ts";
import { endpointAnnotation, publicKeyAnnotation } from "#api/mesh-annotations.ts";
import { reservedBoardPorts } from "#api/services/kept-ports.ts";
import { kubernetesServicePort } from "#api/services/kubernetes-service.ts";
import { serviceRangeOf } from "#api/services/service-range.ts";
import { hostOf, portOf } from "#lib/endpoint.ts";
import { formatPrefix, includesAddress } from "#lib/ipv4.ts";
import { ApiServerSelector } from "#network/api-server-selector.ts";
import type { BoardNetwork } from "#network/board-network.ts";
import type { RefusalSubject } from "#network/kernel-support/ports.ts";
import { dnsRouteFeed, networkService, rulesChangedFeed, unreachableFeed } from "#network/network-services.ts";
import { gatewayOf } from "#network/render/links.ts";
import type { MeshNode } from "#network/render/mesh.ts";
import {
  type ContextFor,
  combineParts,
  definePart,
  type HomeVoter,
  type RunningPart,
} from "#platform/board/board-part.ts";
import {
  boardsOfSlice,
  isSliceOfRekeyedFleet,
  nodesOfSlice,
  ownBrokerAddress,
  votersOfSlice,
} from "#platform/board/read-slice.ts";
import { answersTcp } from "#platform/host/network/is-reachable.ts";
import { networkProbes } from "#platform/host/network/network-probes.ts";
import { lanLinks } from "#platform/host/network/own-address.ts";
import { startNetwork } from "#platform/host/network/start-network.ts";
import { homeOrder } from "#platform/mqtt/home-order.ts";
import type { SliceObject } from "#protocol/board-link.ts";
import { detourFeed, votersFeed } from "../board-services.ts";
import { BoardPorts } from "./board-ports.ts";
import { startNeighbours } from "./neighbours.ts";
import { joinQuietPaths, quietPathPorts } from "./quiet-tunnels.ts";

const needs = {
  detour: detourFeed,
  dnsRoute: dnsRouteFeed,
  rulesChanged: rulesChangedFeed,
  unreachable: unreachableFeed,
  voters: votersFeed,
};
type Context = ContextFor<typeof needs>;

export const networkPart = definePart({
  name: "network",
  needs,
  gives: { network: networkService },
  startsBefore: [podsService],
  start: startBoardNetwork,
});

async function startBoardNetwork(context: Context): Promise<RunningPart & { readonly network: BoardNetwork }> {
  const { board, desired, reporter, services } = context;
  const { address, ports, podCidr, serviceCidr } = board.identity;
  const quietPaths = quietPathPorts(context);
  const recordWarning = warningRecorder(context);
  const portGate: BoardPorts = await BoardPorts.open(context, {
    onGrants: () => network.applyPortGrants(),
    onWarning: recordWarning,
  });
  const network: BoardNetwork = await startNetwork({
    ...context,
    quietPaths,
    log: context.log.with({ room: "network" }),
    podCidrFleet: podCidr,
    serviceCidr: serviceRangeOf(serviceCidr).cidr,
    dataDir: board.directory.path,
    listenPort: ports.wireguard,
    keptPorts: reservedBoardPorts(ports),
    ownAddress: address,
    portGate,
    probes: networkProbes,
    onAnnotations: (annotations) => reporter.node.annotate(annotations),
    onRefusal: (subject, cause) => recordWarning(subject, "RulesRefused", cause),
  });
  const lan = lanLinks(networkInterfaces()).find(({ prefix }) => includesAddress(prefix, address));
  reporter.node.annotate({
    ...(lan && { [lanAnnotation]: formatPrefix(lan.prefix) }),
    [publicKeyAnnotation]: network.publicKey,
    [endpointAnnotation]: `${address}:${ports.wireguard}`,
  });
  const updateMesh = () => {
    const { objects, isKnown } = desired.slice.value;
    if (!isKnown) return;
    const voters = votersOfSlice(objects);
    const ofVoters = voters.map((voter) => hostOf(voter.address));
    network.setBoardAddresses(new Set([address, ...ofVoters, ...boardsOfSlice(objects).map((each) => each.address)]));
    network.update(
      nodesOfSlice(objects).map((node) => applyDetour(node, services.detour.value)),
      voters,
    );
  };
  await joinQuietPaths(context, network, quietPaths);
  desired.followSlice(updateMesh);
  services.detour.subscribe(updateMesh);
  desired.services.subscribe(network.updateServices);
  desired.policies.subscribe(network.updatePolicies);
  services.dnsRoute.subscribe((route) => route && network.routeDnsTo(route));
  services.rulesChanged.subscribe(network.check);
  services.rulesChanged.subscribe(() => portGate.check());
  reporter.overwritten.subscribe(() => network.renewSessions());
  const running = combineParts(portGate, network, startApiRoute(context, network), startNeighbours(context, network));
  return { ...running, network };
}

/** Sends a voter's WireGuard packets to the address at which the board's link reaches that voter. */
function applyDetour(node: MeshNode, detour: HomeVoter | undefined): MeshNode {
  const { name, annotations } = node.metadata;
  const declared = annotations?.[endpointAnnotation];
  if (name !== detour?.node || declared === undefined) return node;
  const endpoint = declared.replace(/^[^:]*/, detour.address);
  return { ...node, metadata: { ...node.metadata, annotations: { ...annotations, [endpointAnnotation]: endpoint } } };
}

function startApiRoute(context: Context, network: BoardNetwork): RunningPart {
  const { identity, credentials } = context.board;
  const service = { address: serviceRangeOf(identity.serviceCidr).apiAddress, port: kubernetesServicePort };
  const selector = new ApiServerSelector({
    ...context,
    answers: answersTcp,
    isMetered: context.board.telemetry.metered,
    onVoter: (voter) => network.routeApiTo({ service, voter }),
  });
  // After a rekey, pods reach the API only within the mesh: see docs/design/rekey.md.
  let inMesh: ReadonlyMap<string, string> | undefined;
  const homeBroker = () =>
    votersOfSlice(context.desired.slice.value.objects).find(({ node }) => node === context.link.home?.node)?.address;
  const setVoters = () => {
    const order = homeOrder(identity.node, context.services.voters.value, homeBroker() ?? ownBrokerAddress(identity));
    const addresses = order.flatMap((broker) => (inMesh === undefined ? hostOf(broker) : (inMesh.get(broker) ?? [])));
    const detour = context.services.detour.value;
    if (detour !== undefined && inMesh === undefined) addresses.unshift(detour.address);
    const voters = addresses.map((address) => ({ address, port: identity.ports.api }));
    const { home } = context.link;
    if (home?.way.kind === "apiPort" && inMesh === undefined)
      voters.unshift({ address: home.address, port: portOf(home.way.server) });
    selector.setVoters(voters);
  };
  context.desired.followSlice(({ objects }) => {
    // Detect a rekey in both ways: the stored slice may predate it, and a board that joined later has no CA chain.
    if (credentials.succession === undefined && !isSliceOfRekeyedFleet(objects)) return;
    inMesh = votersInMesh(objects);
    setVoters();
  });
  // Pods may use another voter than the link does, as with a shared broker.
  let offline = "";
  context.desired.followSlice(({ objects }) => {
    const before = offline;
    offline = votersOfSlice(objects)
      .flatMap(({ node, isOffline }) => (isOffline ? node : []))
      .join();
    if (offline !== before) selector.check();
  });
  context.services.voters.subscribe(setVoters);
  context.services.detour.subscribe(setVoters);
  // A change of the board's connection may mean that the voter which pods use has failed or returned.
  context.isConnected.subscribe((isConnected) => {
    if (isConnected) setVoters();
    selector.check();
  });
  return selector;
}

/** Maps each voter's broker address to its address in the mesh. Voter-only machines are left out. */
function votersInMesh(objects: readonly SliceObject[]): ReadonlyMap<string, string> {
  const ranges = new Map(nodesOfSlice(objects).map(({ metadata, spec }) => [metadata.name, spec?.podCIDR]));
  return new Map(
    votersOfSlice(objects).flatMap(({ node, address }) => {
      const podCidr = ranges.get(node);
      return podCidr === undefined ? [] : [[address, gatewayOf(podCidr).address] as const];
    }),
  );
}

/** Returns a function that records warnings as events; on the Node for pods outside the slice (static pods). */
function warningRecorder({ node, desired, reporter }: Context) {
  return (subject: RefusalSubject, reason: string, cause: string): void => {
    const message = `board ${node}: ${cause}`;
    const pod = subject.kind === "Pod" ? desired.slice.value.view.pods.get(subject.uid) : undefined;
    if (pod !== undefined) reporter.events.record(pod, "Warning", reason, message);
    else
      reporter.events.recordForSubject(
        subject.kind === "Service" ? subject : reporter.ownNode,
        "Warning",
        reason,
        message,
      );
  };
}
