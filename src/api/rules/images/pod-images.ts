/** The images of a pod, and the names of the objects that pin each image to a build. */
import { contentVersion } from "#lib/content-version.ts";
import type { Pod } from "../../kinds/pod.ts";
import { containersOf } from "../../kinds/pod-state.ts";
import { controllerOf } from "../../meta/owner.ts";
import { fullImageName, type ImageOrigin, shortImageName } from "./image-name.ts";

export interface ImageUse {
  /** The image name exactly as in the pod spec. */
  readonly image: string;
  readonly policy: string;
}

export function imageUsesOf(pod: Pick<Pod, "spec">): readonly ImageUse[] {
  const ofVolumes = (pod.spec.volumes ?? []).flatMap(({ image }) =>
    image === undefined ? [] : [{ image: image.reference, imagePullPolicy: image.pullPolicy }],
  );
  return [...containersOf(pod), ...ofVolumes].map(({ image = "", imagePullPolicy }) => ({
    image,
    policy: imagePullPolicy ?? "IfNotPresent",
  }));
}

/** The name of the LoadedImage for `image`: `myapp-1-3fa4…`. */
export function loadedImageName(image: string): string {
  return buildImageObjectName(image, []);
}

/**
 * Returns the name of the ImagePin that fixes the image's digest. Loaded images, and images with the pull policy
 * `Always`, get one pin per rollout. Other images have one pin for all pods of the namespace.
 */
export function imagePinName(pod: Pod, use: ImageUse, origin: ImageOrigin): string {
  const isOfRollout = origin === "loaded" || use.policy === "Always";
  return isOfRollout ? buildImageObjectName(use.image, [origin, rolloutKeyOf(pod)]) : namespacePinName(use.image);
}

export function namespacePinName(image: string): string {
  return buildImageObjectName(image, ["pulled"]);
}

/** Returns the same key for all pods that one controller creates from one template. */
export function rolloutKeyOf(pod: Pod): string {
  const owner = controllerOf(pod);
  if (owner === undefined || owner.kind === "Node") return pod.metadata.uid ?? "";
  return `${owner.uid} ${pod.metadata.labels?.["controller-revision-hash"] ?? ""}`;
}

function buildImageObjectName(image: string, more: readonly string[]): string {
  const full = fullImageName(image);
  const words = shortImageName(full).toLowerCase().replace(/@.*/, "").split("/").at(-1) ?? "";
  const readable = words.slice(0, 40).match(/[a-z0-9]+/g) ?? [];
  return [...readable, contentVersion([full, ...more])].join("-");
}
