import { groupIntoSites } from "#api/board-sites.ts";
import type { Node } from "#api/kinds/node.ts";
import { linkWayReport } from "#api/link-way.ts";
import { findCondition } from "#api/meta/condition.ts";
import { quantityValue } from "#api/meta/quantity.ts";
import { healthOf } from "#api/rules/board-health.ts";
import { ownValue } from "#lib/own-value.ts";
import type { NodeStatus } from "#protocol/telemetry/node-telemetry.ts";
import type { FleetView } from "./fleet-view.ts";

/** On Nodes, by the board: its model. */
const modelLabel = "bramble.io/board-model";

export function nodeStatus(node: Node, view: Pick<FleetView, "leadership" | "voters" | "presence">): NodeStatus {
  const { metadata, spec, status } = node;
  const { name, labels = {} } = metadata;
  const ready = findCondition(status.conditions, "Ready");
  const { state, since: seenChange } = view.presence(name);
  // A voter that has started after a board left has not seen it go.
  const since =
    seenChange ?? (state === "offline" && ready?.status === "Unknown" ? ready.lastTransitionTime : undefined);
  const [site] = groupIntoSites([node]);
  const isReady = ready?.status === "True" && state === "online";
  const reason = isReady ? undefined : notReadyReason(state, ready?.status === "True" ? undefined : ready?.message);
  const address = status.addresses?.find(({ type }) => type === "InternalIP")?.address;
  const health = state === "online" ? healthOf(node) : [];
  const way = linkWayReport.read(node).value;
  const model = ownValue(labels, modelLabel);
  const { architecture, osImage, kernelVersion, containerRuntimeVersion, kubeletVersion } = status.nodeInfo;
  return {
    state,
    ...(since !== undefined && { since }),
    ready: isReady,
    ...(reason !== undefined && { reason }),
    ...(health.length > 0 && { health: [...health] }),
    ...(way !== undefined && { way }),
    cordoned: spec.unschedulable ?? false,
    voter: view.voters.some((voter) => voter.node === name && voter.role === "voter"),
    leader: view.leadership.node === name,
    ...(address !== undefined && { address }),
    ...((site?.isLabelled || address !== undefined) && { site: site?.name }),
    ...(model !== undefined && { model }),
    arch: architecture,
    os: osImage,
    kernel: kernelVersion,
    engine: containerRuntimeVersion,
    version: kubeletVersion,
    cpus: readQuantity(status.capacity, "cpu"),
    memoryBytes: readQuantity(status.capacity, "memory"),
    labels,
  };
}

function notReadyReason(state: "online" | "offline", message: string | undefined): string {
  if (message !== undefined && message !== "") return message;
  return state === "offline" ? "its connection to the fleet is lost" : "it has not reported yet";
}

function readQuantity(list: Readonly<Record<string, string>> | undefined, name: string): number {
  const text = list === undefined ? undefined : ownValue(list, name);
  return text === undefined ? 0 : quantityValue(text);
}
