/** Says on a claim why its volume lacks the newest data, and which command continues with the best that is known. Pure. */

import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import { ownBoardLabel, ownBoardOf } from "#api/rules/volumes/per-board-claims.ts";
import { holdAnnotation } from "#api/volume-names.ts";
import type { ClaimName } from "../../contract/claim-groups.ts";
import {
  behindReasons,
  type DataInstance,
  describeRejoining,
  describeUse,
  quoteCommandToUse,
} from "../../contract/data-instances.ts";
import { isAtLeast } from "../../contract/position.ts";
import { asideOfAnnotation, beginWithAnnotation } from "../../contract/volume-names.ts";
import type { Behind } from "../../contract/volume-report.ts";
import type { VolumeFacts } from "./plan.ts";

export interface DataCondition {
  readonly reason: string;
  readonly message: string;
}

const behindTexts: Readonly<Record<Behind, string>> = {
  older: "has older data than the claim has had, as on a card from an earlier clone",
  diverged: "has gone on from older data, so it lacks changes that the claim has had, and may have others",
  unknown: "has data whose position is missing, damaged or unrelated, so it may be older than what the claim has had",
};

/** Undefined while the volume has the newest data, as far as the fleet knows. */
export function computeDataCondition(facts: VolumeFacts, claim: PersistentVolumeClaim): DataCondition | undefined {
  // Reports nothing while a restore is in progress.
  if (claim.metadata.annotations?.[holdAnnotation] !== undefined) return undefined;
  const missing = describeMissingData(facts, claim);
  if (missing !== undefined) return { reason: "DataMissing", message: missing };
  const { volume, board, reports } = facts;
  const { behind } = reports.get(board)?.positions.find((entry) => entry.volume === volume.metadata.name) ?? {};
  if (behind === undefined) return undefined;
  const message = `${board} ${behindTexts[behind]}. No pod starts until you choose, and nothing is overwritten. ${describeChoice(facts, nameOf(claim), behind)}`;
  return { reason: behindReasons[behind], message };
}

function describeMissingData(facts: VolumeFacts, claim: PersistentVolumeClaim): string | undefined {
  const { volume, board, reports } = facts;
  if (!reports.has(board) && ownBoardOf(claim) === board)
    return `${board} was removed. A board of that name gets this claim again, with the data on its card or from a backup. If none will come, run \`bramble delete pvc -n ${claim.metadata.namespace} -l ${ownBoardLabel}=${board}\``;
  if (!reports.has(board)) {
    const rejoining = facts.instances[0]?.kind === "stray" ? "" : `${describeRejoining(board)}. Otherwise: `;
    return `${board}, which had the volume, was removed. ${rejoining}${describeRecovery(facts, claim)}`;
  }
  const isOwn = (entry: { readonly volume: string }) => entry.volume === volume.metadata.name;
  const problem = reports.get(board)?.begun.find(isOwn)?.problem;
  if (problem !== undefined)
    return `${board} cannot give the volume its data: ${problem}. To cancel that: \`bramble annotate pv ${volume.metadata.name} ${beginWithAnnotation}-\``;
  const missing = reports.get(board)?.missing.find(isOwn);
  if (missing === undefined) return undefined;
  if (missing.cause !== undefined) return `${board} cannot reach the volume's directory: ${missing.cause}`;
  const disk = volume.spec.local?.path.startsWith("/") ? " If its disk is not mounted, mount it." : "";
  return `${board} no longer has the volume's directory, and no pod starts without it.${disk} ${describeRecovery(facts, claim)}`;
}

function describeRecovery({ board, reports, instances }: VolumeFacts, claim: PersistentVolumeClaim): string {
  const name = nameOf(claim);
  const [best] = instances;
  if (best?.kind === "stray" || best?.kind === "copy") return describeUse(best, name);
  const target = `${name.name} -n ${name.namespace}`;
  const place = reports.has(board) ? "" : " --to BOARD";
  const origin = claim.metadata.annotations?.[asideOfAnnotation];
  const others =
    origin === undefined
      ? `\`bramble backup restore claim ${target}${place}\` restores a backup, and \`bramble volume start-empty ${target}${place}\` starts with an empty volume`
      : `This claim had earlier data of ${origin}, and backups leave such claims out. Unless that data can return, delete the claim: \`bramble delete pvc ${target}\``;
  return best === undefined ? others : `${describeUse(best, name)}. ${others}`;
}

function describeChoice({ board, instances }: VolumeFacts, claim: ClaimName, behind: Behind): string {
  const own = instances.find(({ kind }) => kind === "volume");
  const stay = own === undefined ? "" : `To go on with the data on ${board}: ${quoteCommandToUse(own, claim)}`;
  // The claim has left these behind, so they are no reason to give up data that may be its newest.
  const isFormerState = ({ kind }: DataInstance) => behind === "unknown" && (kind === "trash" || kind === "aside");
  const isCandidate = (instance: DataInstance) =>
    !isAtLeast(own?.position, instance.position) && !isFormerState(instance);
  const [best] = instances.filter((instance) => instance === own || isCandidate(instance));
  if (best !== undefined && best !== own)
    return `${describeUse(best, claim)}. ${stay}. The other data is kept, aside or in the trash`;
  return `No board reports newer data: if another card has it, put that back. ${stay}. If a backup is newer: \`bramble backup restore claim ${claim.name} -n ${claim.namespace}\``;
}

function nameOf({ metadata: { name, namespace = "" } }: PersistentVolumeClaim): ClaimName {
  return { name, namespace };
}
