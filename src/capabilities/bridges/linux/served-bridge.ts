/** One bridge that runs on this board, with the board's pods, Services and events. */

import { networkInterfaces } from "node:os";
import { freeSpaceOf } from "#agent/disk/free-space.ts";
import type { ExtensionHost } from "#agent/extension.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import { podIsolation } from "#api/rules/network-policy/pod-isolation.ts";
import { serviceRangeOf } from "#api/services/service-range.ts";
import type { Endpoint } from "#lib/endpoint.ts";
import type { Feed } from "#lib/feed.ts";
import { sameJson } from "#lib/same-json.ts";
import type { BoardPartContext } from "#platform/board/board-part.ts";
import type { BridgeFigures } from "#protocol/telemetry/bridge-figures.ts";
import type { ForwarderSettings } from "../board/forwarder.ts";
import { buildForwarderSettings } from "../board/forwarder-settings.ts";
import { type DestinationSources, resolveDestination } from "../board/resolve-destination.ts";
import type { RunningBridge } from "../board/running-bridge.ts";
import { type BridgeOrder, bridgeOrderKind } from "../contract/bridge-order.ts";
import type { BrokerProblem } from "./broker/local-broker.ts";
import { lookUpHost } from "./look-up-host.ts";
import { type OpenBridge, openBridge } from "./open-bridge.ts";

export interface BridgeContext extends BoardPartContext {
  readonly agent: Pick<ExtensionHost, "context" | "setBoardEndpoints">;
  /** Gets each address to which a bridge connects, so that `bramble uplink` can count its traffic. */
  readonly destinations: Pick<Feed<Endpoint>, "send">;
}

export class ServedBridge implements RunningBridge {
  readonly #context: BridgeContext;
  #order: BridgeOrder;
  #settings: ForwarderSettings;
  #open!: OpenBridge;

  static async open(context: BridgeContext, order: BridgeOrder, directory: string): Promise<ServedBridge> {
    const { node, board, clock, log } = context;
    const served = new ServedBridge(context, order);
    const bridge = `${order.metadata.namespace}/${order.metadata.name}`;
    served.#open = await openBridge({
      directory,
      clock,
      findPod: (address) => served.#findPod(address),
      onProblem: (problem) => served.#recordProblem(problem),
      board: node,
      bootId: context.agent.context.board().bootId,
      bridge,
      settings: served.#settings,
      freeSpace: freeSpaceOf(context.upkeep),
      isMetered: board.telemetry.metered,
      certainMs: () => board.time.certainMs,
      log: log.with({ room: "bridges", bridge }),
      resolve: async (host, port) => {
        const endpoint = { host: await served.#resolve(host, port), port };
        context.destinations.send(endpoint);
        return endpoint;
      },
    });
    return served;
  }

  private constructor(context: BridgeContext, order: BridgeOrder) {
    this.#context = context;
    this.#order = order;
    this.#settings = this.#buildSettings();
  }

  get order(): BridgeOrder {
    return this.#order;
  }

  get keep(): ForwarderSettings["keep"] {
    return this.#settings.keep;
  }

  get listener(): OpenBridge["listener"] {
    return this.#open.listener;
  }

  readFigures(): BridgeFigures {
    const { forwarder, restored } = this.#open;
    return restored.addToFigures(forwarder.readFigures());
  }

  /** Call this when a backlog from the trash has arrived in the bridge's directory. */
  loadRestored(): Promise<void> {
    return this.#open.restored.load();
  }

  tap(listener: Parameters<RunningBridge["tap"]>[0]): () => void {
    const { taps } = this.#open.broker;
    taps.add(listener);
    return () => void taps.delete(listener);
  }

  /** Applies the current order and Secret. The clients stay connected, and the backlog is kept. */
  update(order: BridgeOrder): void {
    const { forwarder, broker } = this.#open;
    const hasSameReach = sameJson(order.reach, this.#order.reach);
    this.#order = order;
    const settings = this.#buildSettings();
    if (hasSameReach && sameJson(settings, this.#settings)) return;
    const keepsConnection = sameJson(settings.destination, this.#settings.destination);
    this.#settings = settings;
    broker.limitMessages(settings.messageBytesMax);
    // Ends the connection, so that its address is checked against the new rules.
    if (!hasSameReach && keepsConnection)
      forwarder.configure({ ...settings, destination: "the destination is being checked again" });
    forwarder.configure(settings);
  }

  close(): Promise<void> {
    return this.#open.close();
  }

  #buildSettings(): ForwarderSettings {
    const { desired, node } = this.#context;
    const { metadata, spec } = this.#order;
    const secret = desired.slice.value.view.secret(metadata.namespace, spec.secretName ?? "");
    return buildForwarderSettings(this.#order, secret, node);
  }

  #resolve(host: string, port: number): Promise<string> {
    const { agent, board } = this.#context;
    const { address, podCidr, serviceCidr } = board.identity;
    return resolveDestination(host, port, {
      reach: this.#order.reach,
      services: Array.from(agent.context.services()),
      fleetRanges: [podCidr, serviceRangeOf(serviceCidr).cidr],
      boardAddress: address,
      isolatedPods: listIsolatedPods(this.#context),
      isOwnAddress,
      lookUp: (name) => lookUpHost(name, agent.context.board().clusterDns),
      random: Math.random,
    });
  }

  /** Pods on the host network have the board's addresses, so the broker cannot tell them from the board's other programs. */
  #findPod(address: string): string | undefined {
    const { agent } = this.#context;
    const pods = listPods(this.#context, this.#order.metadata.namespace);
    const pod = pods.find(({ metadata }) => agent.context.addresses.addressOf(metadata.uid ?? "") === address);
    if (pod !== undefined) return pod.metadata.name;
    const onHost = pods.find(({ spec }) => spec.hostNetwork === true);
    // The listener's own address is missing from the list of interfaces while no pod is attached to `bramble0`.
    const isFromBoard = () => address === this.listener.address?.address || isOwnAddress(address);
    return onHost !== undefined && isFromBoard() ? onHost.metadata.name : undefined;
  }

  #recordProblem({ reason, message }: BrokerProblem): void {
    const { reporter, node } = this.#context;
    const subject = { apiVersion: "bramble.io/v1", kind: bridgeOrderKind, ...this.#order.metadata };
    reporter.events.recordForSubject(subject, "Warning", reason, `board ${node}: ${message}`);
  }
}

/** Lists the unfinished pods of a namespace on this board, including static pods and those taken over as a standby. */
export function listPods({ agent }: BridgeContext, namespace: string): readonly Pod[] {
  const { pods } = agent.context.slice();
  return Array.from(pods.values()).filter((pod) => pod.metadata.namespace === namespace && !isPodFinished(pod));
}

function listIsolatedPods({ agent }: BridgeContext): DestinationSources["isolatedPods"] {
  const { pods, networkPolicies } = agent.context.slice();
  const isolated = Array.from(pods.values()).filter(
    (pod) => !isPodFinished(pod) && podIsolation(pod, networkPolicies)?.ingress !== undefined,
  );
  return isolated.map(({ metadata, spec }) => {
    const ports = [...(spec.initContainers ?? []), ...spec.containers].flatMap((container) => container.ports ?? []);
    return {
      address: agent.context.addresses.addressOf(metadata.uid ?? ""),
      hostPorts: ports.flatMap(({ hostPort, protocol }) => (protocol === "TCP" ? (hostPort ?? []) : [])),
    };
  });
}

function isOwnAddress(address: string): boolean {
  return Object.values(networkInterfaces()).some((addresses) => addresses?.some((each) => each.address === address));
}
