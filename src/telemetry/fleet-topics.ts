/** The current payload of each topic of the fleet, from informers and from boards' measurements. */

import { daemonSetResource } from "../api/kinds/apps/daemon-set.ts";
import { deploymentResource } from "../api/kinds/apps/deployment.ts";
import { statefulSetResource } from "../api/kinds/apps/stateful-set.ts";
import {
  autoscalerResource,
  type HorizontalPodAutoscaler,
} from "../api/kinds/autoscaling/horizontal-pod-autoscaler.ts";
import { cronJobResource } from "../api/kinds/batch/cron-job.ts";
import { jobResource } from "../api/kinds/batch/job.ts";
import { type Node, nodeResource } from "../api/kinds/node.ts";
import { persistentVolumeResource } from "../api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "../api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "../api/kinds/pod.ts";
import { storageClassResource } from "../api/kinds/storage/storage-class.ts";
import { controllerOf } from "../api/meta/owner.ts";
import type { TimeZones } from "../api/rules/cron-job/time-zone.ts";
import { hasEarlierRevision, type RevisedMetadata } from "../api/rules/workload-revisions.ts";
import type { Informer } from "../client/informer.ts";
import { objectKey } from "../client/object-cache.ts";
import type { SharedInformers } from "../client/shared-informers.ts";
import type { Clock } from "../lib/clock.ts";
import {
  type NodeTopicName,
  nodeTopicNames,
  type TelemetryTopic,
  telemetryTopic,
} from "../protocol/telemetry/topics.ts";
import type { WorkloadTelemetry } from "../protocol/telemetry/workload-telemetry.ts";
import type { WorkloadState } from "./attention/workload-troubles.ts";
import type { BoardStates } from "./availability/board-states.ts";
import { autoscalerTelemetry } from "./topics/autoscaler.ts";
import { claimTelemetry } from "./topics/claim.ts";
import { daemonSetTelemetry } from "./topics/daemon-set.ts";
import { fleetSummary } from "./topics/fleet-summary.ts";
import type { FleetView } from "./topics/fleet-view.ts";
import { nodeStatus } from "./topics/node-status.ts";
import { podTelemetry } from "./topics/pod.ts";
import { cronJobTelemetry, deploymentTelemetry, jobTelemetry, statefulSetTelemetry } from "./topics/workload.ts";

const byController = (pod: Pod): readonly string[] => {
  const uid = controllerOf(pod)?.uid;
  return uid === undefined ? [] : [uid];
};

const byTarget = ({ metadata, spec: { scaleTargetRef: target } }: HorizontalPodAutoscaler): readonly string[] => {
  const resource = scaledResource(target.kind);
  return resource === undefined ? [] : [`${resource} ${metadata.namespace ?? ""}/${target.name}`];
};

export type FleetFacts = Pick<FleetView, "leadership" | "voters">;

export interface FleetTopicsOptions {
  readonly fleet: string;
  readonly version: string;
  readonly clock: Clock;
  readonly timeZones: TimeZones;
  readonly informers: SharedInformers;
  readonly facts: () => FleetFacts;
}

export class FleetTopics {
  readonly informers;
  readonly #options: FleetTopicsOptions;
  readonly #podsOf;
  readonly #autoscalersOf;
  readonly #boards: () => BoardStates;

  /** `boards` is called when a payload is made, not before. */
  constructor(options: FleetTopicsOptions, boards: () => BoardStates) {
    const { informers } = options;
    this.#options = options;
    this.#boards = boards;
    this.informers = {
      nodes: informers.for(nodeResource),
      pods: informers.for(podResource),
      claims: informers.for(persistentVolumeClaimResource),
      volumes: informers.for(persistentVolumeResource),
      storageClasses: informers.for(storageClassResource),
      daemonsets: informers.for(daemonSetResource),
      deployments: informers.for(deploymentResource),
      statefulsets: informers.for(statefulSetResource),
      jobs: informers.for(jobResource),
      cronjobs: informers.for(cronJobResource),
      autoscalers: informers.for(autoscalerResource),
    };
    this.#podsOf = this.informers.pods.cache.indexBy(byController);
    this.#autoscalersOf = this.informers.autoscalers.cache.indexBy(byTarget);
  }

  view(): FleetView {
    const boards = this.#boards();
    return {
      name: this.#options.fleet,
      version: this.#options.version,
      ...this.#options.facts(),
      nodes: Array.from(this.informers.nodes.cache.values()),
      presence: (node) => boards.presence(node),
    };
  }

  /** Every topic that has a payload. */
  *all(): Iterable<TelemetryTopic> {
    yield { about: "fleet" };
    for (const { metadata } of this.informers.nodes.cache.values()) yield* nodeTopics(metadata.name);
    for (const { metadata } of this.informers.pods.cache.values()) yield { about: "pod", ...place(metadata) };
    for (const { metadata } of this.informers.claims.cache.values()) yield { about: "claim", ...place(metadata) };
    for (const resource of workloads) {
      const { cache }: Informer<{ metadata: { name: string; namespace?: string | undefined } }> =
        this.informers[resource];
      for (const { metadata } of cache.values()) yield { about: "workload", resource, ...place(metadata) };
    }
  }

  name(topic: TelemetryTopic): string {
    return telemetryTopic(this.#options.fleet, topic);
  }

  /** The topic's current payload; undefined if it has none. */
  payload(topic: TelemetryTopic, view: FleetView): string | undefined {
    const { informers } = this;
    switch (topic.about) {
      case "fleet":
        return JSON.stringify(fleetSummary(view, informers.pods.cache.values()));
      case "node":
        return this.#nodePayload(topic.node, topic.what, view);
      case "pod": {
        const pod = informers.pods.cache.get(objectKey({ metadata: topic }));
        return pod && JSON.stringify(podTelemetry(pod));
      }
      case "claim": {
        const claim = informers.claims.cache.get(objectKey({ metadata: topic }));
        if (claim === undefined) return undefined;
        const { volumeName = "", storageClassName = "" } = claim.spec;
        const { volumes, storageClasses } = informers;
        return JSON.stringify(
          claimTelemetry(claim, volumes.cache.get(volumeName), storageClasses.cache.get(storageClassName)),
        );
      }
      case "workload": {
        const telemetry = this.#workload(topic.resource, objectKey({ metadata: topic }), view);
        return telemetry && JSON.stringify(telemetry);
      }
      case "event":
      case "attention":
        return undefined;
    }
  }

  /** Every workload that has pods, with its telemetry. */
  *workloads(view: FleetView): Iterable<WorkloadState & { readonly telemetry: WorkloadTelemetry }> {
    for (const resource of withPods) {
      const { cache }: Informer<ConditionedWorkload> = this.informers[resource];
      for (const { kind, metadata, status } of cache.values()) {
        const telemetry = this.#workload(resource, objectKey({ metadata }), view);
        const state = {
          resource,
          kind,
          ...place(metadata),
          conditions: status.conditions ?? [],
          canUndo: hasEarlierRevision(resource, metadata),
        };
        if (telemetry !== undefined) yield { ...state, telemetry };
      }
    }
  }

  #nodePayload(name: string, what: NodeTopicName, view: FleetView) {
    const node = this.informers.nodes.cache.get(name);
    if (node === undefined) return undefined;
    if (what === "availability") return view.presence(name).state;
    if (what === "status") return JSON.stringify(nodeStatus(node, view));
    const measured = this.#boards().telemetry(name)?.[what];
    return measured && JSON.stringify(measured);
  }

  #workload(resource: string, key: string, view: FleetView): WorkloadTelemetry | undefined {
    const telemetry = this.#unscaled(resource, key, view);
    const [autoscaler] = this.#autoscalersOf.get(`${resource} ${key}`);
    return telemetry && autoscaler ? { ...telemetry, autoscaler: autoscalerTelemetry(autoscaler) } : telemetry;
  }

  #unscaled(resource: string, key: string, view: FleetView): WorkloadTelemetry | undefined {
    const { daemonsets, deployments, statefulsets, jobs, cronjobs } = this.informers;
    switch (resource) {
      case "daemonsets": {
        const set = daemonsets.cache.get(key);
        const isAway = ({ metadata }: Node) => view.presence(metadata.name).state === "offline";
        return set && daemonSetTelemetry(set, view.nodes, this.#podsOf.get(set.metadata.uid ?? ""), isAway);
      }
      case "deployments": {
        const deployment = deployments.cache.get(key);
        return deployment && deploymentTelemetry(deployment);
      }
      case "statefulsets": {
        const set = statefulsets.cache.get(key);
        return set && statefulSetTelemetry(set);
      }
      case "jobs": {
        const job = jobs.cache.get(key);
        return job && jobTelemetry(job);
      }
      case "cronjobs": {
        const cronJob = cronjobs.cache.get(key);
        return cronJob && cronJobTelemetry(cronJob, this.#options.clock.nowMs(), this.#options.timeZones);
      }
      default:
        return undefined;
    }
  }
}

interface ConditionedWorkload {
  readonly kind: string;
  readonly metadata: RevisedMetadata & { readonly name: string; readonly namespace?: string | undefined };
  readonly status: { readonly conditions?: WorkloadState["conditions"] | undefined };
}

const withPods = ["daemonsets", "deployments", "statefulsets", "jobs"] as const;
export const workloads = [...withPods, "cronjobs"] as const;

/** The published workloads that an autoscaler may have as its target. */
export function scaledResource(kind: string): "deployments" | "statefulsets" | undefined {
  if (kind === "Deployment") return "deployments";
  return kind === "StatefulSet" ? "statefulsets" : undefined;
}

export function nodeTopics(node: string): TelemetryTopic[] {
  return nodeTopicNames.map((what) => ({ about: "node", node, what }));
}

export function place({ name, namespace = "" }: { readonly name: string; readonly namespace?: string | undefined }) {
  return { namespace, name };
}
