/** Lists the places on a board where its workloads keep data. Pure. */
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { Pod } from "#api/kinds/pod.ts";

export interface DataPath {
  readonly path: string;
  /** The pod or volume that uses the path, as shown in messages, such as `the pod home/mosquitto`. */
  readonly user: string;
  readonly isReadOnly: boolean;
}

/** Omits volumes with a relative path, because they lie in the board's data directory. */
export function listDataPaths(pods: Iterable<Pod>, volumes: readonly PersistentVolume[]): readonly DataPath[] {
  const ofVolumes = volumes.flatMap(({ metadata, spec }) => {
    const path = (spec.local ?? spec.hostPath)?.path;
    return path?.startsWith("/") ? [{ path, user: `the volume ${metadata.name}`, isReadOnly: false }] : [];
  });
  return [...ofVolumes, ...Array.from(pods).flatMap(mountedHostPaths)];
}

function mountedHostPaths({ metadata, spec }: Pod): readonly DataPath[] {
  const mounts = [...spec.containers, ...(spec.initContainers ?? [])].flatMap(({ volumeMounts = [] }) => volumeMounts);
  const user = `the pod ${metadata.namespace}/${metadata.name}`;
  return (spec.volumes ?? []).flatMap(({ name, hostPath }) =>
    mounts.flatMap((mount) =>
      hostPath === undefined || mount.name !== name
        ? []
        : [{ path: `${hostPath.path}/${mount.subPath ?? ""}`, user, isReadOnly: mount.readOnly === true }],
    ),
  );
}
