/** Creates a pod's volumes of all types on the board. */
import { chmod, stat } from "node:fs/promises";
import { join } from "node:path";
import type { Pod } from "#api/kinds/pod.ts";
import type { Volume, VolumeProjection } from "#api/kinds/volume.ts";
import { quantityValue } from "#api/meta/quantity.ts";
import type { EngineName } from "#lib/engines.ts";
import type { PodPlace } from "../pod/downward-api.ts";
import type { CloneRepository, Mounts } from "../ports/files.ts";
import type { SliceView } from "../slice/slice-view.ts";
import type { PodTokens } from "../tokens/pod-tokens.ts";
import { type ClaimDriver, claimVolumeOf } from "./claim-driver.ts";
import { prepareGitVolume } from "./git-volume.ts";
import { prepareHostPath, resolveHostPath } from "./host-path.ts";
import { type ImageSource, prepareImageVolume } from "./image-volume.ts";
import { makeDirectory } from "./make-path.ts";
import { mountNfsVolume } from "./nfs-volume.ts";
import { publishFiles, readPublished } from "./publish-files.ts";
import { failedMountError, volumeFiles } from "./volume-files.ts";

export interface VolumeContext {
  readonly claims?: Pick<ClaimDriver, "volumeOf"> | undefined;
  readonly mounts: Mounts;
  readonly engine?: EngineName;
  /** Aborts a running file copy or download. */
  readonly signal?: AbortSignal | undefined;
  readonly tokens: Pick<PodTokens, "tokenFor">;
  /** Clones Git repositories. If undefined, `gitRepo` volumes are refused. */
  readonly cloneRepository?: CloneRepository | undefined;
  /** Provides images. If undefined, `image` volumes are refused. */
  readonly images?: ImageSource;
  /** The existing directory for the pod's volumes: `<data directory>/pods/<uid>/volumes`. */
  readonly podVolumes: string;
}

/**
 * Creates the volume or updates its files, and returns its path on the board. For an image that the engine itself can
 * mount, that is a file with the id of the image. Idempotent. Throws `StepError`
 * (`FailedMount`) that names a missing object.
 */
export async function prepareVolume(
  pod: Pod,
  volume: Volume,
  slice: SliceView,
  place: PodPlace,
  context: VolumeContext,
): Promise<string> {
  const directory = join(context.podVolumes, volume.name);
  const group = pod.spec.securityContext.fsGroup;
  const tokens = await currentTokens(pod, volume, directory, context);
  const files = volumeFiles(pod, volume, slice, place, tokens);
  if (files !== undefined) {
    await makeDirectory(directory, 0o755);
    if (holdsSecrets(volume)) await context.mounts.mountMemory(directory, { sizeBytes: undefined, mode: "0755" });
    // Set the mode again, in case the power failed right after the directory was created. The container's user must be
    // able to read it; only root can enter the directories above.
    else if (((await stat(directory)).mode & 0o777) !== 0o755) await chmod(directory, 0o755);
    await publishFiles(directory, files, group);
    return directory;
  }
  if (volume.emptyDir !== undefined) return prepareEmptyDir(directory, volume.emptyDir, context);
  if (volume.hostPath !== undefined) {
    const path = await resolveHostPath(volume.hostPath.path, context.engine);
    await prepareHostPath(path, volume.hostPath.type, context.mounts);
    return path;
  }
  const claimed = claimVolumeOf(pod, volume, slice, context.claims);
  if (claimed !== undefined) return claimed.prepare(directory, context.signal);
  if (volume.nfs !== undefined) return mountNfsVolume(volume.nfs, [], directory, context.mounts);
  const { images } = context;
  if (volume.image !== undefined && images !== undefined)
    return prepareImageVolume(directory, volume.image, { ...context, images });
  if (volume.gitRepo !== undefined) return prepareGitVolume(directory, volume.gitRepo, context);
  throw failedMountError("volumes of this type are not supported: boards have no driver for them");
}

/** Whether the volume's data must not be written to disk. */
function holdsSecrets(volume: Volume): boolean {
  const { secret, projected } = volume;
  const isSecret = (source: VolumeProjection) => (source.secret ?? source.serviceAccountToken) !== undefined;
  return secret !== undefined || (projected?.sources ?? []).some(isSecret);
}

/** Returns the volume's tokens by path. If no new token is available, returns the old one, if any. */
async function currentTokens(
  pod: Pod,
  volume: Volume,
  directory: string,
  { tokens }: VolumeContext,
): Promise<ReadonlyMap<string, string>> {
  const found = new Map<string, string>();
  for (const { serviceAccountToken: source } of volume.projected?.sources ?? []) {
    if (source === undefined) continue;
    const held = await readPublished(directory, source.path);
    const token = await tokens.tokenFor(pod, volume.name, source, held);
    if (token !== undefined) found.set(source.path, token);
  }
  return found;
}

async function prepareEmptyDir(
  directory: string,
  { medium, sizeLimit }: NonNullable<Volume["emptyDir"]>,
  context: VolumeContext,
): Promise<string> {
  await makeDirectory(directory, 0o777);
  if (medium === "Memory") {
    const sizeBytes = sizeLimit === undefined ? undefined : quantityValue(sizeLimit);
    await context.mounts.mountMemory(directory, { sizeBytes, mode: "0777" });
  }
  return directory;
}
