/** Replaces volumes by file systems in memory that belong to one run of a container: for `tmpfs`, and for files with owners. */
import { join } from "node:path";
import type { AgentContext } from "#agent/agent-context.ts";
import type { ChangedMounts } from "#agent/pod/pod-hooks.ts";
import { podDirectory } from "#agent/pod/pod-mounts.ts";
import type { RuntimeMount } from "#agent/ports/runtime.ts";
import { makeDirectories, makeDirectory } from "#agent/volumes/make-path.ts";
import { subPathNames } from "#agent/volumes/open-sub-path.ts";
import type { Container, VolumeMount } from "#api/kinds/container.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { quantityValue } from "#api/meta/quantity.ts";
import { ownValue } from "#lib/own-value.ts";
import { fileAccessAnnotation, tmpfsOptionsAnnotation } from "../contract/mount-settings.ts";
import { isFileVolume, prepareNamedVolume } from "./claim-contents.ts";
import { copyFiles } from "./copy-files.ts";
import { readValidAnnotation } from "./valid-annotation.ts";

/** Discards the file systems of the container's last run, and mounts new ones. Throws `StepError`. */
export async function addPrivateMounts(pod: Pod, container: Container, context: AgentContext): Promise<ChangedMounts> {
  const directory = join(podDirectory(pod.metadata.uid ?? "", context), "private-mounts", container.name);
  await context.mounts.unmountBelow(directory);
  const volumeMounts: VolumeMount[] = [];
  const mounts: RuntimeMount[] = [];
  for (const [index, mount] of (container.volumeMounts ?? []).entries()) {
    const replaced = await replaceMount(pod, mount, join(directory, `${index}`), context);
    if (replaced === undefined) volumeMounts.push(mount);
    else mounts.push({ ...replaced, target: join("/", mount.mountPath) });
  }
  return { container: { ...container, volumeMounts }, mounts };
}

async function replaceMount(pod: Pod, mount: VolumeMount, place: string, context: AgentContext) {
  const volume = pod.spec.volumes?.find(({ name }) => name === mount.name);
  if (volume === undefined || mount.subPathExpr) return undefined;
  const options = ownValue(readValidAnnotation(pod, tmpfsOptionsAnnotation), volume.name);
  if (options !== undefined && volume.emptyDir?.medium === "Memory" && !mount.subPath) {
    const { sizeLimit } = volume.emptyDir;
    const sizeBytes = sizeLimit === undefined ? undefined : quantityValue(sizeLimit);
    await makeDirectories(place, 0o700);
    await context.mounts.mountMemory(place, { sizeBytes, mode: "1777", options });
    return { source: place, readOnly: mount.readOnly === true };
  }
  const access = ownValue(readValidAnnotation(pod, fileAccessAnnotation), volume.name);
  if (access === undefined || !isFileVolume(volume)) return undefined;
  const copy = join(place, "files");
  await makeDirectories(place, 0o700);
  await context.mounts.mountMemory(place, { sizeBytes: undefined, mode: "0700" });
  await makeDirectory(copy, 0o755);
  await copyFiles(await prepareNamedVolume(pod, volume, context), copy, { access, recordsIn: place });
  // The copy has no links, and no container can write to it. So this path cannot lead out of it.
  return { source: join(copy, ...subPathNames(mount.subPath ?? "")), readOnly: true };
}
