/**
 * How the leader and a board exchange state about the `VOLUME`s of a Compose service's image (docs/design/compose.md).
 * The state is on pods and claims, never in a template, so it starts no rollout.
 */

import { quote } from "shlex";
import { z } from "zod";
import type { Container } from "#api/kinds/container.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { type AnnotatedObject, defineJsonAnnotation } from "#api/meta/json-annotation.ts";
import { toOneLine } from "#lib/one-line.ts";
import { readVolumePaths } from "#previous-release/contract/status-messages.ts";

/**
 * On a pod, from the leader. With `claims`, a container's first start waits until each VOLUME has a mount. With `pod`, the
 * VOLUMEs last as long as the pod.
 */
export const imageVolumesAnnotation = "bramble.io/image-volumes";
/** The name prefix of the pod volumes that the leader adds. */
export const imageVolumePrefix = "bramble-image-volume-";
/** The reason of a container that waits for claims. */
export const needsClaimsReason = "ImageVolumesNeedClaims";
/** This condition is `False` on a pod with data in a VOLUME that no claim backs, and absent on other pods. */
export const imageVolumesKeptCondition = "bramble.io/ImageVolumesKept";
/** The reason in the `imageVolumesKeptCondition` of a pod without claims, whose replacement will get claims. */
export const startedWithoutClaims = "StartedWithoutClaims";

const keptSchema = z.object({ container: z.string(), path: z.string(), replica: z.string() });
export type ImageVolumeRecord = z.infer<typeof keptSchema>;

/** On a claim: the container, path and replica whose data the claim holds. */
export const imageVolumeRecord = defineJsonAnnotation("bramble.io/image-volume", keptSchema);

/** Returns the claim's record, or undefined if the claim backs no image VOLUME. */
export function readImageVolumeRecord(claim: AnnotatedObject): ImageVolumeRecord | undefined {
  return imageVolumeRecord.read(claim).value;
}

/** The maximum number of VOLUMEs per image that get claims. */
export const imageVolumesMax = 16;

/** Normalizes a path as an engine does: `data/` becomes `/data`. */
export function normalizePath(path: string): string {
  const names: string[] = [];
  for (const name of path.split("/")) {
    if (name === "..") names.pop();
    else if (name !== "" && name !== ".") names.push(name);
  }
  return `/${names.join("/")}`;
}

/** Lists the VOLUME paths without an exact mount. Below a mounted parent, the engine still adds its own volume. */
export function unmountedVolumePaths(
  { volumeMounts = [] }: Container,
  volumes: readonly string[] = [],
): readonly string[] {
  const covered = new Set(["/", ...volumeMounts.map(({ mountPath }) => normalizePath(mountPath))]);
  return [...new Set(volumes.map(normalizePath))].filter((path) => !covered.has(path)).sort();
}

const needsClaims =
  "the leader replaces this pod with one that has claims; if it does not, delete the pod. The image's VOLUMEs are ";
const pathsSchema = z.array(z.string().startsWith("/").max(1_024)).max(imageVolumesMax);

/** `readVolumePaths` needs the list at the end, as JSON. */
export function needsClaimsMessage(paths: readonly string[]): string {
  return needsClaims + JSON.stringify(paths);
}

export interface ImageVolume {
  readonly container: string;
  readonly path: string;
}

/** The VOLUMEs for which the pod's containers wait. */
export function volumesAwaitingClaims({ spec, status }: Pod): readonly ImageVolume[] {
  return spec.containers.flatMap((container) => {
    const waiting = status.containerStatuses?.find(({ name }) => name === container.name)?.state.waiting;
    if (waiting?.reason !== needsClaimsReason) return [];
    const paths = pathsSchema.safeParse(waiting.volumePaths ?? readVolumePaths(waiting.message)).data;
    return unmountedVolumePaths(container, paths).map((path) => ({
      container: container.name,
      path,
    }));
  });
}

/** Builds the pod condition that warns about data in the `unkept` VOLUMEs; undefined if that list is empty. */
export function dataLossCondition({ metadata }: Pod, unkept: readonly ImageVolume[]) {
  const [first] = unkept;
  if (first === undefined) return undefined;
  const paths = toOneLine(unkept.map(({ path }) => path).join(", "), 300);
  const loss = `the data in the image's VOLUME ${paths} is in no claim, and is lost when this pod is replaced`;
  const condition = { type: imageVolumesKeptCondition, status: "False" } as const;
  const mode = metadata.annotations?.[imageVolumesAnnotation];
  if (mode === "pod") {
    const message = `${loss}, because the old and the new pod of an update run at once. To keep it, remove \`order: start-first\` or mount a volume there`;
    return { ...condition, reason: "PodsOverlap", message };
  }
  const save = `bramble exec -n ${metadata.namespace} ${metadata.name} -c ${first.container} -- tar -C ${quote(toOneLine(first.path, 200))} -cf - . >data.tar`;
  // A pod without the annotation has a template that no apply has written. It gets claims with the first edit.
  const next = mode === undefined ? "" : "; the next pod gets an empty claim";
  const step = mode === undefined ? "choose Edit and Save on the application's page" : "delete the pod";
  const message = `${loss}${next}. To keep the data, save it with \`${save}\`, ${step}, and fill the new claim with \`bramble volume restore\``;
  return { ...condition, reason: startedWithoutClaims, message };
}
