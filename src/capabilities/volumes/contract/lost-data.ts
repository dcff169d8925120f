/** The remedies for a claim whose volume is unreachable and has no copy. */
import type { Position } from "#api/kinds/data-position.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import { boardLabel } from "#api/volume-names.ts";
import type { ClaimName } from "./claim-groups.ts";

/** A claim that preserves the old data from one of a volume's earlier boards. */
export interface AsideClaim {
  readonly name: string;
  readonly board: string;
  readonly position?: Position | undefined;
}

/** Finds the claims that preserve old data of the volume `of`, newest first. `volumes` are all of the fleet. */
export function findAsideClaims(of: PersistentVolume, volumes: readonly PersistentVolume[]): readonly AsideClaim[] {
  const epochOf = ({ metadata }: PersistentVolume) => Number(metadata.name.split("-").at(-1));
  return volumes
    .filter(({ metadata }) => metadata.name.startsWith(`${of.metadata.name}-aside-`))
    .filter(({ metadata, status }) => status.phase !== "Released" && metadata.deletionTimestamp === undefined)
    .sort((one, other) => epochOf(other) - epochOf(one))
    .map(({ metadata, spec, status }) => ({
      name: spec.claimRef?.name ?? "",
      board: metadata.labels?.[boardLabel] ?? "",
      position: status.position,
    }));
}

/** Advises how to recover a claim without a copy. `aside` is old data on an online board, if there is any. */
export function describeRemedyWithoutCopy(
  claim: ClaimName,
  aside: AsideClaim | undefined,
  isBoardThere: boolean,
): string {
  const { name, namespace } = claim;
  const restore = `bramble backup restore claim ${name} -n ${namespace}${isBoardThere ? "" : " --to BOARD --force"}`;
  const first = isBoardThere ? "Restore" : "Start its board, or restore";
  if (aside === undefined) {
    const empty = isBoardThere
      ? `, or give it an empty volume: bramble volume start-empty ${name} -n ${namespace}`
      : "";
    return `${first} the claim with \`${restore}\`${empty}`;
  }
  const save = `bramble volume save ${aside.name} ${name}.tar -n ${namespace}`;
  const load = `bramble volume restore ${name} ${name}.tar -n ${namespace} --to ${aside.board} --force`;
  return `The claim ${aside.name} has the data as it was when the volume left ${aside.board}. To continue with that data: \`${save} && ${load}\`. If a backup is newer: ${restore}`;
}
