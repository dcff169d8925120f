/**
 * Gives a board the bridges of its pods' namespaces, with their Secrets. A board keeps a bridge after its last pod until
 * it reports that the backlog has left, and learns from its slice that a bridge whose data it has was deleted.
 */

import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import { hasSelector } from "#api/services/service-endpoint.ts";
import { buildReducedObject } from "#boards/fleet-part/reductions.ts";
import { fullObjectForBoard } from "#boards/slice/reductions.ts";
import type { SliceContext } from "#boards/slice-extension.ts";
import type { SliceHooks } from "#boards/slice-hooks.ts";
import { oldAndNewObjects } from "#client/define-controller.ts";
import { objectKey } from "#client/object-cache.ts";
import { addressAt, parsePrefix } from "#lib/ipv4.ts";
import { sameJson } from "#lib/same-json.ts";
import type { SliceObject } from "#protocol/board-link.ts";
import {
  type BridgeReach,
  bridgeOrderKind,
  bridgesReport,
  deletedBridgeKind,
  formatBridgeId,
  parseBridgeId,
} from "../contract/bridge-order.ts";
import { bridgeSummariesReport } from "../contract/bridge-summary.ts";
import { parseDestinationAddress } from "../contract/destination-address.ts";
import type { MqttBridge } from "../contract/mqtt-bridge.ts";
import { type BridgeSources, openBridgeSources } from "./bridge-sources.ts";
import { selectRunnableBridges } from "./namespace-limit.ts";
import { isServiceOfBridge } from "./plan.ts";
import { buildAdmittingPolicy } from "./reach/admit-bridge.ts";
import { listAllowedBlocks } from "./reach/plan.ts";

export function bridgeSlices(context: Pick<SliceContext, "informers" | "touch" | "touchAll">): SliceHooks {
  const sources = openBridgeSources(context.informers);
  const standbysOn = sources.standbys.cache.indexBy(({ spec }) => (spec.standby === undefined ? [] : [spec.standby]));
  touchOnChanges(sources, context);
  return {
    reportedAnnotations: [bridgesReport.key, bridgeSummariesReport.key],
    eventKinds: [bridgeOrderKind],
    objectsFor(board, pods) {
      const { kept, deleted } = readReport(board, sources);
      if (sources.bridges.cache.size === 0) return deleted;
      const users = [...pods.filter((pod) => !isPodFinished(pod)), ...standbysOn.get(board)];
      const namespaces = new Set(users.map(({ metadata }) => metadata.namespace ?? ""));
      const used = Array.from(namespaces).flatMap((name) => selectRunnableBridges(sources.bridgesIn.get(name)));
      const bridges = new Set([...used, ...kept]);
      const orders = Array.from(bridges).flatMap((bridge) => buildOrderAndSecret(bridge, sources));
      return [...orders, ...deleted, ...listAdmittingPolicies(pods, sources)];
    },
  };
}

function touchOnChanges(sources: BridgeSources, { touch, touchAll }: Pick<SliceContext, "touch" | "touchAll">): void {
  const { bridges, bridgesIn } = sources;
  const selectForBoards = ({ metadata, spec, status }: MqttBridge) => [
    metadata.uid,
    spec,
    status.destination,
    status.servedBoards,
  ];
  const touchIfAny = (isConcerned: (bridge: MqttBridge) => boolean) => {
    if (Array.from(bridges.cache.values()).some(isConcerned)) touchAll();
  };
  bridges.onChange((change) => {
    if (change.type !== "updated" || !sameJson(selectForBoards(change.old), selectForBoards(change.object))) touchAll();
  });
  sources.services.onChange(({ key }) =>
    touchIfAny((bridge) => objectKey(bridge) === key || bridge.status.destination?.service === key),
  );
  sources.secrets.onChange(({ key }) =>
    touchIfAny(({ metadata, spec }) => key === `${metadata.namespace}/${spec.secretName}`),
  );
  sources.policies.onChange(({ object }) =>
    touchIfAny(({ metadata }) => metadata.namespace === object.metadata.namespace),
  );
  sources.namespaces.onChange(({ key }) => touchIfAny(({ metadata }) => metadata.namespace === key));
  sources.standbys.onChange((change) => {
    if (bridgesIn.get(change.object.metadata.namespace ?? "").length > 0)
      touch(oldAndNewObjects(change).flatMap(({ spec }) => spec.standby ?? []));
  });
}

/** Returns a bridge's id; undefined while its namespace is not in the cache. */
function findBridgeId({ metadata: { namespace = "", name } }: MqttBridge, sources: BridgeSources): string | undefined {
  const uid = sources.namespaces.cache.get(namespace)?.metadata.uid;
  return uid === undefined ? undefined : formatBridgeId(namespace, name, uid);
}

/** Sorts the bridges that a board reports into those that it still needs, and those that were deleted. */
function readReport(board: string, sources: BridgeSources) {
  const node = sources.nodes.cache.get(board);
  const kept: MqttBridge[] = [];
  const deleted: SliceObject[] = [];
  for (const { id, isIdle } of (node && bridgesReport.read(node).value) ?? []) {
    const bridge = sources.bridges.cache.get(objectKey({ metadata: parseBridgeId(id) }));
    if (bridge === undefined || (findBridgeId(bridge, sources) ?? id) !== id)
      deleted.push(buildReducedObject("bramble.io/v1", deletedBridgeKind, { name: id }, {}, {}));
    // The report alone gives no right to the bridge's Secret: the board must have had a pod of the namespace.
    else if (!isIdle && bridge.status.servedBoards?.includes(board)) kept.push(bridge);
  }
  return { kept, deleted };
}

function buildOrderAndSecret(bridge: MqttBridge, sources: BridgeSources): readonly SliceObject[] {
  const { apiVersion, metadata, spec } = bridge;
  const id = findBridgeId(bridge, sources);
  if (id === undefined) return [];
  const service = sources.services.cache.get(objectKey(bridge));
  const clusterIP = isServiceOfBridge(service, bridge) ? service?.spec.clusterIP : undefined;
  const content = { id, spec, clusterIP, reach: describeReach(bridge, sources) };
  const order = buildReducedObject(apiVersion, bridgeOrderKind, metadata, { uid: metadata.uid }, content);
  const secret = spec.secretName && sources.secrets.cache.get(`${metadata.namespace}/${spec.secretName}`);
  return secret ? [order, fullObjectForBoard(secret)] : [order];
}

function describeReach({ metadata, spec, status: { destination } }: MqttBridge, sources: BridgeSources): BridgeReach {
  if (destination?.url !== spec.url) return { refusal: "the fleet's leader has not checked the destination yet" };
  const { service, refusal } = destination;
  const target = sources.services.cache.get(service ?? "");
  // The leader has checked the pods of a Service with a selector. The board checks all other addresses.
  if (target !== undefined && hasSelector(target.spec)) return { service, refusal };
  const policies = sources.policiesIn.get(metadata.namespace ?? "");
  return { service, refusal, blocks: listAllowedBlocks(policies, parseDestinationAddress(spec.url).port) };
}

/** Lists the policies for the destinations among these pods. */
function listAdmittingPolicies(pods: readonly Pod[], sources: BridgeSources): readonly SliceObject[] {
  return Array.from(sources.bridges.cache.values()).flatMap((bridge) => {
    const { destination, servedBoards = [] } = bridge.status;
    const service = sources.services.cache.get(destination?.service ?? "");
    const policies = sources.policiesIn.get(service?.metadata.namespace ?? "");
    if (service === undefined || policies.length === 0) return [];
    if (destination?.url !== bridge.spec.url || destination.refusal !== undefined) return [];
    // Other boards see a board's own connections come from the first address of its range.
    const ranges = servedBoards.flatMap(
      (board) => parsePrefix(sources.nodes.cache.get(board)?.spec.podCIDR ?? "") ?? [],
    );
    const addresses = ranges.map((range) => addressAt(range, 1));
    return buildAdmittingPolicy(bridge, { service, pods, policies }, addresses) ?? [];
  });
}
