/** Decides from the slice whether a run may use its claims. Pure. */
import type { SliceView } from "#agent/slice/slice-view.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { claimsOfPod } from "#api/pod-claims.ts";
import { ownBoardOf } from "#api/rules/volumes/per-board-claims.ts";
import { volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import { holdAnnotation } from "#api/volume-names.ts";
import { mountsData } from "#capabilities/volumes/contract/mounted-data.ts";
import type { RunHold } from "#capabilities/volumes/contract/run-holds.ts";
import { hadDirectory } from "#capabilities/volumes/contract/volume-creation.ts";

/** `pod` is bound to this board. The slice has all of the board's own claims, also those that the pod does not name. */
export function findDataObstacle(pod: Pod, slice: SliceView): RunHold | undefined {
  const message = explainTakenClaim(pod, slice) ?? explainAbsentClaim(pod, slice);
  return message === undefined ? undefined : { message, stopsRuns: true };
}

function explainTakenClaim(pod: Pod, slice: SliceView): string | undefined {
  for (const { metadata, spec } of slice.persistentVolumes) {
    const { namespace = "", name = "" } = spec.claimRef ?? {};
    if (!mountsData(pod, [{ namespace, name }])) continue;
    const claim = slice.claim(namespace, name);
    if ((claim?.metadata ?? metadata).deletionTimestamp !== undefined) return "its claim is being deleted";
    const hold = claim?.metadata.annotations?.[holdAnnotation];
    if (hold !== undefined) return `the claim ${name} is held (${hold})`;
  }
  return undefined;
}

/** The texts name no board, so that the job's status has one entry for all boards. */
function explainAbsentClaim(pod: Pod, slice: SliceView): string | undefined {
  for (const { name } of claimsOfPod(pod)) {
    const volumeName = name.slice(0, -`.${pod.spec.nodeName}`.length);
    const claim = slice.claim(pod.metadata.namespace ?? "", name);
    if (claim === undefined || ownBoardOf(claim) !== pod.spec.nodeName)
      return `the board has no volume ${volumeName}: start the service that has it there, or choose other boards for the job`;
    // The service gives a new volume its first files and its owner, so a run never creates one.
    const volume = volumeOfClaim(claim, (named) => slice.persistentVolume(named));
    if (volume === undefined || !hadDirectory(volume))
      return `the board's volume ${volumeName} has no data yet: its service must start there first`;
  }
  return undefined;
}
