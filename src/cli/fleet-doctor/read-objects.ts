/** Reads the doctor's facts from Nodes, pods and events. Pure. */

import { siteLabel } from "#api/board-labels.ts";
import { placeReport } from "#api/board-place.ts";
import type { Event } from "#api/kinds/event.ts";
import type { Node } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import { defaultPorts } from "#api/services/kept-ports.ts";
import type { FleetBoard, PodProblem } from "#doctor/fleet/evidence.ts";

/** The prefix of the built-in taints, which only mirror a Node's condition or cordon. */
const ownTaints = "node.kubernetes.io/";

export function boardOfNode({ metadata, spec, status }: Node): FleetBoard {
  const conditionOf = (wanted: string) => status.conditions?.find(({ type }) => type === wanted);
  const reportOf = (type: string) => {
    const condition = conditionOf(type);
    return condition?.status === "True" ? oneLine(condition.message || condition.reason || type) : undefined;
  };
  const ready = conditionOf("Ready");
  const networkReport = reportOf("NetworkUnavailable");
  const degradedReport = reportOf("Degraded");
  const address = status.addresses?.find(({ type }) => type === "InternalIP")?.address;
  const marks = {
    cordoned: spec.unschedulable === true,
    tainted: spec.taints?.some(({ key }) => !key.startsWith(ownTaints)) === true,
    "network unavailable": networkReport !== undefined,
    degraded: degradedReport !== undefined,
  };
  const endpoint = metadata.annotations?.["bramble.io/wireguard-endpoint"] ?? "";
  return {
    name: metadata.name,
    state: ready?.status === "True" ? "ready" : ready?.status === "False" ? "not ready" : "offline",
    stateMessage: oneLine(ready?.message ?? ""),
    marks: Object.entries(marks).flatMap(([mark, isSet]) => (isSet ? [mark] : [])),
    ...(networkReport !== undefined && { networkReport }),
    ...(degradedReport !== undefined && { degradedReport }),
    ...(address !== undefined && /^[\d.]+$/.test(address) && { address }),
    wireguardPort: /:(\d+)$/.exec(endpoint)?.[1] ?? `${defaultPorts.wireguard}`,
    lanMark: [placeReport.read({ metadata }).value?.router, metadata.labels?.[siteLabel]].join(" "),
  };
}

export function architectureOf({ metadata, status }: Node): string {
  return status.nodeInfo?.architecture || (metadata.labels?.["kubernetes.io/arch"] ?? "");
}

/** Returns the pod's IP address, but only while its container is running. */
export function runningAddress(pod: Pod | undefined): string | undefined {
  return pod?.status.containerStatuses?.[0]?.state?.running === undefined ? undefined : pod.status.podIP;
}

/** The termination message of the pod's program. */
export function exitMessage(pod: Pod | undefined): string {
  return pod?.status.containerStatuses?.[0]?.state?.terminated?.message ?? "";
}

/** Explains why a test pod gave no result. `events` are those of its namespace, including those of its claim. */
export function diagnosePod(pod: Pod | undefined, events: readonly Event[]): PodProblem {
  if (pod === undefined) return { kind: "failed", message: "the pod was deleted before it gave a result" };
  const { terminated, waiting } = pod.status.containerStatuses?.[0]?.state ?? {};
  if (terminated?.reason === "StartError" && /perl/.test(terminated.message ?? ""))
    return { kind: "noProgram", message: oneLine(terminated.message ?? "") };
  if (isPodFinished(pod)) {
    const message = pod.status.message || terminated?.message || terminated?.reason || "";
    return { kind: "failed", message: oneLine(message) };
  }
  const warning = events
    .filter(({ type, involvedObject }) => type === "Warning" && involvedObject.name === pod.metadata.name)
    // Harmless: on a board without the memory cgroup, every pod with a limit gets this event and still runs.
    .filter(({ reason }) => reason !== "MemoryLimitNotEnforced")
    .toSorted((a, b) => (a.lastTimestamp ?? "").localeCompare(b.lastTimestamp ?? ""))
    .at(-1);
  const message = warning === undefined ? (waiting?.message ?? "") : `${warning.reason}: ${warning.message}`;
  return { kind: "late", message: oneLine(message) };
}

/** Collapses white space and control characters, so that text from a board cannot control the terminal. */
export function oneLine(text: string): string {
  return text.replace(/[\s\p{Cc}]+/gu, " ").trim();
}
