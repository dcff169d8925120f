/** Lists all known instances of a claim's data, best first. All advice on which data to go on with comes from here. */
import type { Position } from "#api/kinds/data-position.ts";
import { isNodeReady, type Node } from "#api/kinds/node.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import { findCondition } from "#api/meta/condition.ts";
import { boardLabel } from "#api/volume-names.ts";
import { unreachable } from "#lib/assert.ts";
import type { ClaimName } from "./claim-groups.ts";
import { getCopyPlan } from "./copy-plan.ts";
import { readCopyReports } from "./copy-report.ts";
import { findAsideClaims } from "./lost-data.ts";
import { byProgress, comparePositions, isAhead } from "./position.ts";
import { dataMissingCondition } from "./volume-names.ts";
import { type LooseDirectory, volumeReportOf } from "./volume-report.ts";

export interface DataInstance {
  readonly kind: "volume" | "stray" | "copy" | "aside" | "trash" | "backup";
  /** Undefined for a backup. */
  readonly board: string | undefined;
  readonly isOnline: boolean;
  /** The name by which commands know it: a directory's or backup's ID, the claim of data put aside, or else the volume's name. */
  readonly id: string;
  readonly position: Position | undefined;
  /** The schedule of a backup. */
  readonly schedule?: string;
  /** A stray or trashed directory that was a copy. */
  readonly isCopy?: boolean | undefined;
  /** A stray from before the volume was bound to this claim. Commands give it to its former claim unless told otherwise. */
  readonly isOfFormerClaim?: boolean;
  /** The data may have gone further on the same branch, because single steps are not reported. */
  readonly mayBeFurther?: boolean;
}

export interface InstanceFacts {
  readonly claim: ClaimName;
  /** The claim has had no data under another volume's name. */
  readonly isNew?: boolean;
  /** The name of the claim's volume, also if that PersistentVolume is gone. */
  readonly volumeName: string | undefined;
  /** All of the fleet. */
  readonly volumes: readonly PersistentVolume[];
  readonly nodes: readonly Node[];
  readonly backups?: readonly DataInstance[];
}

/** The reasons of `dataMissingCondition` for a volume that has a directory, but not the newest data. */
export const behindReasons = { older: "DataOlder", diverged: "DataDiverged", unknown: "PositionUnknown" } as const;

export function isDataBehind({ status }: PersistentVolumeClaim): boolean {
  const { reason } = findCondition(status.conditions, dataMissingCondition) ?? {};
  return Object.values(behindReasons).some((behind) => behind === reason);
}

/** The volume counts as behind only because its position is unknown. It may as well have the newest data. */
export function isPositionUnknown({ status }: PersistentVolumeClaim): boolean {
  return findCondition(status.conditions, dataMissingCondition)?.reason === behindReasons.unknown;
}

/**
 * An instance comes after all that are ahead of it. Where positions do not decide, the volume is first unless it is in
 * doubt, and then come strays, copies, data put aside, the trash and backups.
 */
export function listDataInstances(facts: InstanceFacts): DataInstance[] {
  const volume = facts.volumes.find(({ metadata }) => metadata.name === facts.volumeName);
  const strays = listLooseDirectories(facts, volume, "stray");
  const own = volume === undefined ? [] : listOwnDirectory(facts, volume, strays);
  const left = [
    own.filter(({ mayBeFurther }) => mayBeFurther),
    strays.filter(({ isCopy }) => !isCopy),
    volume === undefined ? [] : listCopies(facts, volume),
    strays.filter(({ isCopy }) => isCopy),
    own.filter(({ mayBeFurther }) => !mayBeFurther),
    volume === undefined ? [] : listDataPutAside(facts, volume),
    listLooseDirectories(facts, volume, "trash"),
    facts.backups ?? [],
  ].flatMap(sortByProgress);
  const sorted: DataInstance[] = [];
  while (left.length > 0) {
    const best = left.findIndex((one) => !left.some((other) => isBetter(other, one)));
    sorted.push(...left.splice(best, 1));
  }
  return sorted;
}

/** The command with which the claim goes on with this instance. */
export function formatCommandToUse(
  { kind, id, board, schedule, isOfFormerClaim }: DataInstance,
  { name, namespace }: ClaimName,
): string {
  switch (kind) {
    case "volume":
      return `bramble volume adopt ${id}`;
    case "stray":
      return `bramble volume adopt ${id} --replace${isOfFormerClaim ? ` --as ${name} -n ${namespace}` : ""}`;
    case "copy":
      return `bramble volume promote ${name} -n ${namespace} --to ${board}`;
    case "aside":
      return `bramble volume save ${id} ${name}.tar -n ${namespace} && bramble volume restore ${name} ${name}.tar -n ${namespace} --to ${board} --force`;
    case "trash":
      return `bramble volume trash restore ${id} --replace`;
    case "backup":
      return `bramble backup restore claim ${name} -n ${namespace} --backup ${id}${schedule === undefined ? "" : ` --schedule ${schedule}`}`;
    default:
      return unreachable(kind);
  }
}

/** The command as part of a sentence. The users of a namespace read it too, and may only use a copy or a backup. */
export function quoteCommandToUse(instance: DataInstance, claim: ClaimName, options = ""): string {
  const command = `\`${formatCommandToUse(instance, claim)}${options}\``;
  return instance.kind === "copy" || instance.kind === "backup" ? command : `${command} (needs an administrator)`;
}

/** Names the instance and the command that uses it. Set `isBoardAway` while the volume's board is offline. */
export function describeUse(instance: DataInstance, claim: ClaimName, { isBoardAway = false } = {}): string {
  const { kind, board, id, isOnline } = instance;
  const places = {
    volume: `${board} has the volume`,
    stray: `${board} has a directory of it, with the newest data that is known`,
    copy: `${board} has a copy, with the newest data that is known`,
    aside: `The claim ${id} has the data as it was when the volume left ${board}`,
    trash: `The trash of ${board} has a state of it`,
    backup: `The backup ${id} has the newest data that is known`,
  };
  const first = isOnline || board === undefined ? "" : `. Start ${board}, and then`;
  return `${places[kind]}${first}: ${quoteCommandToUse(instance, claim, isBoardAway ? " --force" : "")}`;
}

/** For a removed board. No board reports its directory, which is newer than all copies and backups if it still exists. */
export function describeRejoining(board: string): string {
  return `If ${board} still has the data, join it again, and nothing is lost`;
}

function isBetter(one: DataInstance, other: DataInstance): boolean {
  const isSameBranch = one.position?.mark === other.position?.mark;
  const mayHavePassed = other.mayBeFurther && isSameBranch && (other.kind === "volume" || one.kind === "backup");
  return !mayHavePassed && isAhead(one.position, other.position);
}

function sortByProgress(instances: readonly DataInstance[]): DataInstance[] {
  return instances.toSorted(({ position: one }, { position: other }) =>
    one && other ? byProgress(one, other) : Number(one === undefined) - Number(other === undefined),
  );
}

function placeOf(node: Node): Pick<DataInstance, "board" | "isOnline"> {
  return { board: node.metadata.name, isOnline: isNodeReady(node) };
}

/** Lists nothing if the directory is missing, or its board was removed. */
function listOwnDirectory(
  { nodes }: InstanceFacts,
  { metadata: { name, labels }, status }: PersistentVolume,
  strays: readonly DataInstance[],
): DataInstance[] {
  const node = nodes.find(({ metadata }) => metadata.name === labels?.[boardLabel]);
  if (node === undefined) return [];
  const report = volumeReportOf(node);
  if (report?.missing.some(({ volume }) => volume === name) || readCopyReports(node).get(name)?.isMissing) return [];
  const own = { kind: "volume", ...placeOf(node) } as const;
  const reported = report?.positions.find(({ volume }) => volume === name);
  if (reported !== undefined)
    return [{ ...own, id: reported.id, position: reported.position, mayBeFurther: reported.behind === undefined }];
  // The fleet also takes positions from strays. Such a one says nothing about this directory.
  if (strays.some(({ isCopy, position }) => !isCopy && comparePositions(position, status.position) === "same"))
    return [{ ...own, id: name, position: undefined }];
  return [{ ...own, id: name, position: status.position, mayBeFurther: true }];
}

function listCopies({ nodes }: InstanceFacts, volume: PersistentVolume): DataInstance[] {
  const { name } = volume.metadata;
  const { keepers = [], stage } = getCopyPlan(volume) ?? {};
  return nodes.flatMap((node): DataInstance[] => {
    const copy = keepers.includes(node.metadata.name) ? readCopyReports(node).get(name)?.copy : undefined;
    if (copy === undefined) return [];
    const mayBeFurther = !copy.isStale && stage !== "held";
    return [{ kind: "copy", ...placeOf(node), id: name, position: copy.position, mayBeFurther }];
  });
}

function listDataPutAside({ nodes, volumes }: InstanceFacts, volume: PersistentVolume): DataInstance[] {
  return findAsideClaims(volume, volumes).flatMap(({ name, board, position }): DataInstance[] => {
    const node = nodes.find(({ metadata }) => metadata.name === board);
    return node === undefined ? [] : [{ kind: "aside", ...placeOf(node), id: name, position }];
  });
}

function listLooseDirectories(
  { claim, isNew, volumeName, nodes }: InstanceFacts,
  volume: PersistentVolume | undefined,
  kind: "stray" | "trash",
): DataInstance[] {
  const { lineage, generation = 0 } = volume?.status.position ?? {};
  const namesOtherClaim = ({ origin }: LooseDirectory) =>
    origin !== undefined && (origin.namespace !== claim.namespace || origin.claim !== claim.name);
  const isOfClaim = (directory: LooseDirectory) => {
    const { name, origin, position } = directory;
    if (name === volumeName) {
      // A retained volume takes its data to the next claim, and a stray may have the newest state of that.
      const isRetained = position !== undefined && position.lineage === lineage && position.generation >= generation;
      return !namesOtherClaim(directory) || (kind === "stray" && isRetained);
    }
    if (isNew) return false;
    // An earlier claim of the same name may have had other data.
    const isSameData = volume === undefined || (lineage !== undefined && position?.lineage === lineage);
    return origin?.namespace === claim.namespace && origin.claim === claim.name && isSameData;
  };
  return nodes.flatMap((node) => {
    const { strays = [], trash = [] } = volumeReportOf(node) ?? {};
    const directories: readonly LooseDirectory[] = kind === "stray" ? strays : trash;
    return directories.filter(isOfClaim).map((directory): DataInstance => {
      const { id, position, isCopy } = directory;
      const former = namesOtherClaim(directory) && { isOfFormerClaim: true };
      return { kind, ...placeOf(node), id, position, isCopy, ...former };
    });
  });
}
