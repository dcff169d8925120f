/**
 * Keeps a pod from the data of a writer that it may replace, while the board cannot tell yet. The pods of a deleted
 * workload are marked for deletion only later, and `apply --prune`, sources and Helm create before they delete.
 * The writer may also be the standby of a pod that is gone.
 */
import { daemonSetResource } from "../../../api/kinds/apps/daemon-set.ts";
import { deploymentResource } from "../../../api/kinds/apps/deployment.ts";
import { replicaSetResource } from "../../../api/kinds/apps/replica-set.ts";
import { statefulSetResource } from "../../../api/kinds/apps/stateful-set.ts";
import { jobResource } from "../../../api/kinds/batch/job.ts";
import { isNodeReady, nodeResource } from "../../../api/kinds/node.ts";
import { persistentVolumeResource } from "../../../api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "../../../api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "../../../api/kinds/pod.ts";
import type { Volume } from "../../../api/kinds/volume.ts";
import type { ApiObject } from "../../../api/meta/object-meta.ts";
import { controllerOf } from "../../../api/meta/owner.ts";
import { parseTime } from "../../../api/meta/time.ts";
import { claimsOfPod } from "../../../api/pod-claims.ts";
import { boardOfPod } from "../../../api/rules/daemon-set/board-of-pod.ts";
import { listWrittenData } from "../../../api/rules/one-writer.ts";
import { volumeOfClaim } from "../../../api/rules/volumes/volume-of-claim.ts";
import type { ControllerContext } from "../../../client/controller-context.ts";
import { type Wake, watch } from "../../../client/define-controller.ts";
import type { Informer } from "../../../client/informer.ts";
import { objectKey } from "../../../client/object-cache.ts";
import { epochMs } from "../../../lib/dates.ts";
import { toOneLine } from "../../../lib/one-line.ts";
import { isPending } from "../../../scheduler/scheduler.ts";
import type { SchedulerPlugin } from "../../../scheduler/scheduler-plugin.ts";
import { describeWaitForStandby, getCopyPlan } from "../contract/copy-plan.ts";
import { describeVolume, listCommonData } from "../contract/written-data.ts";
import { mayWrite } from "./copies/gather-facts.ts";

/** How long the tool that has created a workload gets to delete the one that it replaces. No tool announces that. */
const pruneMsMax = 15_000;
/** Workloads that were created closer together than this come from one apply. */
const oneApplyMs = 2_000;

export function earlierWritersPlugin({ informers, clock }: ControllerContext): SchedulerPlugin {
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
  let wake: Wake = () => {};

  /** Returns the last of the object's controllers, or the object if it has none. Undefined if one of them is deleted. */
  function findWorkload(object: ApiObject, depth = 0): ApiObject | undefined {
    if (depth > 0 && object.metadata.deletionTimestamp !== undefined) return undefined;
    const { kind = "", name, uid } = controllerOf(object) ?? {};
    const informer = owners.get(kind);
    // Users write the references, which may form a circle.
    if (informer === undefined || depth === 2) return object;
    const owner = informer.cache.get(`${object.metadata.namespace}/${name}`);
    return owner !== undefined && owner.metadata.uid === uid ? findWorkload(owner, depth + 1) : undefined;
  }

  /** A pod that gets another board than `other` meets it only on an NFS server. */
  function findCommonVolume(pod: Pod, other: Pod): Volume | undefined {
    const { nodeName = "" } = other.spec;
    const node = nodes.cache.get(nodeName);
    const board = boardOfPod(pod) ?? pod.spec.nodeSelector?.["kubernetes.io/hostname"] ?? nodeName;
    const mayShareBoard = board === nodeName && node !== undefined && isNodeReady(node);
    if (!mayShareBoard && !pod.spec.volumes?.some(({ nfs }) => nfs)) return undefined;
    return listCommonData(listWrittenData(pod), listWrittenData(other)).find(({ nfs }) => nfs ?? mayShareBoard);
  }

  function whyWaitsFor(pod: Pod, other: Pod): string | undefined {
    const volume = findCommonVolume(pod, other);
    if (volume === undefined) return undefined;
    const writer = `pod ${other.metadata.name}, which writes to ${toOneLine(describeVolume(volume), 200)}`;
    const earlier = findWorkload(other);
    if (earlier === undefined)
      return `waiting for the end of ${writer}. If that lasts, its board ${other.spec.nodeName} is offline, or cannot stop it.`;
    const own = findWorkload(pod);
    const leftMs = own === undefined ? 0 : msUntilShared(own, earlier, epochMs(clock.now()));
    if (leftMs === 0) return undefined;
    wake(objectKey(pod), leftMs);
    return `waiting up to ${pruneMsMax / 1_000} s in case this pod replaces ${writer}. If that pod stays, both write there.`;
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
      (wakePod) => {
        wake = wakePod;
      },
      watch(pods, ({ type, object }) => {
        const hasEnded = type === "deleted" || !mayWrite(object);
        return hasEnded && listWrittenData(object).length > 0 ? listPendingKeys(object) : [];
      }),
      ...Array.from(owners.values(), (informer) =>
        watch(informer, ({ type, object }) =>
          type === "deleted" || object.metadata.deletionTimestamp !== undefined ? listPendingKeys(object) : [],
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
        listCommonData(listWrittenData(pod), listWrittenData(other)).length > 0 &&
        findWorkload(other) === undefined;
      return {
        name: "EarlierWriter",
        check: (_, candidate) => !candidate.pods.some(isRival),
        explain: (_, { pods }) =>
          pods.some(isRival) ? ["node(s) had a pod of a deleted workload that writes to the same data"] : [],
      };
    },
  };
}

/** Returns the time until a new workload counts as one that shares the data of an earlier one on purpose. */
function msUntilShared(own: ApiObject, earlier: ApiObject, nowMs: number): number {
  // A Job beside a server is its backup or migration.
  if (own.kind === "Job" || earlier.kind === "Job") return 0;
  const createdMs = ({ metadata }: ApiObject) => parseTime(metadata.creationTimestamp ?? "") ?? nowMs;
  const ageMs = nowMs - createdMs(own);
  const isNew = Math.abs(ageMs) < pruneMsMax && createdMs(own) - createdMs(earlier) >= oneApplyMs;
  return isNew ? pruneMsMax - ageMs : 0;
}
