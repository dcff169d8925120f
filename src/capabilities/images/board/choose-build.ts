/** Decides which build of an image a pod runs on this board, and when to ask the voter. Pure. */

import type { SliceView } from "#agent/slice/slice-view.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { controllerOf } from "#api/meta/owner.ts";
import type { ImageBuild } from "#api/rules/images/image-build.ts";
import { fullImageName } from "#api/rules/images/image-name.ts";
import { type ImageUse, imagePinName } from "#api/rules/images/pod-images.ts";
import { type SliceImage, sliceImageSchema, slicePinSchema } from "../contract/slice-images.ts";

/** The loaded images that the board keeps, or that its pods name. */
export function loadedImages(slice: SliceView): readonly SliceImage[] {
  return slice.list(sliceImageSchema, "LoadedImage").map(({ spec }) => spec);
}

export function findLoadedImage(slice: SliceView, reference: string): SliceImage | undefined {
  return loadedImages(slice).findLast(({ image }) => image === fullImageName(reference));
}

/** Finds the pod's image build in the slice: the build of its ImagePin, or else the most recently loaded one. */
export function findBuildInSlice(pod: Pod, use: ImageUse, slice: SliceView): ImageBuild | undefined {
  const loaded = findLoadedImage(slice, use.image)?.builds[0];
  if (loaded === undefined && use.policy === "Never") return undefined;
  const pinName = imagePinName(pod, use, loaded ? "loaded" : "pulled");
  const pinned = slice.find(slicePinSchema, "ImagePin", pod.metadata.namespace ?? "", pinName)?.spec;
  return pinned ?? (loaded && { origin: "loaded", digest: loaded.digest, size: loaded.size });
}

export interface LocalFacts {
  /** The origin of the engine's image with this name: pulled from a registry, or added by the user. */
  readonly named: "pulled" | "other" | undefined;
  /** Whether the engine has the build that the slice names. */
  readonly hasBuild: boolean;
  /** Whether the container has run in this pod before. */
  readonly isRestart: boolean;
}

/** Whether to ask the voter which build to run. The slice's ImagePin may have just expired, as in a rollout. */
export function shouldAskVoter(
  pod: Pod,
  use: ImageUse,
  slice: SliceView,
  { named, hasBuild, isRestart }: LocalFacts,
): boolean {
  const kind = controllerOf(pod)?.kind ?? "Node";
  const isLoaded = findLoadedImage(slice, use.image) !== undefined;
  // A pod without a controller has no sibling pods that must run the same build.
  if (kind === "Node" || (use.policy === "Never" && !isLoaded)) return false;
  if (isRestart) return !hasBuild && named === undefined;
  if (isLoaded || use.policy === "Always") return true;
  if (hasBuild) return false;
  return named === undefined || (named === "pulled" && slice.hasPeers && kind !== "Job");
}
