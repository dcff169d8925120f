/** Preserves the data that a Compose service writes to its image's `VOLUME`s. Imported when first needed. */

import { join } from "node:path";
import type { AgentContext } from "#agent/agent-context.ts";
import { findLatestContainer, label, observePod } from "#agent/pod/observed-pod.ts";
import { volumeImageSource } from "#agent/pod/pod-image.ts";
import { podDirectory } from "#agent/pod/pod-mounts.ts";
import { StepError } from "#agent/pod/step-error.ts";
import type { EngineImage, RuntimeMount } from "#agent/ports/runtime.ts";
import { makeDirectory } from "#agent/volumes/make-path.ts";
import { pathExists } from "#agent/volumes/path-exists.ts";
import type { Container } from "#api/kinds/container.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { contentVersion } from "#lib/content-version.ts";
import {
  imageVolumePrefix,
  imageVolumesAnnotation,
  imageVolumesMax,
  needsClaimsMessage,
  needsClaimsReason,
  normalizePath,
  unmountedVolumePaths,
} from "../contract/image-volumes.ts";
import { fillVolume } from "./fill-volume.ts";

/** Drops claim mounts at paths that are no longer VOLUMEs, as Docker Compose does. They would hide image files. */
export function withoutFormerVolumes(container: Container, { volumes = [] }: EngineImage): Container {
  const paths = new Set(volumes.map(normalizePath));
  const volumeMounts = (container.volumeMounts ?? []).filter(
    ({ name, mountPath }) => !name.startsWith(imageVolumePrefix) || paths.has(mountPath),
  );
  return { ...container, volumeMounts };
}

/**
 * Returns mounts for the VOLUMEs that the pod does not mount: directories that last as long as the pod. Throws
 * `StepError` instead if the container has not run yet and can get claims; the leader then replaces the pod.
 */
export async function imageVolumeMounts(
  pod: Pod,
  container: Container,
  image: EngineImage,
  context: AgentContext,
  signal: AbortSignal,
): Promise<RuntimeMount[]> {
  const { runtime, archiver } = context;
  const { uid = "", annotations } = pod.metadata;
  const paths = unmountedVolumePaths(container, image.volumes);
  if (paths.length === 0) return [];
  const previous = findLatestContainer(
    observePod(uid, await runtime.list(`${label.uid}=${uid}`)),
    "app",
    container.name,
  );
  const volumeNameForPath = (path: string) =>
    `${imageVolumePrefix}${contentVersion(`${container.name} ${path}`).slice(0, 12)}`;
  const hostDirectoryForPath = (path: string) => join(podDirectory(uid, context), "volumes", volumeNameForPath(path));
  const hasRun =
    previous !== undefined || (await Promise.all(paths.map(hostDirectoryForPath).map(pathExists))).includes(true);
  // The leader does not know a fallback pod that the board started, so it cannot give that pod claims.
  const isStandIn = context.savedImage !== undefined;
  if (!hasRun && !isStandIn && annotations?.[imageVolumesAnnotation] === "claims") {
    const volumePaths = paths.slice(0, imageVolumesMax);
    throw new StepError(needsClaimsReason, needsClaimsMessage(volumePaths), {
      isPassing: true,
      needs: { volumePaths },
    });
  }
  const mounts: RuntimeMount[] = [];
  for (const path of paths) {
    const source = hostDirectoryForPath(path);
    // A container that was started without this mount has its data in an engine volume, which is removed with it.
    const files = () =>
      previous === undefined
        ? volumeImageSource(pod, context, signal).files(image.id, volumeNameForPath(path), path)
        : runtime.files(previous.id, signal, path);
    await makeDirectory(source, 0o777);
    if (archiver !== undefined) await fillVolume(source, files, archiver, signal);
    mounts.push({ source, target: path, readOnly: false });
  }
  return mounts;
}
