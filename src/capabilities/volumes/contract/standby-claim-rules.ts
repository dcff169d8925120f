/** The leader's rules for the boards to which the claims of a pod can come along with its standby. */
import type { Node } from "#api/kinds/node.ts";
import type { StorageClass } from "#api/kinds/storage/storage-class.ts";
import { diskBytes } from "#api/rules/volumes/matching-volume.ts";
import { storageClassNamed } from "#api/rules/volumes/storage-class-name.ts";
import { allowsNode } from "#api/rules/volumes/volume-board.ts";
import { getCopyPlan } from "./copy-plan.ts";
import {
  copiesAnnotation,
  copyBoardsAnnotation,
  effectiveCopySettings,
  promoteAfterAnnotation,
} from "./copy-settings.ts";
import type { BoardClaim, ClaimProblem } from "./standby-claims.ts";
import { neededDiskBytes } from "./suited-boards.ts";

/** Returns why the claims cannot come along to the board `node`; without `node`, why they cannot come along at all. */
export function findClaimsProblem(
  claims: readonly BoardClaim[],
  classes: readonly StorageClass[],
  node?: Node,
): ClaimProblem | undefined {
  return claims
    .map((one) => findSettingsProblem(one, classes) ?? (node && findBoardProblem(one, classes, node)))
    .find((problem) => problem !== undefined);
}

/** Counts the claims of which the board keeps a copy already. The board with the most needs the least copying. */
export function countCopiesOn(claims: readonly BoardClaim[], board: string): number {
  return claims.filter(({ volume }) => getCopyPlan(volume)?.keepers.includes(board)).length;
}

function findSettingsProblem(
  { claim, volume, isEphemeral }: BoardClaim,
  classes: readonly StorageClass[],
): ClaimProblem | undefined {
  const { name, namespace } = claim.metadata;
  const { copies, promoteAfterMs } = effectiveCopySettings(volume, claim, classes);
  const annotate = `bramble annotate --overwrite pvc ${name} -n ${namespace}`;
  const promotion = promoteAfterMs === undefined ? ` ${promoteAfterAnnotation}=2m` : "";
  if (copies === 0) {
    const remedy = isEphemeral ? "use an emptyDir instead" : `${annotate} ${copiesAnnotation}=1${promotion}`;
    return { reason: "ClaimNotCopied", message: `the claim ${name} has no copies: ${remedy}` };
  }
  if (promoteAfterMs !== undefined) return undefined;
  const message = `the claim ${name} does not allow that a copy is promoted automatically: ${annotate}${promotion}`;
  return { reason: "PromotionNotAllowed", message };
}

function findBoardProblem(
  { claim, volume }: BoardClaim,
  classes: readonly StorageClass[],
  node: Node,
): ClaimProblem | undefined {
  const board = node.metadata.name;
  const { boards } = effectiveCopySettings(volume, claim, classes);
  const storageClass = storageClassNamed(volume.spec.storageClassName ?? "", classes);
  const refuse = (cause: string) => ({
    reason: "CopyNotAllowed",
    message: `${board} cannot keep a copy of the claim ${claim.metadata.name}: ${cause}`,
  });
  if (boards.length > 0 && !boards.includes(board)) return refuse(`add it to the claim's ${copyBoardsAnnotation}`);
  if (storageClass !== undefined && !allowsNode(storageClass, node))
    return refuse(`it lacks the labels that the StorageClass ${storageClass.metadata.name} asks for`);
  return diskBytes(node) < neededDiskBytes(volume) ? refuse("its disk is smaller than the claim") : undefined;
}
