/** Decides where a Device is, and which pods should follow it to another board. Pure. */

import type { Node } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished, isTerminating } from "#api/kinds/pod-state.ts";
import { isConditionTrue, withCondition } from "#api/meta/condition.ts";
import { claimsOfPod } from "#api/pod-claims.ts";
import { healthOf } from "#api/rules/board-health.ts";
import { hasHostPortConflict } from "#api/rules/scheduling/host-port-conflict.ts";
import { matchesNodeSelectorAndAffinity } from "#api/rules/scheduling/node-affinity.ts";
import { otherAllocatable } from "#api/rules/scheduling/resource-demand.ts";
import { hasSpace } from "#api/rules/scheduling/shortages.ts";
import { toleratesTaints } from "#api/rules/scheduling/taints.ts";
import type { Device } from "../contract/device.ts";
import { unusableReason } from "../contract/device-access.ts";
import { describeDeviceMatch, missingReason, pluggedCondition } from "../contract/device-match.ts";
import { deviceResourceName } from "../contract/device-names.ts";
import { devicesOfPod } from "../contract/pod-devices.ts";

const isReady = (node: Node) => isConditionTrue(node.status.conditions, "Ready");
const offersDevice = (node: Node, { metadata }: Device) =>
  otherAllocatable(node, deviceResourceName(metadata.name)) > 0;
const sortedNodeNames = (nodes: readonly Node[]) => nodes.map(({ metadata }) => metadata.name).sort();

export function planDeviceStatus(device: Device, nodes: readonly Node[], now: string): Device["status"] {
  const boards = sortedNodeNames(nodes.filter((node) => isReady(node) && offersDevice(node, device)));
  const found =
    boards.length === 0
      ? { status: "False" as const, ...explainDeviceAbsence(device, nodes) }
      : {
          status: "True" as const,
          reason: "Found",
          message: `plugged into ${boards.length === 1 ? boards[0] : `${boards.length} boards`}`,
        };
  const conditions = withCondition(device.status.conditions, { type: pluggedCondition, ...found }, now);
  return { ...(boards.length > 0 && { nodes: boards }), conditions };
}

function explainDeviceAbsence(
  device: Device,
  nodes: readonly Node[],
): { readonly reason: string; readonly message: string } {
  const { metadata, spec } = device;
  for (const node of nodes) {
    const row = healthOf(node).find(
      ({ reason, subjects }) => reason === unusableReason && subjects?.includes(metadata.name),
    );
    if (row !== undefined) return { reason: unusableReason, message: `on ${node.metadata.name}, ${row.message}` };
  }
  const [offline] = sortedNodeNames(nodes.filter((node) => !isReady(node) && offersDevice(node, device)));
  if (offline !== undefined) return { reason: "BoardNotReady", message: `last seen on ${offline}, which is not ready` };
  const { nodeName } = spec;
  if (nodeName !== undefined && !sortedNodeNames(nodes).includes(nodeName))
    return { reason: missingReason, message: `the fleet has no board ${nodeName}` };
  return {
    reason: missingReason,
    message: `${nodeName === undefined ? "no board has" : `${nodeName} does not have`} ${describeDeviceMatch(spec)}`,
  };
}

export interface MoveView {
  readonly nodes: readonly Node[];
  /** Includes at least the pods that ask for the Device. */
  readonly pods: readonly Pod[];
  readonly podsOn: (node: string) => readonly Pod[];
  /** Whether a controller would replace the pod, and the scheduler could choose the new pod's board. */
  readonly isReplacedFreely: (pod: Pod) => boolean;
}

export interface Move {
  readonly pod: Pod;
  readonly to: string;
}

/** Finds pods whose board has lost the device, and whose replacement can run on a board that has it. */
export function planPodMoves(device: Device, { nodes, pods, podsOn, isReplacedFreely }: MoveView): readonly Move[] {
  const requestsDevice = ({ spec }: Pod) => devicesOfPod(spec).includes(device.metadata.name);
  const live = pods.filter((pod) => requestsDevice(pod) && !isTerminating(pod) && !isPodFinished(pod));
  // Moves nothing if a pending pod fits somewhere, because the scheduler is about to give it the device.
  if (!device.spec.shared && live.some((pod) => pod.spec.nodeName === undefined && fitsSomewhere(pod))) return [];
  function fitsSomewhere(pod: Pod): boolean {
    return nodes.some((node) => podFitsNode(pod, node, podsOn(node.metadata.name)));
  }
  const moves: Move[] = [];
  for (const pod of live) {
    const own = nodes.find(({ metadata }) => metadata.name === pod.spec.nodeName);
    // An offline board cannot report an unplugged device. If another board has its serial number, it has moved.
    const isLost =
      own !== undefined && (!offersDevice(own, device) || (!isReady(own) && device.spec.usb?.serial !== undefined));
    if (!isLost || claimsOfPod(pod).length > 0 || !isReplacedFreely(pod)) continue;
    const podsAfterMoves = (node: string) => [
      ...podsOn(node),
      ...moves.flatMap((move) => (move.to === node ? move.pod : [])),
    ];
    const target = nodes.find((node) => node !== own && podFitsNode(pod, node, podsAfterMoves(node.metadata.name)));
    if (target !== undefined) moves.push({ pod, to: target.metadata.name });
  }
  return moves;
}

function podFitsNode(pod: Pod, node: Node, pods: readonly Pod[]): boolean {
  const others = pods.filter((other) => !isPodFinished(other));
  return (
    isReady(node) &&
    node.spec.unschedulable !== true &&
    matchesNodeSelectorAndAffinity(pod.spec, node) &&
    toleratesTaints(pod.spec.tolerations, node.spec.taints, ["NoSchedule", "NoExecute"]) &&
    !hasHostPortConflict(pod, others) &&
    hasSpace(pod, node, others)
  );
}
