import type { z } from "zod";
import { type Column, defineResource } from "../define-resource.ts";
import { hostnameWarnings } from "../effects/typing-warnings.ts";
import { isConditionTrue } from "../meta/condition.ts";
import { objectMetaSchema } from "../meta/object-meta.ts";
import { define, definitionPrefix } from "../meta/schema.ts";
import { typeMeta } from "../meta/type-meta.ts";
import { ageColumn, nameColumn, orNone } from "../printing.ts";
import type { Resource } from "../resource.ts";
import type { Cause } from "../validation/cause.ts";
import { validateEach } from "../validation/checks.ts";
import { validateIpAddress } from "../validation/network.ts";
import { validateUnchanged } from "../validation/object-meta.ts";
import { withObservedGeneration } from "./pod-conditions.ts";
import { withFilledDefaults, withPodDefaults } from "./pod-defaults.ts";
import { podSpecSchema } from "./pod-spec.ts";
import { isPodFinished, isPodReady, qosClassOf, sidecarsOf } from "./pod-state.ts";
import { type ContainerState, type ContainerStatus, podStatusSchema } from "./pod-status.ts";
import { gatedCondition, isGated } from "./scheduling-gates.ts";
import { validatePod, validatePodUpdate } from "./validate-pod.ts";

export const podSchema = define(
  `${definitionPrefix.core}.Pod`,
  "Containers that run together on one board, with one address and shared volumes.",
  {
    ...typeMeta("v1", "Pod"),
    metadata: objectMetaSchema,
    spec: podSpecSchema.overwrite(withPodDefaults).prefault({ containers: [] }),
    status: podStatusSchema.default({}),
  },
  { spec: "Desired state.", status: "Current state; written by the fleet." },
);
export type Pod = z.infer<typeof podSchema>;

const podColumns: readonly Column<Pod>[] = [
  nameColumn,
  {
    name: "Ready",
    description: "Ready containers of all.",
    cell: (pod) => `${readyCount(pod)}/${containerCount(pod)}`,
    values: { Ready: readyCount, Containers: containerCount },
  },
  { name: "Status", description: "What the pod does, or what keeps it from running.", cell: podStatusText },
  {
    name: "Restarts",
    description: "How often containers were restarted.",
    cell: (pod) => `${restartCount(pod)}`,
    values: { Restarts: restartCount },
  },
  ageColumn,
  { name: "IP", description: "The pod's address.", wide: true, cell: ({ status }) => orNone(status.podIP) },
  { name: "Node", description: "The pod's board.", wide: true, cell: ({ spec }) => orNone(spec.nodeName) },
  {
    name: "Nominated Node",
    description: "The board on which less important pods are being ended for this one.",
    wide: true,
    cell: ({ status }) => orNone(status.nominatedNodeName),
  },
  { name: "Readiness Gates", description: "Conditions that readiness waits for.", wide: true, cell: formatGates },
];

function sidecarNames(pod: Pod): ReadonlySet<string> {
  return new Set(sidecarsOf(pod).map(({ name }) => name));
}

function containerCount(pod: Pod): number {
  return pod.spec.containers.length + sidecarNames(pod).size;
}

/** Counts the ready containers, including sidecars. */
export function readyCount(pod: Pod): number {
  const sidecars = sidecarNames(pod);
  const readySidecars = (pod.status.initContainerStatuses ?? []).filter(
    ({ name, ready }) => ready && sidecars.has(name),
  );
  const ready = (pod.status.containerStatuses ?? []).filter(({ ready, state }) => ready && state.running !== undefined);
  return ready.length + readySidecars.length;
}

/** Counts the restarts of init containers while the pod initializes, and afterwards of main containers and sidecars. */
export function restartCount(pod: Pod): number {
  const init = pod.status.initContainerStatuses ?? [];
  const sum = (statuses: readonly ContainerStatus[]) =>
    statuses.reduce((total, { restartCount }) => total + restartCount, 0);
  if (initStatusText(pod) !== undefined) return sum(init);
  const sidecars = sidecarNames(pod);
  return sum(init.filter(({ name }) => sidecars.has(name))) + sum(pod.status.containerStatuses ?? []);
}

/** Returns the STATUS that kubectl shows for a pod, such as `Running`, `CrashLoopBackOff` or `Init:0/2`. */
export function podStatusText(pod: Pod): string {
  const { status, metadata } = pod;
  if (metadata.deletionTimestamp !== undefined && !isPodFinished(pod))
    return status.reason === "NodeLost" ? "Unknown" : "Terminating";
  const gated = status.conditions?.some((c) => c.type === "PodScheduled" && c.reason === "SchedulingGated") === true;
  const overall = status.reason ?? (gated ? "SchedulingGated" : (status.phase ?? "Unknown"));
  return initStatusText(pod) ?? containerStatusText(pod, overall);
}

/** The state of the first unfinished init container; undefined once all have finished. */
function initStatusText(pod: Pod): string | undefined {
  if (isConditionTrue(pod.status.conditions, "Initialized")) return undefined;
  const sidecars = sidecarNames(pod);
  for (const [index, { name, state, started }] of (pod.status.initContainerStatuses ?? []).entries()) {
    if (state.terminated?.exitCode === 0) continue;
    if (sidecars.has(name) && started === true) continue;
    if (state.terminated !== undefined) return `Init:${terminatedText(state.terminated)}`;
    const waiting = state.waiting?.reason;
    if (waiting !== undefined && waiting !== "PodInitializing") return `Init:${waiting}`;
    return `Init:${index}/${pod.spec.initContainers?.length ?? 0}`;
  }
  return undefined;
}

function containerStatusText(pod: Pod, overall: string): string {
  const statuses = pod.status.containerStatuses ?? [];
  // Show the reason of the first container that is waiting or terminated.
  const found = statuses.map(({ state }) => stoppedText(state)).find((text) => text !== undefined);
  if (found === undefined) return overall;
  const isSomeRunning = statuses.some(({ state, ready }) => ready && state.running !== undefined);
  if (found !== "Completed" || !isSomeRunning) return found;
  return isPodReady(pod) ? "Running" : "NotReady";
}

function stoppedText({ waiting, terminated }: ContainerState): string | undefined {
  if (waiting?.reason !== undefined) return waiting.reason;
  return terminated === undefined ? undefined : terminatedText(terminated);
}

function terminatedText({ reason, signal = 0, exitCode }: NonNullable<ContainerState["terminated"]>): string {
  return reason ?? (signal === 0 ? `ExitCode:${exitCode}` : `Signal:${signal}`);
}

function formatGates({ spec, status }: Pod): string {
  const gates = spec.readinessGates ?? [];
  const open = gates.filter(({ conditionType }) => isConditionTrue(status.conditions, conditionType));
  return gates.length === 0 ? "<none>" : `${open.length}/${gates.length}`;
}

export const podResource: Resource<Pod> = defineResource<Pod>({
  group: "",
  version: "v1",
  kind: "Pod",
  plural: "pods",
  shortNames: ["po"],
  categories: ["all"],
  namespaced: true,
  schema: podSchema,
  subresources: [
    "attach",
    "binding",
    "ephemeralcontainers",
    "eviction",
    "exec",
    "log",
    "portforward",
    "proxy",
    "resize",
  ],
  columns: podColumns,
  fields: {
    "spec.nodeName": ({ spec }) => spec.nodeName,
    "spec.host": ({ spec }) => spec.nodeName,
    "spec.restartPolicy": ({ spec }) => spec.restartPolicy,
    "spec.schedulerName": ({ spec }) => spec.schedulerName,
    "spec.serviceAccountName": ({ spec }) => spec.serviceAccountName,
    "spec.hostNetwork": ({ spec }) => String(spec.hostNetwork ?? false),
    "status.phase": ({ status }) => status.phase,
    "status.podIP": ({ status }) => status.podIP,
    "status.podIPs": ({ status }) => status.podIP,
    "status.nominatedNodeName": ({ status }) => status.nominatedNodeName,
  },
  desired: ({ spec }) => spec,
  complete: (pod) => ({ ...pod, spec: withFilledDefaults(pod.spec) }),
  initialStatus: (pod) => ({
    phase: "Pending",
    qosClass: qosClassOf(pod),
    ...(isGated(pod) && { conditions: [withObservedGeneration(pod.metadata.generation, gatedCondition)] }),
  }),
  answersWithDeleted: true,
  validate: validatePod,
  validateSubmitted: ({ status }) =>
    validateEach(status.podIPs, "status.podIPs", ({ ip }, path) => validateIpAddress(ip, path)),
  warnings: hostnameWarnings,
  validateUpdate: (next, current) => [...validatePodUpdate(next, current), ...validateQosClass(next, current)],
});

/** Refuses a change of `status.qosClass`, which is derived from the spec. Older clients may omit the field. */
function validateQosClass({ status: { qosClass } }: Pod, { status: { qosClass: before } }: Pod): Cause[] {
  return qosClass === undefined || before === undefined ? [] : validateUnchanged("status.qosClass", qosClass, before);
}
