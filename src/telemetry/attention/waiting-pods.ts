/** Pods that cannot be scheduled, one problem for each workload, and pods that take too long to start. Pure. */

import { quote } from "shlex";
import type { Pod } from "#api/kinds/pod.ts";
import { findCondition } from "#api/meta/condition.ts";
import { parseTime } from "#api/meta/time.ts";
import { nameApplication } from "#api/rules/applications/application-name.ts";
import { podOwner } from "#api/rules/pod-owner.ts";
import { isFromFuture } from "#lib/dates.ts";
import { findFailureReason } from "../topics/pod-trouble.ts";
import { type Application, formatApplication } from "../verdicts/application.ts";
import type { Trouble } from "./trouble.ts";

export interface WaitingPods {
  /** The problems, by the id of their topic. */
  readonly troubles: ReadonlyMap<string, Trouble>;
  /** The delay until the next waiting pod exceeds its time limit. */
  readonly recheckMs: number | undefined;
}

/** How long a pod may be unscheduled before it is a problem. Resources may be freed or a board may return. */
const unscheduledMs = 30_000;
/** How long a pod may take to start, allowing for a large image over a slow link. */
const startingMs = 10 * 60_000;

const kinds: Readonly<Record<string, string>> = {
  daemonsets: "DaemonSet",
  deployments: "Deployment",
  replicasets: "ReplicaSet",
  statefulsets: "StatefulSet",
  jobs: "Job",
};

/** Finds the pods that have waited too long. Skips pods on offline boards, which are reported separately. */
export function waitingPods(
  pods: Iterable<Pod>,
  isOffline: (node: string) => boolean,
  nowMs: number,
  applications: readonly Application[] = [],
): WaitingPods {
  const unscheduled = new Map<string, Unscheduled>();
  const troubles = new Map<string, Trouble>();
  const rechecks: number[] = [];
  for (const pod of pods) {
    const wait = pendingStateOf(pod, isOffline);
    if (wait === undefined) continue;
    const leftMs = wait.sinceMs + wait.timeoutMs - nowMs;
    if (leftMs > 0 && !isFromFuture(wait.sinceMs, nowMs)) {
      rechecks.push(leftMs);
      continue;
    }
    const { namespace = "", name } = pod.metadata;
    if (pod.spec.nodeName !== undefined) {
      troubles.set(`waiting.${namespace}.${name}`, slowStartTrouble(pod, wait.since));
      continue;
    }
    const { resource, name: owner } = podOwner(pod) ?? { resource: "pods", name };
    const id = `unscheduled.${namespace}.${resource}.${owner}`;
    const known = unscheduled.get(id);
    const first =
      known === undefined || wait.since < known.since ? { since: wait.since, message: wait.message } : known;
    unscheduled.set(id, { ...first, namespace, resource, name: owner, count: (known?.count ?? 0) + 1 });
  }
  for (const [id, each] of unscheduled) {
    const application = applications.find(
      ({ namespace, resource, name }) =>
        namespace === each.namespace && resource === each.resource && name === each.name,
    );
    troubles.set(id, unscheduledTrouble(each, application ? formatApplication(application) : nameApplication(each)));
  }
  return { troubles, recheckMs: rechecks.length === 0 ? undefined : Math.min(...rechecks) };
}

interface Unscheduled {
  readonly namespace: string;
  readonly resource: string;
  readonly name: string;
  readonly count: number;
  readonly since: string;
  /** The scheduler's message for the pod that has waited longest. */
  readonly message: string;
}

function pendingStateOf(pod: Pod, isOffline: (node: string) => boolean) {
  const { metadata, spec, status } = pod;
  if (status.phase !== "Pending" || metadata.deletionTimestamp !== undefined || findFailureReason(pod) !== undefined) {
    return undefined;
  }
  const scheduled = findCondition(status.conditions, "PodScheduled");
  const since = scheduled?.lastTransitionTime ?? metadata.creationTimestamp;
  const sinceMs = since === undefined ? undefined : parseTime(since);
  if (since === undefined || sinceMs === undefined) return undefined;
  const message = scheduled?.message ?? "";
  if (spec.nodeName === undefined) return { since, sinceMs, message, timeoutMs: unscheduledMs };
  return isOffline(spec.nodeName) ? undefined : { since, sinceMs, message, timeoutMs: startingMs };
}

function unscheduledTrouble({ namespace, resource, name, count, since, message }: Unscheduled, shown: string): Trouble {
  const command = `bramble describe -n ${namespace} ${quote(`${resource}/${name}`)}`;
  return {
    severity: "warning",
    title: `${count === 1 ? "A pod" : `${count} pods`} of ${shown} cannot be scheduled`,
    advice: message === "" ? `See why: ${command}` : message,
    ...(message === "" && { command }),
    namespace,
    kind: kinds[resource] ?? "Pod",
    name,
    workload: { resource, name },
    since,
  };
}

function slowStartTrouble(pod: Pod, since: string): Trouble {
  const { name, namespace = "" } = pod.metadata;
  const command = `bramble describe -n ${namespace} pod ${name}`;
  return {
    severity: "warning",
    title: `${namespace}/${name} has not started yet`,
    advice: `See what it waits for: ${command}`,
    command,
    ...(pod.spec.nodeName !== undefined && { node: pod.spec.nodeName }),
    namespace,
    kind: "Pod",
    name,
    workload: podOwner(pod),
    since,
  };
}
