/** How this board's pods reach others: the pod network, Services by name, and the API at a voter that answers. */

import type { NameResolution } from "../../agent/pod/pod-files.ts";
import { kubernetesServicePort } from "../../api/services/kubernetes-service.ts";
import { serviceRangeOf } from "../../api/services/service-range.ts";
import { hostOf } from "../../lib/endpoint.ts";
import { ApiServerSelector } from "../../network/api-server-selector.ts";
import type { BoardNetwork } from "../../network/board-network.ts";
import type { ReportRefusal } from "../../network/kernel-support/ports.ts";
import { answersTcp } from "../../platform/host/network/answers-tcp.ts";
import { startNetwork } from "../../platform/host/network/start-network.ts";
import { homeOrder } from "../../platform/mqtt/home-order.ts";
import type { Board } from "./board.ts";
import { type BoardNames, startBoardNames } from "./board-names.ts";

const sshPort = 22;

export interface BoardPaths {
  readonly network: BoardNetwork;
  readonly names: BoardNames;
  /** Pods reach the API at one of these voters; `brokers` are their control brokers. */
  setVoters(brokers: readonly string[]): void;
  /** The board's own connection has come or gone: the voter that pods reach may have, too. */
  checkVoter(): void;
  /** Ends the way to the API and the name server's supervision. The network itself is stopped apart. */
  stop(): Promise<void>;
}

export interface BoardPathsOptions {
  /** This board's own control broker, where it is a voter. */
  readonly ownVoter: string | undefined;
  readonly keepaliveSeconds: number;
  readonly onResolution: (resolution: NameResolution) => void;
  /** See `BoardNetworkOptions`. */
  readonly onAnnotations: (annotations: Readonly<Record<string, string>>) => void;
  readonly onRefusal: ReportRefusal;
}

export async function startBoardPaths(
  { identity, directory, environment: { clock, log } }: Board,
  { ownVoter, keepaliveSeconds, onResolution, onAnnotations, onRefusal }: BoardPathsOptions,
): Promise<BoardPaths> {
  const { node, ports, podCidr } = identity;
  const { cidr: serviceCidr, apiAddress, dnsAddress } = serviceRangeOf(identity.serviceCidr);
  const network = await startNetwork({
    node,
    podCidrFleet: podCidr,
    serviceCidr,
    dataDir: directory.path,
    listenPort: ports.wireguard,
    keptPorts: [sshPort, ...Object.values(ports)],
    keepaliveSeconds,
    onAnnotations,
    onRefusal,
    clock,
    log: log.with({ room: "network" }),
  });
  const names = await startBoardNames({
    prefixes: [podCidr, serviceCidr],
    dnsAddress,
    network,
    clock,
    log: log.with({ room: "names" }),
    onResolution,
  });
  const service = { address: apiAddress, port: kubernetesServicePort };
  const door = new ApiServerSelector({
    answers: answersTcp,
    onVoter: (voter) => network.routeApiTo({ service, voter }),
    clock,
    log: log.with({ room: "network" }),
  });
  return {
    network,
    names,
    setVoters(brokers) {
      const order = homeOrder(node, brokers, ownVoter);
      door.setVoters(order.map((broker) => ({ address: hostOf(broker), port: ports.api })));
    },
    checkVoter: () => door.look(),
    async stop() {
      await door.stop();
      await names.stop();
    },
  };
}
