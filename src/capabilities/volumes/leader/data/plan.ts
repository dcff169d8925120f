/** Decides what the fleet records of a volume's directory: that it exists, and how far its data has got. Pure. */
import type { Position } from "#api/kinds/data-position.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import type { StorageClass } from "#api/kinds/storage/storage-class.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { claimsOfPod } from "#api/pod-claims.ts";
import { readHold } from "../../contract/claim-holds.ts";
import type { DataInstance } from "../../contract/data-instances.ts";
import { byProgress, comparePositions, isAhead, mayReplace } from "../../contract/position.ts";
import { readTrashTimeAnnotation, trashTimeAnnotation } from "../../contract/trash-time.ts";
import { beginWithAnnotation, createdAnnotation } from "../../contract/volume-names.ts";
import type { VolumeReport } from "../../contract/volume-report.ts";

export interface VolumeFacts {
  readonly volume: PersistentVolume;
  /** The volume's board, according to the PersistentVolume's label. */
  readonly board: string;
  readonly claim: PersistentVolumeClaim | undefined;
  readonly storageClass: StorageClass | undefined;
  /** The pods that use the claim. */
  readonly pods: readonly Pod[];
  /** The reports of all boards that have a Node; undefined for an unreadable one. */
  readonly reports: ReadonlyMap<string, VolumeReport | undefined>;
  /** The known instances of the volume's data, best first. */
  readonly instances: readonly DataInstance[];
  /** True from the replacement of the volume's board until its successor reports. */
  readonly isReplaced: boolean;
  /** The boards that report a promotion as a standby. The planner of copies decides on their data. */
  readonly standbysWithOwnData: readonly string[];
}

/** The volume's annotations that have to change; `null` removes one. */
export function planAnnotations(facts: VolumeFacts): Readonly<Record<string, string | null>> {
  const { name, annotations = {} } = facts.volume.metadata;
  const order = annotations[beginWithAnnotation];
  const answer = facts.reports.get(facts.board)?.begun.find(({ volume, id }) => volume === name && id === order);
  const trashTime = chooseTrashTime(facts);
  return {
    ...(annotations[createdAnnotation] === undefined && mayHaveHadDirectory(facts) && { [createdAnnotation]: "true" }),
    ...(answer !== undefined && answer.problem === undefined && { [beginWithAnnotation]: null }),
    ...(trashTime !== annotations[trashTimeAnnotation] && { [trashTimeAnnotation]: trashTime ?? null }),
  };
}

/** Whether the volume may have had a directory. Removed and replaced boards may not have reported it. */
function mayHaveHadDirectory({ volume, board, pods, reports, isReplaced }: VolumeFacts): boolean {
  const hasStarted = ({ spec, status }: Pod) =>
    spec.nodeName === board &&
    [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])].some(
      ({ containerID }) => containerID !== undefined,
    );
  // Ignores finished pods, which may have used an earlier, deleted claim of the same name.
  const isUsed = pods.some((pod) => !isPodFinished(pod) && hasStarted(pod));
  return !reports.has(board) || isReplaced || reports.get(board)?.created.includes(volume.metadata.name) || isUsed;
}

/** Chooses the volume's time in the trash: zero if it is ephemeral, unchanged while its class or claim is missing. */
function chooseTrashTime({ volume, claim, storageClass, pods }: VolumeFacts): string | undefined {
  const present = volume.metadata.annotations?.[trashTimeAnnotation];
  if (claim === undefined) return present;
  if (controllerOf(claim)?.kind !== "Pod")
    return storageClass === undefined ? present : readTrashTimeAnnotation(storageClass);
  // Checks the pod's volumes, because `whenScaled: Delete` also makes a StatefulSet's pod own its claim.
  const isEphemeral = pods.flatMap(claimsOfPod).some((each) => each.isEphemeral && each.name === claim.metadata.name);
  return isEphemeral ? "0s" : present;
}

/** True from the halt of an operation to its end, because an undo first removes the problem from the hold. */
export function needsReplacedData({ volume, claim }: VolumeFacts): boolean {
  const owner = claim && readHold(claim)?.owner;
  return owner?.claims !== undefined && (owner.problem !== undefined || volume.status.keepsReplacedData === true);
}

/**
 * The position that the fleet remembers: the furthest of the volume's board, or that of a stray directory of the same
 * data which the volume may not replace. The board then keeps new pods from starting.
 */
export function choosePosition(facts: VolumeFacts): Position | undefined {
  const { volume, board, reports, instances, standbysWithOwnData } = facts;
  const own = reports.get(board)?.positions.find((entry) => entry.volume === volume.metadata.name);
  const reported = own?.behind === undefined ? own?.position : undefined;
  const remembered = volume.status.position;
  // A clone reports before it has got its slice, and does not know yet that it is behind.
  const furthest = remembered === undefined || isAhead(reported, remembered) ? reported : remembered;
  if (furthest === undefined) return undefined;
  const strays = instances.filter(({ kind, board }) => kind === "stray" && !standbysWithOwnData.includes(board ?? ""));
  const related = strays.flatMap(({ position }) => (position?.lineage === furthest.lineage ? [position] : []));
  // Two strays that have diverged must not take turns, because each turn is a write.
  const isOfStray = related.some((position) => comparePositions(position, furthest) === "same");
  const rivals = related.filter((one) => (isOfStray ? isAhead(one, furthest) : !mayReplace(furthest, one)));
  return rivals.sort(byProgress)[0] ?? furthest;
}
