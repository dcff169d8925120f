/**
 * A gate decides when each pod of a workload changes to the current template. Without a gate, only the workload's own
 * strategy decides, as in Kubernetes. A version is the hash of a template.
 */

import type { DaemonSet } from "#api/kinds/apps/daemon-set.ts";
import type { DaemonSetStatus } from "#api/kinds/apps/daemon-set-spec.ts";
import type { Deployment } from "#api/kinds/apps/deployment.ts";
import type { ReplicaSet } from "#api/kinds/apps/replica-set.ts";
import type { StatefulSet } from "#api/kinds/apps/stateful-set.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { PodTemplateSpec } from "#api/kinds/pod-template.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { Watch } from "#client/define-controller.ts";
import type { Informer } from "#client/informer.ts";
import type { DaemonSetRules } from "./daemon-set/board-view.ts";
import type { DaemonSetPlan } from "./daemon-set/plan.ts";
import type { DeploymentGate } from "./deployment/deployment-gate.ts";
import type { LastingEvents } from "./lasting-events.ts";
import type { PodWriter } from "./pod-writer.ts";
import type { Replicated } from "./replica-set/replicated.ts";
import type { StopChecks } from "./stop-checks.ts";
import type { SuccessorChecks } from "./successors.ts";
import type { WorkloadGate } from "./workload-gate.ts";

/**
 * Provides each workload's gate for one reconcile, or undefined if it has none. While the result is
 * `pending`, the controller changes nothing, and waits for one of `watches`. So it is for a DaemonSet of a group.
 */
export interface UpdateGates {
  /** Returns the gate of a DaemonSet. `pods` are all pods that it controls. */
  daemonSet(set: DaemonSet, pods: readonly Pod[]): DaemonSetGate | "pending";
  deployment(deployment: Deployment, sets: readonly ReplicaSet[]): DeploymentGate | "pending" | undefined;
  statefulSet(set: StatefulSet): StatefulSetGate | "pending" | undefined;
  replicaSet(set: Replicated): ReplicaSetGate | undefined;
  readonly successors: SuccessorChecks;
  readonly stops: StopChecks;
  /** The Deployment annotations that control a staged rollout. ReplicaSets do not inherit them. */
  readonly annotations: readonly string[];
  /** Returns watches that wake the workloads' controller when a gate may have changed. */
  watches<T extends ApiObject>(kind: string, workloads: Informer<T>): readonly Watch[];
}

export interface DaemonSetGate extends WorkloadGate, DaemonSetRules {
  /** The DaemonSet's pods, without the placeholder pods that only show an image pull error. */
  readonly pods: readonly Pod[];
  /** Changes each pod before it is created. */
  completePod(pod: Pod): Pod;
  /** Returns the pods that the plan removes, but that must stay until their containers have agreed. */
  findBusyPods(plan: DaemonSetPlan, signal: AbortSignal): Promise<ReadonlySet<Pod>>;
  /** Adds the boards that were left behind to the status, and records an event for them. */
  completeStatus(status: DaemonSetStatus, events: LastingEvents): DaemonSetStatus;
  /** Runs before the controller deletes and creates pods. */
  before(plan: DaemonSetPlan, writer: PodWriter, signal: AbortSignal): Promise<void>;
  /** Runs when the plan has been carried out. */
  after(plan: DaemonSetPlan, writer: PodWriter, events: LastingEvents, signal: AbortSignal): Promise<void>;
}

export interface StatefulSetGate extends WorkloadGate {
  /** The version that the named pod should have. `hasCurrent`: whether the pod already has the current version. */
  versionFor(podName: string, hasCurrent: boolean): string;
  mayReplace(pod: Pod, version: string): boolean;
  /** Whether the pod's version was abandoned, so that the rollout does not wait for the pod to work. */
  isGivenUp(pod: Pod, version: string): boolean;
}

export interface ReplicaSetGate {
  /** Returns the template for new pods. */
  place(template: PodTemplateSpec): PodTemplateSpec;
  /** Whether surplus pods on this board are deleted before those on others. */
  emptiesFirst(board: string): boolean;
}
