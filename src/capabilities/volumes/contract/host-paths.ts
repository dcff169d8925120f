/** The paths of boards that applications write to: `hostPath`s, and volumes that were created by hand. */

import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { containersOf, isPodFinished } from "#api/kinds/pod-state.ts";
import type { Volume } from "#api/kinds/volume.ts";
import { claimsOfPod } from "#api/pod-claims.ts";
import { asApplicationDataPath } from "#api/rules/volumes/data-path.ts";
import { boardLabel } from "#api/volume-names.ts";

export interface BoardPath {
  readonly board: string;
  /** An absolute path without a trailing slash. */
  readonly path: string;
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
