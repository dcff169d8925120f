import type { MoveStatus } from "#api/kinds/volume-move.ts";
import { getCopyPlan, hasUnreadablePlan, unreadablePlanText } from "../../contract/copy-plan.ts";
import {
  type CopyReport,
  hasUnreadableReport,
  readCopyReports,
  unreadableReportText,
} from "../../contract/copy-report.ts";
import { isDataBehind } from "../../contract/data-instances.ts";
import { moveToAnnotation } from "../../contract/volume-names.ts";
import { boardOf, findNode, findVolume, isConnected, type Member, nameOf, withClaim } from "./fleet-state.ts";
import type { Facts, Run } from "./step.ts";

export interface Move extends Run<MoveStatus> {
  /** The volumes of `status` that still exist. */
  readonly members: readonly Member[];
}

export interface MoveObstacle {
  readonly message: string;
  /** The new board has the volume already, so the move cannot be undone. */
  readonly isHandedOver: boolean;
}

export function readMove(facts: Facts, status: MoveStatus): Move {
  const volumes = status.volumes.flatMap(({ name }) => findVolume(facts.fleet, name) ?? []);
  return { ...facts, status, members: volumes.map((volume) => withClaim(facts.fleet, volume)) };
}

export function reportOn({ fleet }: Move, board: string, { volume }: Member): CopyReport | undefined {
  const node = findNode(fleet, board);
  return node && readCopyReports(node).get(volume.metadata.name);
}

/** Whether the volume belongs to the new board. That board may still have to turn its copy into the volume. */
export function isHandedOver({ status }: Move, { volume }: Member): boolean {
  return (status.byArchive ? boardOf(volume) : getCopyPlan(volume)?.source) === status.to;
}

export function isRequested({ status }: Move, { volume }: Member): boolean {
  return volume.metadata.annotations?.[moveToAnnotation] === status.to;
}

export function findMoveObstacle(move: Move): MoveObstacle | undefined {
  const { status, members } = move;
  const changed = status.volumes.find(
    ({ name, claim }) =>
      !members.some((one) => one.volume.metadata.name === name && one.claim?.metadata.name === claim),
  );
  if (changed !== undefined) {
    const message = `the volume ${changed.name} has lost or got a claim during the move: try again`;
    return { message, isHandedOver: false };
  }
  const hasWayBack = !members.some((member) => reportOn(move, status.from, member)?.isMissing);
  for (const member of members) {
    const cause = findCause(move, member);
    if (cause === undefined) continue;
    const name = nameOf(member);
    // Once one volume of the group has moved, the copy plans complete or undo the move for the whole group.
    const isTakenAlong = members.some(({ volume }) => getCopyPlan(volume)?.takeover?.along?.includes(name));
    if (status.byArchive || !(isHandedOver(move, member) || isTakenAlong))
      return { message: `${name} stays on ${status.from}: ${cause}`, isHandedOver: false };
    const isStuck = !hasWayBack && reportOn(move, status.to, member)?.problem !== undefined;
    if (isStuck || !isConnected(move.fleet, status.to))
      return { message: `${status.to} has not finished taking ${name} over: ${cause}`, isHandedOver: true };
  }
  return undefined;
}

function findCause(move: Move, member: Member): string | undefined {
  const { from, to, byArchive, phase } = move.status;
  const { name } = member.volume.metadata;
  const away = [from, to].find((board) => !isConnected(move.fleet, board));
  if (away !== undefined) return `board ${away} is not connected: start it, then run this again`;
  if (hasUnreadablePlan(member.volume)) return unreadablePlanText(name);
  if (![from, to].includes(boardOf(member.volume) ?? "")) return "its volume was given to another board";
  if (byArchive) return findBetterData(move, member);
  if (phase === "Preparing") return undefined;
  const unreadable = move.fleet.nodes.find(
    (node) => [from, to].includes(node.metadata.name) && hasUnreadableReport(node, name),
  );
  if (unreadable !== undefined) return unreadableReportText(unreadable.metadata.name);
  const source = reportOn(move, from, member);
  return (
    source?.failures?.find(({ keeper }) => keeper === to)?.message ??
    source?.problem ??
    reportOn(move, to, member)?.problem ??
    (isRequested(move, member) ? undefined : "the move was cancelled: see the claim's events")
  );
}

/** An archive passes no checks of the copy plan, and its volume would overwrite better data on the keepers. */
function findBetterData(move: Move, member: Member): string | undefined {
  const claim = `${nameOf(member)} -n ${move.status.namespace}`;
  if (member.claim !== undefined && isDataBehind(member.claim))
    return `its volume may not have the newest data: see \`bramble describe pvc ${claim}\``;
  const plan = getCopyPlan(member.volume);
  for (const keeper of plan?.keepers ?? []) {
    const copy = reportOn(move, keeper, member)?.copy;
    if (copy?.sourceDamage === undefined || copy.epoch !== plan?.epoch) continue;
    return `its volume is damaged (${copy.sourceDamage}), and its copy on ${keeper} is not. Move it there first, without --archive: \`bramble volume move ${claim} --to ${keeper}\``;
  }
  return undefined;
}
