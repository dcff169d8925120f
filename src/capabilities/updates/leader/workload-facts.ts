/** Reads from the leader's caches which builds a workload runs, on which boards, and whether it can begin a rollout. */

import { nodeResource } from "#api/kinds/node.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodActive, isPodReady } from "#api/kinds/pod-state.ts";
import { hasStopOrder } from "#api/rules/container-order.ts";
import { findPinOfPod, readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import { fullImageName } from "#api/rules/images/image-name.ts";
import { loadedImageName, namespacePinName } from "#api/rules/images/pod-images.ts";
import type { ContainerImage } from "#api/rules/images/template-images.ts";
import { hasExclusiveData } from "#api/rules/one-writer.ts";
import { podOwner } from "#api/rules/pod-owner.ts";
import { matchesNodeSelectorAndAffinity } from "#api/rules/scheduling/node-affinity.ts";
import { stoppedLabel } from "#api/rules/stopped-workload.ts";
import { getTemplate, type Workload } from "#api/rules/workload-template.ts";
import { acceptsAnyArchitecture } from "#capabilities/images/contract/architectures.ts";
import { imagePinResource } from "#capabilities/images/contract/image-pin.ts";
import { pinKeysOf } from "#capabilities/images/contract/image-pins.ts";
import { listDigestNames } from "#capabilities/images/contract/loaded-digests.ts";
import { loadedImageResource } from "#capabilities/images/contract/loaded-image.ts";
import {
  needsRolloutState,
  pausedAnnotation,
  readBooleanAnnotation,
  valuesWarnings,
} from "#capabilities/rollouts/contract/annotations.ts";
import type { RolloutStatus } from "#capabilities/rollouts/contract/rollout-state.ts";
import { countRestarts } from "#capabilities/rollouts/contract/stages/member.ts";
import type { SharedInformers } from "#client/shared-informers.ts";
import { notReadyBoardNames } from "#controllers/away-boards.ts";
import { listImages } from "../contract/workload-images.ts";
import type { UnfetchedImages, WatchedImage } from "./plan.ts";
import { findRolloutStatus, findSteering, hasComingRevision } from "./workload-rollout.ts";

export interface WorkloadFacts {
  readonly images: readonly WatchedImage[];
  readonly architectures: readonly string[];
  /** A board that runs the workload. Its variants of the pull Secrets are used. */
  readonly board: string | undefined;
  /** Why the workload cannot begin a rollout now. */
  readonly obstacle: string | undefined;
  /** An offline board with a pod that an update would have to end first. */
  readonly offlineWriter: string | undefined;
}

export function readWorkloadFacts(informers: SharedInformers, workload: Workload): WorkloadFacts {
  const { kind, metadata } = workload;
  const template = getTemplate(workload);
  // A pinned board says nothing about the build that the workload runs, nor about its health.
  const pins = readBoardPins(workload);
  const pods = informers
    .for(podResource)
    .cache.list()
    .filter((pod) => {
      const owner = pod.metadata.namespace === metadata.namespace && isPodActive(pod) ? podOwner(pod) : undefined;
      return owner?.name === metadata.name && owner.resource === `${kind.toLowerCase()}s`;
    })
    .filter((pod) => !findPinOfPod(pins, pod));
  const nodes = informers.for(nodeResource).cache.list();
  const eligible = nodes.filter((node) => matchesNodeSelectorAndAffinity(template.spec, node));
  const architectures = (eligible.length === 0 ? nodes : eligible).flatMap(
    ({ status }) => status.nodeInfo?.architecture || [],
  );
  const isEmulated = acceptsAnyArchitecture(template);
  const unfetched = findUnfetchedImages(findRolloutStatus(informers, workload));
  return {
    images: listImages(workload).map((each) => ({
      ...each,
      running: each.digest ?? findRunningDigest(informers, workload, each, pods),
      isLoaded: isLoadedImage(informers, each.image),
      unfetched,
    })),
    architectures: isEmulated ? [] : [...new Set(architectures)].sort(),
    board: pods.find(({ spec }) => spec.nodeName !== undefined)?.spec.nodeName,
    obstacle: findObstacle(informers, workload, pods),
    offlineWriter: findOfflineWriter(workload, pods, notReadyBoardNames(nodes)),
  };
}

/** Returns the images of the last failed version, if nothing but their download has failed. */
function findUnfetchedImages(status: RolloutStatus | undefined): UnfetchedImages | undefined {
  const failures = status?.failures?.filter(({ version }) => version !== status.good) ?? [];
  const [first] = failures;
  if (first === undefined || failures.some(({ unfetched = [] }) => unfetched.length === 0)) return undefined;
  return { digests: first.unfetched?.flatMap((image) => image.split("@")[1] ?? []) ?? [], cause: first.cause };
}

function isLoadedImage(informers: SharedInformers, image: string): boolean {
  const { cache } = informers.for(loadedImageResource);
  if (!image.includes("@")) return cache.get(loadedImageName(image)) !== undefined;
  return cache.list().some((loaded) => listDigestNames(loaded).includes(fullImageName(image)));
}

/** Returns the digest of the image's ImagePin or, if a board has resolved the tag itself, the one that its pod reports. */
function findRunningDigest(
  informers: SharedInformers,
  { metadata: { namespace } }: Workload,
  { container, image, policy }: ContainerImage,
  pods: readonly Pod[],
): string | undefined {
  const users = pods.filter(({ spec }) =>
    [...spec.containers, ...(spec.initContainers ?? [])].some(
      (each) => each.name === container && each.image === image,
    ),
  );
  const sharedKey = `${namespace}/${namespacePinName(image)}`;
  const keys = policy === "Always" ? users.flatMap(pinKeysOf) : [sharedKey];
  const pins = keys.flatMap((key) => informers.for(imagePinResource).cache.get(key) ?? []);
  const pinned = pins.find(({ spec }) => spec.image === fullImageName(image))?.spec.digest;
  const reported = users
    .flatMap(({ status }) => [...(status.containerStatuses ?? []), ...(status.initContainerStatuses ?? [])])
    .flatMap(({ name, imageID = "" }) => (name === container && /@(sha256:[0-9a-f]{64})$/.exec(imageID)?.[1]) || []);
  return pinned ?? reported.sort()[0];
}

function findOfflineWriter(workload: Workload, pods: readonly Pod[], offline: ReadonlySet<string>): string | undefined {
  if (workload.kind !== "Deployment" || !hasExclusiveData(workload)) return undefined;
  return pods.flatMap(({ spec }) => spec.nodeName ?? []).find((name) => offline.has(name));
}

function findObstacle(informers: SharedInformers, workload: Workload, pods: readonly Pod[]): string | undefined {
  const { spec } = workload;
  const isStopped = hasStopOrder(workload) || getTemplate(workload).spec.nodeSelector?.[stoppedLabel] !== undefined;
  if (isStopped || ("replicas" in spec && spec.replicas === 0) || ("suspend" in spec && spec.suspend))
    return "the workload is stopped, so the build cannot be tested";
  const steering = findSteering(informers, workload);
  if (("paused" in spec && spec.paused) || readBooleanAnnotation(steering, pausedAnnotation))
    return "the workload's rollouts are paused";
  if ("jobTemplate" in spec || (steering === workload && !needsRolloutState(workload))) return undefined;
  // A new template takes the current values. If those have failed, the build would be blamed and never tried again.
  const [difference] = valuesWarnings(workload);
  if (difference !== undefined) return difference;
  const status = findRolloutStatus(informers, workload);
  // A first version has nothing to go back to, so an update need not wait while that version is watched.
  // After a restart it would not count as good, and the update would have no stages and no undo.
  const isHealthy = (pod: Pod) => isPodReady(pod) && countRestarts(pod) === 0;
  const isFirstAndReady = status?.good === undefined && pods.length > 0 && pods.every(isHealthy);
  const isFree = status !== undefined && (status.phase !== "Progressing" || isFirstAndReady);
  const mustWait = !isFree || (steering.kind === "Project" && hasComingRevision(informers, steering, status));
  return mustWait ? "the current rollout must end first" : undefined;
}
