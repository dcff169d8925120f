/** The whole network of a board: the mesh, the rules of Services and NetworkPolicies, and the pods' links. */

import type { BoardPolicyChange } from "#api/rules/network-policy/board-policies.ts";
import type { BoardServiceChange } from "#api/services/board-service.ts";
import type { PartContext } from "#lib/parts/part-loop.ts";
import { BoardMesh, type BoardMeshOptions, type BoardMeshPorts, type NodeTraffic } from "./board-mesh.ts";
import { lanAddressLink } from "./lan-addresses/ports.ts";
import { createPodNetwork, type PodNetwork } from "./pod-network.ts";
import { PolicyRules, type PolicyRulesOptions, removePolicyTables } from "./policies/policy-rules.ts";
import { bridgeName, type PeerNote, type PodLinks } from "./ports.ts";
import { reconcileRoutingRules } from "./reconcile-mesh.ts";
import type { MeshNode, MeshVoter } from "./render/mesh.ts";
import type { ApiRoute, DnsRoute } from "./render/rule-table.ts";
import { forwardingRules } from "./services/forwarding-rules.ts";
import type { PortGate } from "./services/port-claims.ts";
import type { Connections, ServiceTable } from "./services/ports.ts";
import { ServiceRules } from "./services/service-rules.ts";

export interface BoardNetworkPorts extends BoardMeshPorts, Omit<PolicyRulesOptions, "onRefusal" | "probes"> {
  readonly serviceTable: ServiceTable;
  readonly connections: Connections;
  readonly podLinks: PodLinks;
}

/** The adapters through which the network changes the board. */
export type BoardTools = Omit<BoardNetworkPorts, keyof PartContext | "probes">;

export interface BoardNetworkOptions extends BoardMeshOptions {
  /** Ports that are reserved on the board's own addresses, even if a Service or a pod asks for them. */
  readonly keptPorts: readonly number[];
  /** The board's address, and the gate for the ports there. Without them, all ports are forwarded. */
  readonly ownAddress?: string;
  readonly portGate?: PortGate;
}

export interface BoardNetwork {
  /** The WireGuard public key at start-up, for the Node annotation `bramble.io/wireguard-public-key`. */
  readonly publicKey: string;
  /**
   * Takes the fleet's current Nodes, including the board's own, and the voters. Never throws: failures are
   * retried.
   */
  update(nodes: readonly MeshNode[], voters?: readonly MeshVoter[]): void;
  /** Sets the addresses of all boards and voters, where Services cannot use reserved ports. Call it before `update`. */
  setBoardAddresses(addresses: ReadonlySet<string>): void;
  /** Sends a packet to every direct peer, which learns this board's current address from it. Never throws. */
  greetPeers(): Promise<void>;
  /** Sets the boards that do not answer packets. */
  setUnreachable(nodes: ReadonlySet<string>): void;
  /** Sets whether the board has a connection to a voter. */
  setConnected(isConnected: boolean): void;
  /** Takes a note that another board has sent through the voters. */
  hear(from: string, note: PeerNote): void;
  /** Routes the API's address to this voter. Never throws: failures are retried. */
  routeApiTo(route: ApiRoute): void;
  /** Routes port 53 of the fleet's name server to the one on this board. Never throws: failures are retried. */
  routeDnsTo(route: DnsRoute): void;
  /** Applies changes of this board's Services. The first change contains all of them. Never throws. */
  updateServices(change: BoardServiceChange): void;
  /** To be called when `portGate` has changed a grant. */
  applyPortGrants(): void;
  /** Applies changes of the NetworkPolicies for this board's pods. Never throws: failures are retried. */
  updatePolicies(change: BoardPolicyChange): void;
  /** Checks everything now, because another program may have changed it. */
  check(): void;
  /** Makes new handshakes with all peers, after a clone with the same key has taken over their sessions. */
  renewSessions(): void;
  /** Lowers the MTU of the route to a board; undefined lifts the limit. Resolves with the route's MTU. */
  limitMtu(node: string, mtu: number | undefined): Promise<number>;
  readonly podNetwork: PodNetwork;
  /** Closes the connections of Services to a board that has been unreachable for a long time, and resets its peer. */
  giveUp(node: string): Promise<void>;
  /** The peers' state as the tunnel has seen it. */
  traffic(): Promise<readonly NodeTraffic[]>;
  /** Stops updating the network and leaves it in place, so that pods stay connected without this process. */
  stop(): Promise<void>;
  /** Removes the interface, the bridge, the pods' links, the routes and the rules, and ends their helper processes. */
  tearDown(): Promise<void>;
}

/** Creates the WireGuard interface. Bridge, routes and rules follow once the board has a pod address range. */
export async function openBoardNetwork(ports: BoardNetworkPorts, options: BoardNetworkOptions): Promise<BoardNetwork> {
  const forwarding = forwardingRules(options, options.keptPorts);
  const { onRefusal = () => {}, ownAddress, portGate } = options;
  const services = new ServiceRules({
    ...ports,
    ...forwarding,
    table: ports.serviceTable,
    onRefusal,
    ownAddress,
    portGate,
  });
  /** The latest pod for each address. Policies identify pods only by address. */
  const podAt = new Map<string, string>();
  const policies = new PolicyRules({
    ...ports,
    onRefusal(address, message) {
      const uid = podAt.get(address);
      if (uid !== undefined) onRefusal({ kind: "Pod", uid }, message);
    },
  });
  const mesh = await BoardMesh.open(ports, options, (podCidr) => {
    services.checkAndRepair({ ...options, podCidr });
    policies.check();
  });
  const podNetwork = createPodNetwork(
    ports.podLinks,
    async ({ uid, address }) => {
      podAt.set(address, uid);
      // A pod is connected only once its NetworkPolicies apply.
      await policies.whenApplied(address);
      return mesh.podCidr();
    },
    (uid, pod) => {
      services.setPod(uid, pod);
      return services.forwardHostPorts(uid, pod?.address ?? "", pod?.hostPorts ?? []);
    },
  );
  const stop = async () => {
    await mesh.stop();
    await services.stop();
    await policies.stop();
  };
  return {
    publicKey: mesh.publicKey,
    update: (nodes, voters = []) => mesh.update(nodes, voters),
    setBoardAddresses: (addresses) => services.setBoardAddresses(addresses),
    greetPeers: () => mesh.greetPeers(),
    setUnreachable: (nodes) => mesh.setUnreachable(nodes),
    setConnected: (isConnected) => mesh.setConnected(isConnected),
    hear: (from, note) => mesh.hear(from, note),
    routeApiTo: (api) => mesh.updateRoutes({ api }),
    routeDnsTo: (dns) => mesh.updateRoutes({ dns }),
    updateServices: (change) => services.update(change),
    applyPortGrants: () => services.applyPortGrants(),
    updatePolicies: (change) => policies.update(change),
    check: () => mesh.check(),
    renewSessions: () => mesh.renewSessions(),
    limitMtu: (node, mtu) => mesh.limitMtu(node, mtu),
    podNetwork,
    async giveUp(node) {
      mesh.giveUp(node);
      const podCidr = mesh.podCidrOf(node);
      if (podCidr !== undefined) await ports.connections.cutAllTo(podCidr);
    },
    traffic: () => mesh.readTraffic(),
    stop,
    async tearDown() {
      await stop();
      await tearDownBoardNetwork(ports);
    },
  };
}

/** Removes the whole network from the board, even if this process has not opened it. */
export async function tearDownBoardNetwork(ports: BoardTools): Promise<void> {
  const { tunnel, peerRecord, links, ruleTable, serviceTable, forwardFilter, podLinks } = ports;
  await forwardFilter.withdraw();
  await serviceTable.remove();
  await removePolicyTables(ports);
  // Ignore errors: a kernel without support for routing rules has none to remove.
  await ports.cutoff.set([]).catch(() => {});
  await reconcileRoutingRules(links, []);
  await ruleTable.remove();
  await createPodNetwork(
    podLinks,
    async () => undefined,
    () => [],
  ).detachAll();
  await tunnel.close();
  await peerRecord.remove();
  for (const link of [lanAddressLink, bridgeName]) {
    if ((await links.addressesOf(link)) !== undefined) await links.batch([`link del ${link}`]);
  }
}
