/** The paths of boards that applications write to: `hostPath`s, and volumes that were created by hand. */

import type { PersistentVolume } from "../../../api/kinds/persistent-volume.ts";
import type { Pod } from "../../../api/kinds/pod.ts";
import { containersOf, isPodFinished } from "../../../api/kinds/pod-state.ts";
import type { Volume } from "../../../api/kinds/volume.ts";
import { claimsOfPod } from "../../../api/pod-claims.ts";
import { boardLabel } from "../../../api/volume-names.ts";
import { isWithin } from "../../../lib/is-within.ts";

export interface BoardPath {
  readonly board: string;
  /** An absolute path without a trailing slash. */
  readonly path: string;
}

/** System directories. Neither they nor their subdirectories hold application data. */
const systemTrees = [
  "/dev",
  "/proc",
  "/sys",
  "/run",
  "/var/run",
  "/var/lock",
  "/tmp/.X11-unix",
  "/bin",
  "/sbin",
  "/lib",
  "/usr/bin",
  "/usr/sbin",
  "/usr/lib",
  "/usr/src",
  "/usr/share/zoneinfo",
  "/boot",
  "/etc/localtime",
  "/etc/timezone",
  "/etc/machine-id",
  "/etc/hosts",
  "/etc/hostname",
  "/etc/resolv.conf",
  "/etc/os-release",
  "/etc/ssl/certs",
  "/var/lib/dbus",
  "/var/log/pods",
  "/var/log/containers",
  "/var/log/journal",
  "/var/lib/bramble",
  "/var/lib/kubelet",
  "/var/lib/docker",
  "/var/lib/containerd",
  "/var/lib/containers",
];
/** Tools mount these directories to inspect the board. Directories below them may have data. */
const systemDirectories = ["/", "/etc", "/usr", "/var", "/var/lib", "/var/log", "/tmp"];
const specialTypes = ["Socket", "CharDevice", "BlockDevice"];

/** Removes `.` and extra slashes from a path. Returns undefined if the path is relative or contains `..`. */
export function normalizeAbsolutePath(path: string): string | undefined {
  const names = path.split("/").filter((name) => name !== "" && name !== ".");
  return path.startsWith("/") && !names.includes("..") ? `/${names.join("/")}` : undefined;
}

/** The path of a `hostPath` that can hold data, if a container of the pod may write to it. */
export function writableHostPath(pod: Pick<Pod, "spec">, { name, hostPath }: Volume): string | undefined {
  if (hostPath === undefined) return undefined;
  const isWritten = containersOf(pod).some(({ volumeMounts = [] }) =>
    volumeMounts.some((mount) => mount.name === name && mount.readOnly !== true),
  );
  return isWritten ? asApplicationDataPath(hostPath.path, hostPath.type) : undefined;
}

/** Lists the hostPaths that the pod may write to; none if the pod is not scheduled. */
export function writableHostPaths(pod: Pod): BoardPath[] {
  const { nodeName: board, volumes = [] } = pod.spec;
  if (board === undefined) return [];
  return Array.from(new Set(volumes.flatMap((volume) => writableHostPath(pod, volume) ?? [])), (path) => ({
    board,
    path,
  }));
}

/** The paths of a manually created volume: on the one board that it names, or else on the boards of its pods. */
export function findManualVolumePaths({ metadata, spec }: PersistentVolume, pods: Iterable<Pod>): BoardPath[] {
  const isOwn = metadata.labels?.[boardLabel] !== undefined;
  const path = isOwn
    ? undefined
    : asApplicationDataPath((spec.hostPath ?? spec.local)?.path ?? "", spec.hostPath?.type);
  if (path === undefined || spec.volumeMode === "Block") return [];
  const named = (spec.nodeAffinity?.required?.nodeSelectorTerms ?? [])
    .flatMap(({ matchExpressions = [] }) => matchExpressions)
    .flatMap(({ key, operator, values = [] }) => (key === "kubernetes.io/hostname" && operator === "In" ? values : []));
  const users = Array.from(pods).filter(
    (pod) =>
      pod.metadata.namespace === spec.claimRef?.namespace &&
      claimsOfPod(pod).some(({ name, readOnly }) => name === spec.claimRef?.name && !readOnly),
  );
  const used = users.flatMap((pod) => pod.spec.nodeName ?? []);
  const boards = used.length === 0 && named.length === 1 ? named : used;
  return Array.from(new Set(boards), (board) => ({ board, path }));
}

/** Finds the board's unfinished pods that mount a matching path, as a `hostPath` or through a claim. */
export function findPodsMountingPath(
  board: string,
  matches: (path: string) => boolean,
  pods: readonly Pod[],
  volumes: readonly PersistentVolume[],
): Pod[] {
  const isMatch = (text: string | undefined) => {
    const path = asApplicationDataPath(text ?? "", undefined);
    return path !== undefined && matches(path);
  };
  const claims = volumes.flatMap(({ spec }) =>
    isMatch((spec.hostPath ?? spec.local)?.path) ? (spec.claimRef ?? []) : [],
  );
  const hasClaim = (pod: Pod) =>
    claimsOfPod(pod).some((used) =>
      claims.some(({ namespace, name }) => namespace === pod.metadata.namespace && name === used.name),
    );
  return pods
    .filter((pod) => pod.spec.nodeName === board && !isPodFinished(pod))
    .filter((pod) => hasClaim(pod) || pod.spec.volumes?.some(({ hostPath }) => isMatch(hostPath?.path)) === true);
}

/** Returns the normalized path, unless it belongs to the system. */
export function asApplicationDataPath(text: string, type: string | undefined): string | undefined {
  const path = normalizeAbsolutePath(text);
  if (path === undefined || specialTypes.includes(type ?? "") || /\.sock(et)?$/.test(path)) return undefined;
  return systemDirectories.includes(path) || systemTrees.some((tree) => isWithin(path, tree)) ? undefined : path;
}
