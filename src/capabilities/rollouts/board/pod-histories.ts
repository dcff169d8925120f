/** Tracks pods of DaemonSets with automatic rollback: when they started, and with which values they became Ready. */

import type { AgentContext } from "#agent/agent-context.ts";
import type { BoardSlice } from "#agent/desired-state.ts";
import { label, observePod } from "#agent/pod/observed-pod.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { PodStatus } from "#api/kinds/pod-status.ts";
import { isConditionTrue } from "#api/meta/condition.ts";
import { dependencyWaitReason } from "#api/rules/pod-health.ts";
import type { SliceObject } from "#protocol/board-link.ts";
import { podStampAnnotation } from "../contract/values/stamped-copies.ts";
import { type GoodPod, networkPolicyObjects, objectsReferencedByPod, stripPodForSaving } from "./good-pod.ts";
import type { PodHistory } from "./plan.ts";

const waitsForImage: ReadonlySet<string | undefined> = new Set(["ErrImagePull", "ImagePullBackOff"]);

interface TrackedPod {
  status: PodStatus;
  begunAtMs?: number;
  /** When the pod was last seen to wait for a sibling. */
  heldAtMs?: number;
  /** When the pod became unready. Undefined while the pod is Ready, or waits for an image or a sibling. */
  unreadyAtMs?: number | undefined;
  /** The pod's containers and configuration when it last became Ready. Later configuration changes are untested. */
  proof?: Proof;
}

interface Proof {
  readonly containers: string;
  /** The pod, with the names under which it got `values`. */
  pod: Pod;
  values: readonly SliceObject[];
  images?: GoodPod["images"];
}

export class PodHistories {
  readonly #context: AgentContext;
  readonly #slice: () => BoardSlice;
  readonly #trackedPods = new Map<string, TrackedPod>();

  constructor(context: AgentContext, slice: () => BoardSlice) {
    this.#context = context;
    this.#slice = slice;
  }

  /** Records the pod's latest status. `good` is its DaemonSet's saved pod. Returns whether anything changed. */
  recordStatus(pod: Pod, status: PodStatus | undefined, good: GoodPod | undefined): boolean {
    const { uid = "" } = pod.metadata;
    const known = this.#trackedPods.get(uid);
    if (known !== undefined && (status === undefined || known.status === status)) return false;
    const tracked: TrackedPod = { ...known, status: status ?? {} };
    this.#trackedPods.set(uid, tracked);
    const ids = allContainerStatuses(tracked.status).flatMap(({ containerID, restartCount }) =>
      containerID === undefined ? [] : `${containerID} ${restartCount}`,
    );
    if (ids.length > 0) tracked.begunAtMs ??= this.#context.clock.monotonicMs();
    if (isReady(tracked.status) && tracked.proof?.containers !== ids.join()) {
      const isAdopted = known === undefined && good?.pod.metadata.uid === uid;
      tracked.proof = {
        containers: ids.join(),
        pod: isAdopted ? good.pod : pod,
        values: isAdopted ? good.values : objectsReferencedByPod(pod, this.#slice()),
      };
    }
    return true;
  }

  forget(uid: string): void {
    this.#trackedPods.delete(uid);
  }

  /** Returns the pod's status and timers. Call it regularly, to notice downloads. `isWaiting`: it may not start yet. */
  podHistory(pod: Pod, isWaiting: boolean): PodHistory {
    const tracked: TrackedPod = this.#trackedPods.get(pod.metadata.uid ?? "") ?? { status: {} };
    const { status, begunAtMs } = tracked;
    const nowMs = this.#context.clock.monotonicMs();
    const waitsForSibling = allContainerStatuses(status).some(
      ({ state }) => state.waiting?.reason === dependencyWaitReason,
    );
    if (waitsForSibling) tracked.heldAtMs = nowMs;
    const isFetching =
      this.#context.hooks.some((hooks) => hooks.isDownloading?.(pod)) ||
      allContainerStatuses(status).some(({ state }) => waitsForImage.has(state.waiting?.reason));
    tracked.unreadyAtMs =
      isReady(status) || isFetching || isWaiting || waitsForSibling ? undefined : (tracked.unreadyAtMs ?? nowMs);
    const begunMs = begunAtMs === undefined ? undefined : nowMs - begunAtMs;
    const freeMs = nowMs - (tracked.heldAtMs ?? Number.NEGATIVE_INFINITY);
    return { status, begunMs, freeMs, unreadyMs: nowMs - (tracked.unreadyAtMs ?? nowMs) };
  }

  /** Returns the pod with its values, policies and images for saving; undefined if it has never been Ready. */
  async snapshotGoodPod(pod: Pod): Promise<GoodPod | undefined> {
    const { uid = "" } = pod.metadata;
    const proof = this.#trackedPods.get(uid)?.proof;
    if (proof === undefined) return undefined;
    const readStamp = ({ metadata }: Pod) => metadata.annotations?.[podStampAnnotation];
    if (readStamp(proof.pod) !== readStamp(pod)) {
      // A running pod gets its values under other names when they begin to be stamped, or when it joins another revision.
      proof.pod = pod;
      proof.values = objectsReferencedByPod(pod, this.#slice());
    }
    const policies = networkPolicyObjects(pod, this.#slice());
    proof.images ??= await this.#readPodImages(uid);
    return { pod: stripPodForSaving(pod), values: proof.values, policies, images: proof.images };
  }

  /** Returns a pod that has never been Ready as it is now, because it belongs to the good pods of its siblings. */
  async snapshotUnprovedPod(pod: Pod): Promise<GoodPod> {
    return {
      pod: stripPodForSaving(pod),
      values: objectsReferencedByPod(pod, this.#slice()),
      policies: networkPolicyObjects(pod, this.#slice()),
      images: await this.#readPodImages(pod.metadata.uid ?? ""),
    };
  }

  async #readPodImages(uid: string): Promise<GoodPod["images"]> {
    const { containers } = observePod(uid, await this.#context.runtime.list(`${label.uid}=${uid}`));
    // Put the newest container last, so that its image overwrites the others in the map.
    const ran = containers.filter(({ role }) => role !== "ephemeral").toReversed();
    const images = ran.map(({ image, imageId: id, labels }) => ({ image, id, digest: labels[label.imageDigest] }));
    return [...new Map(images.map((one) => [one.image, one])).values()];
  }
}

function isReady({ conditions }: PodStatus): boolean {
  return isConditionTrue(conditions, "Ready");
}

function allContainerStatuses({ initContainerStatuses = [], containerStatuses = [] }: PodStatus) {
  return [...initContainerStatuses, ...containerStatuses];
}
