/** Announces a DaemonSet's next version so that boards prefetch its images, and decides when old pods may end. Pure. */

import { imagesOfNode } from "#api/kinds/node-images.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { withPodDefaults } from "#api/kinds/pod-defaults.ts";
import { isTerminating } from "#api/kinds/pod-state.ts";
import type { ServiceAccount } from "#api/kinds/service-account.ts";
import { nextVersionAnnotation } from "#api/pod-references.ts";
import type { BoardPins } from "#api/rules/daemon-set/board-pins.ts";
import { versionOfPod, workedWithAnnotation } from "#api/rules/daemon-set/template-hash.ts";
import { fullImageName, withDigest } from "#api/rules/images/image-name.ts";
import { imageUsesOf, loadedImageName, namespacePinName } from "#api/rules/images/pod-images.ts";
import { type NextPod, type NextVersion, nextVersionOrder } from "#capabilities/images/contract/announced-version.ts";
import { acceptsAnyArchitecture } from "#capabilities/images/contract/architectures.ts";
import type { ImagePin } from "#capabilities/images/contract/image-pin.ts";
import type { LoadedImage } from "#capabilities/images/contract/loaded-image.ts";
import type { BoardView, DaemonSetRules, Target } from "#controllers/daemon-set/board-view.ts";
import type { DaemonSetPlan } from "#controllers/daemon-set/plan.ts";
import { isOutdated } from "#controllers/daemon-set/rollout.ts";
import { waitsForSuccessor } from "#controllers/replacement.ts";
import { memoize } from "#lib/memoize.ts";
import { readNextVersionReadiness } from "../../contract/next-version.ts";
import { partsOf } from "../../contract/projects/board-copies.ts";
import { isVerdictOfBoard, trialAnnotation, trialOrder } from "../../contract/trial.ts";
import type { TimedLimits } from "../stages/rollout-limits.ts";

export interface AnnotationChange {
  readonly pod: Pod;
  /** The annotations to change. A `null` value removes one. */
  readonly annotations: Readonly<Record<string, string | null>>;
}

/** The objects that decide which build a tag means, by their keys. */
export interface FleetBuilds {
  readonly pins: { get(key: string): ImagePin | undefined };
  readonly loaded: { get(key: string): LoadedImage | undefined };
}

/** Whether the board can start its next version with the images of its pod `old`. */
export type KeepsImages = (board: BoardView, old: Pod) => boolean;

/** Lists the services of a Project that the board's turn would start. */
type ListArriving = (board: BoardView) => readonly Target[];

/** Whether the old pods of this outdated board may be replaced now. */
function mayReplaceOldPods(board: BoardView, limits: TimedLimits | undefined, keepsImages: KeepsImages): boolean {
  const isHalted = board.target.isPinned ? limits?.isPaused : limits?.isHalted;
  const mustWait = limits !== undefined && (isHalted || limits.closedFor(board.node) !== undefined);
  if (mustWait && !arePodsAbandoned(board, limits)) return false;
  const pod = choosePodForAnnouncement(board, limits, keepsImages);
  return pod === undefined || readNextVersionReadiness(pod, board.target.hash)?.reason === "Ready";
}

/** Returns the rules for replacing a DaemonSet's pods. `current` is the version of its template. */
export function daemonSetRules(
  current: string,
  limits: TimedLimits | undefined,
  keepsImages: KeepsImages,
  pins: BoardPins = new Map(),
): DaemonSetRules {
  return {
    pinnedVersionOf: ({ metadata }) => pins.get(metadata.name)?.version,
    versionFor(node, live) {
      if (limits === undefined) return current;
      const hasCurrent = live.some((pod) => versionOfPod(pod) === current);
      // A pod that ends outside the rollout's time window is replaced by a pod of the previous version.
      const isClosed = live.length === 0 && limits.closedFor(node) !== undefined;
      return isClosed ? limits.fallbackOf(node.metadata.name) : limits.targetOf(node.metadata.name, hasCurrent);
    },
    maxUnavailable: limits?.maxUnavailable,
    mayReplace: (board) => mayReplaceOldPods(board, limits, keepsImages),
    passesTurn: (board) => findFetchError(board) !== undefined || limits?.isPassedOver(board.name) === true,
    isUnderTest: (version) => limits?.isUnderTest(version) === true,
    isVouchedFor: (version) => limits !== undefined && (limits.hasStages || !limits.isUnderTest(version)),
    keepsFinished: ({ name, target }, pod, wasBroken) =>
      !target.isPinned && isVerdictOfBoard(pod, wasBroken) && limits?.awaitsVerdict(name, versionOfPod(pod)) === true,
  };
}

/** Plans the annotation changes for the pods that are not being deleted. `account` is that of the new pods. */
export function planAnnotations(
  { boards, remove }: DaemonSetPlan,
  limits: TimedLimits | undefined,
  account: ServiceAccount | undefined,
  keepsImages: KeepsImages,
  listArriving?: ListArriving,
): readonly AnnotationChange[] {
  const removed = new Set(remove);
  return boards
    .flatMap((board) => planBoardAnnotations(board, limits, account, keepsImages, listArriving))
    .filter(({ pod }) => !removed.has(pod));
}

/** Plans the annotations of a board's pods. No new version is announced to an offline board: it could become stale. */
function planBoardAnnotations(
  board: BoardView,
  limits: TimedLimits | undefined,
  account: ServiceAccount | undefined,
  keepsImages: KeepsImages,
  listArriving: ListArriving | undefined,
): readonly AnnotationChange[] {
  const announced = isOutdated(board) ? choosePodForAnnouncement(board, limits, keepsImages) : undefined;
  return board.pods.flatMap((pod) => {
    const present = pod.metadata.annotations ?? {};
    // A board keeps a pod whose deletion arrived after the time window, for as long as the pod has this annotation.
    const stands = isTerminating(pod) && (limits?.hours === undefined || isReplacementStillPlanned(board, pod, limits));
    const next =
      pod === announced
        ? nextVersionAnnotationValue(board, pod, limits, account, listArriving)
        : stands
          ? present[nextVersionAnnotation]
          : undefined;
    const trial = isTerminating(pod)
      ? present[trialAnnotation]
      : trialAnnotationValue(limits, pod, board.target.isPinned);
    if (present[nextVersionAnnotation] === next && present[trialAnnotation] === trial) return [];
    // Once its trial is over, a pod's later trouble is its board's own.
    const passed = present[trialAnnotation] !== trial &&
      trial === trialOrder.text({}) && { [workedWithAnnotation]: undefined };
    const changed = Object.entries({ [nextVersionAnnotation]: next, [trialAnnotation]: trial, ...passed })
      .filter(([key, value]) => present[key] !== value)
      .map(([key, value]) => [key, value ?? null] as const);
    const isNews = pod === announced && present[nextVersionAnnotation] === undefined;
    return board.away && isNews ? [] : { pod, annotations: Object.fromEntries(changed) };
  });
}

/** Returns the new pod with the annotation that controls automatic rollback on its board. */
export function withTrialAnnotation(pod: Pod, limits: TimedLimits | undefined, isPinned = false): Pod {
  const trial = trialAnnotationValue(limits, pod, isPinned);
  if (trial === undefined) return pod;
  const annotations = { ...pod.metadata.annotations, [trialAnnotation]: trial };
  return { ...pod, metadata: { ...pod.metadata, annotations } };
}

function trialAnnotationValue(limits: TimedLimits | undefined, pod: Pod, isPinned: boolean): string | undefined {
  const trial = limits?.trialOf(versionOfPod(pod), isPinned);
  return trial && trialOrder.text(trial);
}

/** Returns why the board cannot fetch the images of its next version, if it has reported an error. */
export function findFetchError(board: BoardView): string | undefined {
  const answers =
    isOutdated(board) && !board.away ? board.live.map((pod) => readNextVersionReadiness(pod, board.target.hash)) : [];
  return answers.find((answer) => answer?.reason === "FetchFailed" || answer?.reason === "FetchDelayed")?.message;
}

/**
 * Chooses the pod to annotate with the next version. A broken pod is skipped, unless the policy has time windows. A board
 * with nothing to fetch is told only in a staged rollout, where it keeps the hours and may have to go back by itself.
 */
function choosePodForAnnouncement(
  board: BoardView,
  limits: TimedLimits | undefined,
  keepsImages: KeepsImages,
): Pod | undefined {
  const bound = board.live.filter(({ spec }) => spec.nodeName !== undefined);
  if (limits?.hours !== undefined && !arePodsAbandoned(board, limits)) return bound[0];
  const working = bound.find((pod) => partsOf(pod).some((part) => waitsForSuccessor(part)));
  return limits === undefined && working !== undefined && keepsImages(board, working) ? undefined : working;
}

function isReplacementStillPlanned({ name, target }: BoardView, pod: Pod, limits: TimedLimits): boolean {
  const next = target.isPinned ? target.hash : limits.targetOf(name, false);
  return next !== versionOfPod(pod) && !limits.isGivenUp(name, versionOfPod(pod));
}

function arePodsAbandoned({ name, live }: BoardView, limits: TimedLimits): boolean {
  return live.every((pod) => limits.isGivenUp(name, versionOfPod(pod)));
}

function nextVersionAnnotationValue(
  board: BoardView,
  old: Pod,
  limits: TimedLimits | undefined,
  account: ServiceAccount | undefined,
  listArriving: ListArriving | undefined,
): string {
  const describe = (target: Target): NextPod => {
    // Admission gives a pod the pull secrets of its service account, if it names none. A webhook may add others.
    const { imagePullSecrets: own = [] } = target.set.spec.template.spec;
    const secrets = own.length > 0 ? own : [...(account?.imagePullSecrets ?? []), ...(old.spec.imagePullSecrets ?? [])];
    return {
      images: targetImages(target),
      pullSecrets: [...new Set(secrets.flatMap(({ name }) => name ?? []))],
      ...(acceptsAnyArchitecture(target.set.spec.template) && { anyArchitecture: true }),
      ...(listArriving && { successor: { controllerUID: target.set.metadata.uid ?? "", revision: target.hash } }),
    };
  };
  const [first = { images: [], pullSecrets: [] }, ...siblings] = (listArriving?.(board) ?? [board.target]).map(
    describe,
  );
  const next: NextVersion = {
    version: board.target.hash,
    ...first,
    hours: limits === undefined || arePodsAbandoned(board, limits) ? undefined : limits.hours,
    ...(siblings.length > 0 && { siblings }),
  };
  return nextVersionOrder.text(next);
}

const targetImages = memoize(({ set }: Target) => imageUsesOf({ spec: withPodDefaults(set.spec.template.spec) }));

/** Returns the check whether a board has nothing to fetch. Make one for each plan: it reads the builds once for each version. */
export function createSameImagesCheck(builds: FleetBuilds): KeepsImages {
  const namesFor = memoize((target: Target) => listFixedNames(target, builds));
  return ({ node, target }, old) => {
    const used = imageUsesOf(old).map(({ image }) => image);
    return (
      // An image that no pod uses may be cleaned up at any time, or be built for another architecture.
      targetImages(target).every(({ image }) => used.includes(image)) &&
      acceptsAnyArchitecture(target.set.spec.template) === acceptsAnyArchitecture(old) &&
      namesFor(target).every((name) => name !== undefined && imagesOfNode(node).has(name))
    );
  };
}

/** The name under which a Node lists each image's build; undefined for a tag that each rollout resolves anew. */
function listFixedNames(target: Target, { pins, loaded }: FleetBuilds): readonly (string | undefined)[] {
  return targetImages(target).map(({ image, policy }) => {
    if (policy === "Always" || loaded.get(loadedImageName(image)) !== undefined) return undefined;
    const pin = pins.get(`${target.set.metadata.namespace}/${namespacePinName(image)}`);
    return fullImageName(pin === undefined ? image : withDigest(image, pin.spec.digest));
  });
}
