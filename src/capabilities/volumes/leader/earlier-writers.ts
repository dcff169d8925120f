/**
 * Keeps a pod from the data of a writer that it may replace, while the board cannot tell yet. The pods of a deleted
 * workload are marked for deletion only later, and a renamed workload is created before the old one is deleted, if ever.
 * The writer may also be the standby of a pod that is gone.
 */

import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { replicaSetResource } from "#api/kinds/apps/replica-set.ts";
import { statefulSetResource } from "#api/kinds/apps/stateful-set.ts";
import { jobResource } from "#api/kinds/batch/job.ts";
import { isNodeReady, nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import type { Volume } from "#api/kinds/volume.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { claimsOfPod } from "#api/pod-claims.ts";
import { boardOfPod } from "#api/rules/daemon-set/board-of-pod.ts";
import { isSharedClaim, listWrittenData } from "#api/rules/one-writer.ts";
import { volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { watch } from "#client/define-controller.ts";
import type { Informer } from "#client/informer.ts";
import { objectKey } from "#client/object-cache.ts";
import { toOneLine } from "#lib/one-line.ts";
import { isPending } from "#scheduler/scheduler.ts";
import type { SchedulerPlugin } from "#scheduler/scheduler-plugin.ts";
import { describeWaitForStandby, getCopyPlan } from "../contract/copy-plan.ts";
import { describeVolume, listCommonData } from "../contract/written-data.ts";
import { mayWrite } from "./copies/gather-facts.ts";
import { runSameServer, shareOnPurpose } from "./twin-writers.ts";

const isDeleted = ({ metadata }: ApiObject) => metadata.deletionTimestamp !== undefined;

export function earlierWritersPlugin({ informers }: ControllerContext): SchedulerPlugin {
  const pods = informers.for(podResource);
  const nodes = informers.for(nodeResource);
  const claims = informers.for(persistentVolumeClaimResource);
  const volumes = informers.for(persistentVolumeResource);
  const owners = new Map<string, Informer<ApiObject>>([
    ["Deployment", informers.for(deploymentResource)],
    ["ReplicaSet", informers.for(replicaSetResource)],
    ["StatefulSet", informers.for(statefulSetResource)],
    ["DaemonSet", informers.for(daemonSetResource)],
    ["Job", informers.for(jobResource)],
  ]);
  const isWriter = (pod: Pod) => mayWrite(pod) && listWrittenData(pod).length > 0;
  const writers = pods.cache.indexBy((pod) =>
    pod.spec.nodeName && isWriter(pod) ? [pod.metadata.namespace ?? ""] : [],
  );
  const pending = pods.cache.indexBy((pod) => (isPending(pod) && isWriter(pod) ? [pod.metadata.namespace ?? ""] : []));
  const listPendingKeys = ({ metadata }: ApiObject) => pending.get(metadata.namespace ?? "").map(objectKey);

  /** Returns the last of the object's controllers, or the object if it has none. Undefined if one of them is deleted. */
  function findWorkload(object: ApiObject, depth = 0): ApiObject | undefined {
    if (depth > 0 && isDeleted(object)) return undefined;
    const { kind = "", name, uid } = controllerOf(object) ?? {};
    const informer = owners.get(kind);
    // Users write the references, which may form a circle.
    if (informer === undefined || depth === 2) return object;
    const owner = informer.cache.get(`${object.metadata.namespace}/${name}`);
    return owner !== undefined && owner.metadata.uid === uid ? findWorkload(owner, depth + 1) : undefined;
  }

  /** A pod that gets another board than `other` meets it only on an NFS server. */
  function listCommonVolumes(pod: Pod, other: Pod): readonly Volume[] {
    const { nodeName = "" } = other.spec;
    const node = nodes.cache.get(nodeName);
    const board = boardOfPod(pod) ?? pod.spec.nodeSelector?.["kubernetes.io/hostname"] ?? nodeName;
    const mayShareBoard = board === nodeName && node !== undefined && isNodeReady(node);
    if (!mayShareBoard && !pod.spec.volumes?.some(({ nfs }) => nfs)) return [];
    return listCommonData(listWrittenData(pod), listWrittenData(other)).filter(({ nfs }) => nfs ?? mayShareBoard);
  }

  function isTwin(pod: Pod, other: Pod, volume: Volume): boolean {
    const own = findWorkload(pod);
    const others = findWorkload(other);
    return (
      own !== undefined &&
      others !== undefined &&
      !shareOnPurpose(own, others) &&
      !isSharedClaim(volume, pod.metadata.namespace ?? "", claims.cache) &&
      runSameServer(pod, other, volume)
    );
  }

  function whyWaitsFor(pod: Pod, other: Pod): string | undefined {
    const common = listCommonVolumes(pod, other);
    if (common.length === 0) return undefined;
    const earlier = findWorkload(other);
    const volume = common.find((each) => earlier === undefined || isTwin(pod, other, each));
    if (volume === undefined) return undefined;
    const { name, namespace } = other.metadata;
    const wait = `waiting for the end of pod ${name}, which writes to ${toOneLine(describeVolume(volume), 200)}`;
    if (earlier === undefined)
      return `${wait}. If that lasts, its board ${other.spec.nodeName} is offline, or cannot stop it.`;
    const command = `bramble delete ${earlier.kind.toLowerCase()}/${earlier.metadata.name} -n ${namespace}`;
    return `${wait} with the same program. If this pod replaces it, run \`${command}\`. To run both, mount the volume read-only, or give one Deployment or DaemonSet \`maxSurge: 1\`.`;
  }

  /** The source's board waits too. But a pod without a controller that is bound there could not follow the data. */
  function whyWaitsForStandby({ metadata: { namespace = "" } }: Pod, name: string): string | undefined {
    const volume = volumeOfClaim(claims.cache.get(`${namespace}/${name}`), (named) => volumes.cache.get(named));
    const { source = "", standby } = (volume && getCopyPlan(volume)) ?? {};
    if (standby === undefined) return undefined;
    const exists = pods.cache.list().some((other) => other.metadata.uid === standby.pod && mayWrite(other));
    return exists ? undefined : describeWaitForStandby(source, standby.board, { namespace, name });
  }

  return {
    watches: [
      watch(pods, ({ type, object }) => {
        const hasEnded = type === "deleted" || !mayWrite(object);
        return hasEnded && listWrittenData(object).length > 0 ? listPendingKeys(object) : [];
      }),
      ...Array.from(owners.values(), (informer) =>
        watch(informer, (change) =>
          change.type === "updated" &&
          change.old.metadata.generation === change.object.metadata.generation &&
          !isDeleted(change.object)
            ? []
            : listPendingKeys(change.object),
        ),
      ),
    ],
    whyWaits(pod) {
      const others = isWriter(pod) ? writers.get(pod.metadata.namespace ?? "") : [];
      return [
        ...claimsOfPod(pod).map(({ name }) => whyWaitsForStandby(pod, name)),
        ...others.map((other) => whyWaitsFor(pod, other)),
      ].find((why) => why !== undefined);
    },
    filterFor(pod) {
      if (!isWriter(pod)) return undefined;
      const isRival = (other: Pod) =>
        other.metadata.namespace === pod.metadata.namespace &&
        mayWrite(other) &&
        listCommonData(listWrittenData(pod), listWrittenData(other)).some(
          (volume) => findWorkload(other) === undefined || isTwin(pod, other, volume),
        );
      return {
        name: "EarlierWriter",
        check: (_, candidate) => !candidate.pods.some(isRival),
        explain: (_, { pods }) =>
          pods.some(isRival) ? ["node(s) had a pod of a deleted or renamed workload that writes to the same data"] : [],
      };
    },
  };
}
