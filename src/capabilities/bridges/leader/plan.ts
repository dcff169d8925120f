/** Plans the Service and the status of a bridge. Pure. */

import type { Node } from "#api/kinds/node.ts";
import type { Service } from "#api/kinds/service.ts";
import { withCondition } from "#api/meta/condition.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { controllerReference } from "#controllers/pod-from-template.ts";
import { sameJson } from "#lib/same-json.ts";
import { bridgePort } from "../contract/bridge-order.ts";
import { type CheckedDestination, type MqttBridge, readyCondition } from "../contract/mqtt-bridge.ts";
import { listBoardStatuses } from "./board-statuses.ts";
import { namespaceBridgesMax } from "./namespace-limit.ts";

export function isServiceOfBridge(service: Service | undefined, { metadata }: MqttBridge): boolean {
  return service !== undefined && controllerOf(service)?.uid === metadata.uid;
}

/**
 * Returns the Service to create or to repair, if any. It has no selector: each board leads its address to its own broker.
 * A Service that does not belong to the bridge is left alone.
 */
export function planBridgeService(bridge: MqttBridge, existing: Service | undefined): Service | undefined {
  const { name, namespace } = bridge.metadata;
  const ports = [{ name: "mqtt", port: bridgePort, protocol: "TCP" as const, targetPort: bridgePort }];
  const spec = { type: "ClusterIP", sessionAffinity: "None", ports } as const;
  if (existing === undefined) {
    const metadata = { name, namespace, ownerReferences: [controllerReference(bridge)] };
    return { apiVersion: "v1", kind: "Service", metadata, spec, status: { loadBalancer: {} } };
  }
  const { type, selector = {}, externalIPs = [], clusterIP, clusterIPs } = existing.spec;
  const isIntact =
    type === spec.type &&
    sameJson(existing.spec.ports, ports) &&
    Object.keys(selector).length + externalIPs.length === 0;
  if (isIntact || !isServiceOfBridge(existing, bridge)) return undefined;
  return { ...existing, spec: { ...spec, clusterIP, clusterIPs } };
}

export interface BridgeFacts {
  /** The id of the bridge's data on the boards. */
  readonly id: string;
  /** The Service with the bridge's name. */
  readonly service: Service | undefined;
  /** The reason why the API has refused to create or repair the Service. */
  readonly serviceRefusal: string | undefined;
  readonly destination: CheckedDestination;
  readonly isSecretMissing: boolean;
  /** Whether the namespace has too many older bridges. */
  readonly isSurplus: boolean;
  /** The boards that have pods of the namespace, or stand by for one. */
  readonly boards: readonly string[];
  findNode(name: string): Node | undefined;
  readonly now: string;
}

export function planBridgeStatus(bridge: MqttBridge, facts: BridgeFacts): MqttBridge["status"] {
  const { metadata, status } = bridge;
  const served = Array.from(new Set([...(status.servedBoards ?? []), ...facts.boards]))
    .sort()
    .flatMap((board) => facts.findNode(board) ?? []);
  const problem = findBridgeProblem(bridge, facts);
  const condition = {
    type: readyCondition,
    status: problem === undefined ? ("True" as const) : ("False" as const),
    observedGeneration: metadata.generation,
    ...(problem ?? {
      reason: "Ready",
      message: `pods reach the broker of their board at ${metadata.name}:${bridgePort}`,
    }),
  };
  return {
    ...status,
    destination: facts.destination,
    servedBoards: served.map((node) => node.metadata.name),
    boards: listBoardStatuses(facts.id, served),
    conditions: withCondition(status.conditions, condition, facts.now),
  };
}

function findBridgeProblem(bridge: MqttBridge, facts: BridgeFacts): { reason: string; message: string } | undefined {
  const { metadata, spec } = bridge;
  const { service, serviceRefusal, destination } = facts;
  if (facts.isSurplus)
    return {
      reason: "TooManyBridges",
      message: `the bridge does not run, because a namespace may have at most ${namespaceBridgesMax}: delete another one`,
    };
  if (serviceRefusal !== undefined)
    return {
      reason: "ServiceRefused",
      message: `pods cannot reach the bridge, because its Service is refused: ${serviceRefusal}`,
    };
  if (!isServiceOfBridge(service, bridge)) {
    const message = `pods cannot reach the bridge, because the Service ${metadata.name} exists already: delete that Service, or give the bridge another name`;
    return { reason: "NameTaken", message };
  }
  if (destination.refusal !== undefined) return { reason: "DestinationForbidden", message: destination.refusal };
  if (!facts.isSecretMissing) return undefined;
  return {
    reason: "SecretMissing",
    message: `messages wait, because the Secret ${spec.secretName} is missing: create it`,
  };
}
