/** Fills claims with the files that a pod's annotations request. The module is imported when first needed. */

import type { AgentContext } from "#agent/agent-context.ts";
import { volumeImageSource } from "#agent/pod/pod-image.ts";
import { podFieldValues, volumeContext } from "#agent/pod/pod-mounts.ts";
import { configError } from "#agent/pod/step-error.ts";
import { prepareVolume } from "#agent/volumes/prepare-volume.ts";
import type { Container } from "#api/kinds/container.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { Volume } from "#api/kinds/volume.ts";
import { claimOfVolume } from "#api/pod-claims.ts";
import { ownValue } from "#lib/own-value.ts";
import { annotationItems, copyAnnotation, fillAnnotation } from "../contract/annotations.ts";
import { fileAccessAnnotation } from "../contract/mount-settings.ts";
import { copyFiles } from "./copy-files.ts";
import { fillVolume } from "./fill-volume.ts";
import { readValidAnnotation } from "./valid-annotation.ts";

/** Fills the empty claims that the pod's annotation names. Their directories must exist. Throws `StepError`. */
export async function fillClaims(
  pod: Pod,
  container: Container,
  imageId: string,
  context: AgentContext,
  signal: AbortSignal,
): Promise<void> {
  const names = annotationItems(pod.metadata, fillAnnotation);
  for (const { name, mountPath, subPath, subPathExpr } of container.volumeMounts ?? []) {
    const volume = pod.spec.volumes?.find((one) => one.name === name && names.includes(name));
    const claim = volume && claimOfVolume(pod, volume);
    if (claim === undefined || claim.readOnly || subPath || subPathExpr || context.archiver === undefined) continue;
    const directory = context.claims?.volumeOf(pod, claim, context.slice()).ownDirectory;
    const files = () => volumeImageSource(pod, context, signal).files(imageId, name, mountPath);
    if (directory !== undefined) await fillVolume(directory, files, context.archiver, signal);
  }
}

/** Copies files into the container's claims, as the pod's annotation specifies. Throws `StepError`. */
export async function copyIntoClaims(pod: Pod, container: Container, context: AgentContext): Promise<void> {
  for (const item of annotationItems(pod.metadata, copyAnnotation)) {
    const [source, target] = item.split("=").map((name) => pod.spec.volumes?.find((one) => one.name === name));
    if (!source || !isFileVolume(source) || !target?.persistentVolumeClaim || target.persistentVolumeClaim.readOnly)
      throw configError(
        `${copyAnnotation} must name a volume with a ConfigMap or Secret, "=", and one with a writable claim`,
      );
    if (!container.volumeMounts?.some(({ name }) => name === target.name)) continue;
    const access = ownValue(readValidAnnotation(pod, fileAccessAnnotation), source.name);
    const files = await prepareNamedVolume(pod, source, context);
    await copyFiles(files, await prepareNamedVolume(pod, target, context), { access });
  }
}

export function isFileVolume({ configMap, secret, projected }: Volume): boolean {
  return (configMap ?? secret ?? projected) !== undefined;
}

/** Creates or updates a volume of the pod, and returns its path on the board. */
export function prepareNamedVolume(pod: Pod, volume: Volume, context: AgentContext): Promise<string> {
  return prepareVolume(pod, volume, context.slice(), podFieldValues(pod, context), volumeContext(pod, context));
}
