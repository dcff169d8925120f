/** When a volume's files may not be changed. The voter asks with the fleet's state, and the board with its slice. */
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import { isMoveUnderWay, isStatusOf } from "#api/kinds/volume-move.ts";
import { holdAnnotation } from "#api/volume-names.ts";
import { toOneLine } from "#lib/one-line.ts";
import { getCopyPlan, hasUnreadablePlan, unreadablePlanText } from "../copy-plan.ts";

/** Returns the cause and the remedy; undefined if the files may be changed. */
export function explainBusyVolume(
  volume: PersistentVolume,
  claim: PersistentVolumeClaim | undefined,
): string | undefined {
  if (hasUnreadablePlan(volume)) return unreadablePlanText(volume.metadata.name);
  const { name, namespace } = volume.spec.claimRef ?? {};
  const refusal = (cause: string) =>
    `the files of ${name} cannot be changed while ${cause}: try again when that is over (see \`bramble describe pvc ${name} -n ${namespace}\`)`;
  if (volume.spec.mountOptions?.includes("ro"))
    return `the files of ${name} cannot be changed, because its volume has the mount option ro: ask an administrator to remove that`;
  const { stage, takeover, moveTo = findOrderedBoard(volume) } = getCopyPlan(volume) ?? {};
  const hold = claim?.metadata.annotations?.[holdAnnotation];
  if (moveTo !== undefined) return refusal(`it is moving to ${moveTo}`);
  if (hold !== undefined) return refusal(`it is held (${toOneLine(hold, 200)})`);
  if (takeover !== undefined || stage === "choosing") return refusal("a copy is becoming its volume");
  return stage === undefined ? undefined : refusal("its data is being replaced or saved");
}

function findOrderedBoard({ spec: { move: order }, status: { move } }: PersistentVolume): string | undefined {
  if (order === undefined) return undefined;
  return !isStatusOf(order, move) || isMoveUnderWay(move) ? order.to : undefined;
}
