/** Compares a backup of a claim with the claim's data on boards, and tells of data that is newer. */
import type { Position } from "#api/kinds/data-position.ts";
import {
  type DataInstance,
  formatCommandToUse,
  type InstanceFacts,
  listDataInstances,
} from "#capabilities/volumes/contract/data-instances.ts";
import { comparePositions, isAhead, mayReplace, parsePosition } from "#capabilities/volumes/contract/position.ts";
import { unreachable } from "#lib/assert.ts";
import type { SavedClaim } from "./backup-catalogue.ts";

/**
 * A volume is written between its steps. So at the same position, a former volume has all that the backup has, and the
 * backup has all that a copy has.
 */
export function isNewerThanBackup(instance: DataInstance, saved: Position | undefined): "yes" | "no" | "maybe" {
  const { kind, isCopy, position } = instance;
  const order = comparePositions(position, saved);
  if (order === "same") return kind === "copy" || isCopy === true ? "no" : "yes";
  if (order === "newer") return "yes";
  if (order === "older") return "no";
  // Claims of the same name count their choices separately, so the number of choices does not order their data.
  if (position?.lineage !== saved?.lineage) return "maybe";
  if (isAhead(saved, position)) return "no";
  // The trash may have a deleted claim, whose successor has gone on from one of its backups.
  return kind !== "trash" && isAhead(position, saved) ? "yes" : "maybe";
}

export function describeInstance({ kind, board, id }: DataInstance): string {
  switch (kind) {
    case "volume":
      return `the volume on ${board}`;
    case "stray":
      return `a stray directory on ${board}`;
    case "copy":
      return `the copy on ${board}`;
    case "aside":
      return `the claim ${id}`;
    case "trash":
      return `the trash of ${board}`;
    case "backup":
      return `the backup ${id}`;
    default:
      return unreachable(kind);
  }
}

/**
 * Names the best data that may be newer than `saved`, which is undefined if no backup has the claim. Data that the
 * claim's connected volume has too is no news: a restore puts the volume's data aside.
 */
export function describeNewerData(facts: InstanceFacts, saved: SavedClaim | undefined): string | undefined {
  const position = parsePosition(saved?.position ?? "");
  const instances = listDataInstances(facts);
  const own = instances.find(({ kind, isOnline }) => kind === "volume" && isOnline);
  const isNews = (each: DataInstance) =>
    own === undefined || (each.kind !== "copy" && each.isCopy !== true && !mayReplace(own.position, each.position));
  const news = instances.filter((each) => each.kind !== "volume" && each.kind !== "aside" && isNews(each));
  const newer = news.find((each) => isNewerThanBackup(each, position) === "yes");
  const best = newer ?? news.find((each) => isNewerThanBackup(each, position) === "maybe");
  if (best === undefined) return undefined;
  const { namespace, name } = facts.claim;
  const verb = newer !== undefined && comparePositions(newer.position, position) !== "same" ? "has" : "may have";
  const data =
    saved === undefined
      ? `has data of ${namespace}/${name}`
      : `${verb} newer data of ${namespace}/${name} than the backup`;
  const start = best.isOnline ? "" : `, start ${best.board}, and run`;
  return `${describeInstance(best)} ${data}. To use it${start}: \`${formatCommandToUse(best, facts.claim)}\``;
}
