/**
 * Keeps the pod of a renamed service off its data until the pod with the old name is gone. An apply creates before it
 * prunes, and may be interrupted or not prune at all. Two servers on the same files destroy a database.
 */
import { isNodeReady, nodeResource } from "#api/kinds/node.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodFinished, isTerminating } from "#api/kinds/pod-state.ts";
import type { Volume } from "#api/kinds/volume.ts";
import { boardOfPod } from "#api/rules/daemon-set/board-of-pod.ts";
import { podOwner } from "#api/rules/pod-owner.ts";
import { describeVolume } from "#capabilities/volumes/contract/written-data.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { watch } from "#client/define-controller.ts";
import { objectKey } from "#client/object-cache.ts";
import { toOneLine } from "#lib/one-line.ts";
import { isPending } from "#scheduler/scheduler.ts";
import type { SchedulerPlugin } from "#scheduler/scheduler-plugin.ts";
import { appNameLabel } from "../contract/annotations.ts";
import { lifecycleAnnotation } from "../contract/lifecycle.ts";
import { listCommonVolumes, listWrittenVolumes } from "../contract/written-data.ts";
import type { ComposeServices } from "./image-volumes/compose-services.ts";
import type { Workload } from "./image-volumes/plan.ts";

export function formerWritersPlugin({ informers }: ControllerContext, services: ComposeServices): SchedulerPlugin {
  const pods = informers.for(podResource);
  const nodes = informers.for(nodeResource);
  const writers = pods.cache.indexBy((pod) => (isWriter(pod) ? [pod.metadata.namespace ?? ""] : []));
  const waiting = pods.cache.indexBy((pod) => (isPending(pod) && mayWait(pod) ? [pod.metadata.namespace ?? ""] : []));
  const listWaitingKeys = (namespace = "") => waiting.get(namespace).map(objectKey);
  return {
    watches: [
      watch(pods, ({ type, object }) =>
        type === "deleted" || !isPending(object) ? listWaitingKeys(object.metadata.namespace) : [],
      ),
      ...Array.from(services.workloads.values(), (informer) =>
        watch(informer, ({ object }) => listWaitingKeys(object.metadata.namespace)),
      ),
    ],
    whyWaits(pod) {
      if (!mayWait(pod)) return undefined;
      for (const other of writers.get(pod.metadata.namespace ?? "")) {
        if (other.spec.nodeName === undefined) continue;
        const node = nodes.cache.get(other.spec.nodeName);
        const board = boardOfPod(pod) ?? pod.spec.nodeSelector?.["kubernetes.io/hostname"] ?? other.spec.nodeName;
        // A host path is other data on each board, and the filter keeps the pod off the board of `other`.
        const isElsewhere = board !== other.spec.nodeName || node === undefined || !isNodeReady(node);
        const volume = findContestedVolume(pod, other, services, isElsewhere);
        if (volume !== undefined) return describeWait(other, volume);
      }
      return undefined;
    },
    // The cache does not show the pods that the scheduler has just bound.
    filterFor(pod) {
      if (!mayWait(pod)) return undefined;
      const isRival = (other: Pod) =>
        other.metadata.namespace === pod.metadata.namespace &&
        isWriter(other) &&
        findContestedVolume(pod, other, services, false) !== undefined;
      return {
        name: "FormerWriter",
        check: (_, candidate) => !candidate.pods.some(isRival),
        explain: (_, { pods }) =>
          pods.some(isRival) ? ["node(s) had another service that writes to the same data"] : [],
      };
    },
  };
}

function isWriter(pod: Pod): boolean {
  return pod.metadata.labels?.[appNameLabel] !== undefined && !isPodFinished(pod) && listWrittenVolumes(pod).length > 0;
}

function mayWait(pod: Pod): boolean {
  return lifecycleAnnotation.read(pod).state !== "absent" && isWriter(pod);
}

/** Returns a volume that `pod` must not write while `other` exists. */
function findContestedVolume(
  pod: Pod,
  other: Pod,
  services: ComposeServices,
  isElsewhere: boolean,
): Volume | undefined {
  const volume = listCommonVolumes(pod, other).find(({ hostPath }) => hostPath === undefined || !isElsewhere);
  if (volume === undefined || nameWorkload(pod) === nameWorkload(other)) return undefined;
  const own = services.find(pod);
  const others = services.find(other);
  if (own === undefined) return services.hasLostWorkload(pod) ? volume : undefined;
  if (others?.service.project !== own.service.project) return undefined;
  const ownPartners = readPartners(own.workload);
  const otherPartners = readPartners(others.workload);
  // An apply of some services leaves the lists of the others outdated, so one list is enough.
  if (ownPartners?.includes(others.service.name) || otherPartners?.includes(own.service.name)) return undefined;
  if (ownPartners === undefined && otherPartners === undefined) return undefined;
  return isRollingAway(others.workload, pod) ? undefined : volume;
}

/** Undefined if the workload does not record with which services it shares data. */
function readPartners(workload: Workload): readonly string[] | undefined {
  return lifecycleAnnotation.read(workload).value?.writesWith;
}

/** Whether the workload gives up the pod's data in a rolling update. That may wait for the pod, so the pod must not wait. */
function isRollingAway(workload: Workload, pod: Pod): boolean {
  const endsPodsAtOnce = workload.kind === "Deployment" && workload.spec.strategy.type === "Recreate";
  return !endsPodsAtOnce && listCommonVolumes(pod, workload.spec.template).length === 0;
}

/** For example `deployment/db`. */
function nameWorkload(pod: Pod): string | undefined {
  const owner = podOwner(pod);
  return owner && `${owner.resource.replace(/s$/, "")}/${owner.name}`;
}

function describeWait(other: Pod, volume: Volume): string {
  const { name, namespace } = other.metadata;
  const wait = `waiting for the end of pod ${name}, which writes to ${toOneLine(describeVolume(volume), 200)}`;
  if (isTerminating(other))
    return `${wait}. If that lasts, its board ${other.spec.nodeName} is offline, or cannot stop it.`;
  const command = `bramble delete ${nameWorkload(other) ?? `pod/${name}`} -n ${namespace}`;
  return `${wait}, although the Compose file does not share that between the two. If its service has left the file, run \`${command}\`.`;
}
