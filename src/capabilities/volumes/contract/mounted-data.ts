/** Tells whether a pod's volume leads to given data, under whichever name the pod mounts it. Pure. */

import type { Pod } from "#api/kinds/pod.ts";
import type { Volume } from "#api/kinds/volume.ts";
import { claimOfVolume } from "#api/pod-claims.ts";
import { asApplicationDataPath } from "#api/rules/volumes/data-path.ts";
import { namePerBoardClaim } from "#api/rules/volumes/per-board-claims.ts";
import { isWithin } from "#lib/is-within.ts";
import { formerFolderOfNamespace, formerFoldersRoot } from "#migrations/contract/former-folders.ts";
import type { ClaimName } from "./claim-groups.ts";
import type { DataToPause } from "./volume-access.ts";

export function leadsToData(pod: Pod, volume: Volume, data: readonly DataToPause[]): boolean {
  return data.some((each) => (typeof each === "function" ? each(pod, volume) : leadsToClaim(pod, volume, each)));
}

export function mountsData(pod: Pod, data: readonly DataToPause[]): boolean {
  return (pod.spec.volumes ?? []).some((volume) => leadsToData(pod, volume, data));
}

/** Selects the `hostPath` volumes at, above or below the path, also read-only ones. */
export function matchMountsNear(path: string): DataToPause {
  return (_, { hostPath }) => {
    const mounted = hostPath && asApplicationDataPath(hostPath.path, hostPath.type);
    return mounted !== undefined && overlaps(mounted, path);
  };
}

/** A board's own claim is also reached through the folder that it has taken over, which is a link to it since. */
function leadsToClaim(pod: Pod, volume: Volume, { namespace, name }: ClaimName): boolean {
  const { hostPath } = volume;
  if (hostPath === undefined) return namespace === pod.metadata.namespace && name === claimOfVolume(pod, volume)?.name;
  const mounted = asApplicationDataPath(hostPath.path, hostPath.type);
  const suffix = namePerBoardClaim("", pod.spec.nodeName ?? "");
  if (mounted === undefined || !isWithin(mounted, formerFoldersRoot) || !name.endsWith(suffix)) return false;
  return overlaps(mounted, `${formerFolderOfNamespace(namespace)}/${name.slice(0, -suffix.length)}`);
}

/** The claim that a `hostPath` on this board leads into, if that claim exists. */
export function nameClaimBehindPath({ hostPath }: Volume, board: string): ClaimName | undefined {
  const mounted = hostPath && asApplicationDataPath(hostPath.path, hostPath.type);
  if (mounted === undefined || !isWithin(mounted, formerFoldersRoot)) return undefined;
  const [namespace = "", volume] = mounted.slice(formerFoldersRoot.length + 1).split("/");
  return volume === undefined ? undefined : { namespace, name: namePerBoardClaim(volume, board) };
}

function overlaps(one: string, other: string): boolean {
  return isWithin(one, other) || isWithin(other, one);
}
