/** The paths of a pod's files on the board, and in its containers. */

import { join } from "node:path";
import type { Container, VolumeMount } from "#api/kinds/container.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { claimOfVolume } from "#api/pod-claims.ts";
import type { AgentContext } from "../agent-context.ts";
import type { RuntimeDevice, RuntimeMount } from "../ports/runtime.ts";
import { type ClaimVolume, claimVolumeOf } from "../volumes/claim-driver.ts";
import { imageMount } from "../volumes/image-volume.ts";
import { prepareVolume, type VolumeContext } from "../volumes/prepare-volume.ts";
import { clearSubPathMounts, containerSubPathDirectory, mountSubPath } from "../volumes/sub-path.ts";
import type { PodPlace } from "./downward-api.ts";
import { expandVariables, missingVariable } from "./expand.ts";
import { hasOwnHostname, hasOwnHosts } from "./pod-files.ts";
import { volumeImageSource } from "./pod-image.ts";
import { configError } from "./step-error.ts";
import { mountTerminationMessage } from "./termination-messages.ts";

export interface ContainerAttempt {
  readonly container: Container;
  readonly attempt: number;
}

/**
 * The mounts of a container: its files in /etc, and its volumes, which are created or updated first. Throws `StepError`
 * that names a missing object.
 */
export async function prepareMounts(
  pod: Pod,
  { container, attempt }: ContainerAttempt,
  variables: ReadonlyMap<string, string>,
  context: AgentContext,
): Promise<RuntimeMount[]> {
  const directory = podDirectory(pod.metadata.uid ?? "", context);
  const mounts: RuntimeMount[] = [
    { source: join(directory, "resolv.conf"), target: "/etc/resolv.conf", readOnly: false },
    await mountTerminationMessage(directory, container, attempt),
  ];
  if (hasOwnHosts(pod)) mounts.push({ source: join(directory, "hosts"), target: "/etc/hosts", readOnly: false });
  if (hasOwnHostname(pod)) {
    const readOnly = container.securityContext?.readOnlyRootFilesystem === true;
    mounts.push({ source: join(directory, "hostname"), target: "/etc/hostname", readOnly });
  }
  const places = containerSubPathDirectory(directory, container.name);
  await clearSubPathMounts(places, context.mounts);
  for (const [index, mount] of (container.volumeMounts ?? []).entries()) {
    const { name, mountPath, readOnly, subPath, subPathExpr } = mount;
    const volume = pod.spec.volumes?.find((one) => one.name === name);
    if (volume === undefined) throw configError(`the pod has no volume ${name}`);
    const claimed = claimVolumeOf(pod, volume, context.slice(), context.claims);
    if (claimed?.isDevice) throw wrongVolumeModeError(name, claimed, "volumeMounts");
    const source = await prepareVolume(
      pod,
      volume,
      context.slice(),
      podFieldValues(pod, context),
      volumeContext(pod, context),
    );
    const missing = missingVariable(subPathExpr ?? "", variables);
    if (missing !== undefined) throw configError(`missing value for "${missing}" in subPathExpr of ${mountPath}`);
    const below = subPathExpr === undefined ? subPath : expandVariables(subPathExpr, variables);
    const isFixed = volume.image ?? volume.configMap ?? volume.secret ?? volume.projected ?? volume.downwardAPI;
    const mounted = volume.image && (await imageMount(source, below));
    mounts.push({
      source:
        mounted !== undefined || below === undefined
          ? source
          : await mountSubPath(source, below, join(places, `${index}`), context.mounts),
      target: mountPath.startsWith("/") ? mountPath : `/${mountPath}`,
      readOnly: readOnly === true || isFixed !== undefined || volume.persistentVolumeClaim?.readOnly === true,
      // A `subPath` is mounted separately from its volume. Mounts below that path in the volume do not appear in the
      // container.
      ...(below === undefined && submountOptions(mount)),
      ...mounted,
    });
  }
  // A volume of the pod replaces a generated file, such as `/etc/hosts`, at the same path.
  return [...new Map(mounts.map((mount) => [mount.target, mount])).values()];
}

/** Returns the devices for a container's block volumes. */
export async function devicesOf(pod: Pod, container: Container, context: AgentContext): Promise<RuntimeDevice[]> {
  const devices: RuntimeDevice[] = [];
  for (const { name, devicePath } of container.volumeDevices ?? []) {
    const volume = pod.spec.volumes?.find((one) => one.name === name);
    const claim = volume && claimOfVolume(pod, volume);
    const claimed = claim && context.claims?.volumeOf(pod, claim, context.slice());
    if (claim === undefined || claimed === undefined) throw configError(`the pod has no claim in a volume ${name}`);
    if (claimed.spec.volumeMode !== "Block") throw wrongVolumeModeError(name, claimed, "volumeDevices");
    devices.push({ source: await claimed.findDevice(), target: devicePath, readOnly: claim.readOnly });
  }
  return devices;
}

function wrongVolumeModeError(volume: string, { spec }: ClaimVolume, field: string) {
  return configError(`volume ${volume} has volumeMode ${spec.volumeMode}, but is specified in ${field}`);
}

/** Returns the propagation and read-only options for mounts below a volume. */
function submountOptions({ mountPropagation, recursiveReadOnly }: VolumeMount): Partial<RuntimeMount> {
  return {
    ...(mountPropagation === "HostToContainer" && { propagation: "toContainer" }),
    ...(mountPropagation === "Bidirectional" && { propagation: "both" }),
    ...(recursiveReadOnly === "IfPossible" && { readOnlyBelow: "ifPossible" }),
    ...(recursiveReadOnly === "Enabled" && { readOnlyBelow: "always" }),
  };
}

export function podDirectory(uid: string, context: AgentContext): string {
  return join(context.podsDirectory, uid);
}

export function volumeContext(pod: Pod, context: AgentContext, signal?: AbortSignal): VolumeContext {
  const { mounts, tokens, cloneRepository, claims, podsDirectory } = context;
  return {
    images: volumeImageSource(pod, context, signal ?? new AbortController().signal),
    mounts,
    engine: context.runtime.engine,
    tokens,
    cloneRepository,
    signal,
    claims,
    podVolumes: join(podsDirectory, pod.metadata.uid ?? "", "volumes"),
  };
}

/** The values of fields that depend on the board, for `fieldRef`. */
export function podFieldValues(pod: Pod, context: AgentContext): PodPlace {
  const { hostAddress, apiAddress, allocatable } = context.board();
  const own = context.addresses.addressOf(pod.metadata.uid ?? "");
  return { hostAddress, apiAddress, allocatable, podAddress: pod.spec.hostNetwork === true ? hostAddress : own };
}
