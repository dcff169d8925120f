/** An operation that is under way, with its claims, and the deeds that concern one of them. Pure. */

import type { ClaimProgress, OperationOrder, OperationStatus, OrderedClaim } from "#api/kinds/claim-operation.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import { volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import { type HoldReason, operationReason, readHold } from "../../contract/claim-holds.ts";
import {
  asideOfAnnotation,
  beginWithAnnotation,
  restoreFailureAnnotation,
  restoreFromAnnotation,
} from "../../contract/volume-names.ts";
import { volumeReportOf } from "../../contract/volume-report.ts";
import { findClaim, findNode, findVolume } from "./fleet-state.ts";
import { type Deed, isHeld, type Run, type Step } from "./step.ts";

export interface Operation extends Run<OperationStatus> {
  readonly namespace: string;
  readonly order: OperationOrder;
  /** The claims of the order that exist, in its order. */
  readonly members: readonly OperationMember[];
  /** The time since the command's last report, or since this leader first saw it. */
  readonly silentMs: number;
}

export interface OperationMember {
  readonly wanted: OrderedClaim;
  readonly progress: ClaimProgress;
  readonly claim: PersistentVolumeClaim;
  readonly volume: PersistentVolume | undefined;
}

export type OperationStep = Step<OperationStatus>;

export function withMembers(operation: Omit<Operation, "members">): Operation {
  const { fleet, namespace, order, status } = operation;
  const members = order.claims.flatMap((wanted) => {
    const claim = findClaim(fleet, namespace, wanted.name);
    const progress = status.claims.find(({ name }) => name === wanted.name);
    if (claim === undefined || progress === undefined) return [];
    return { wanted, progress, claim, volume: volumeOfClaim(claim, (name) => findVolume(fleet, name)) };
  });
  return { ...operation, members };
}

export function withProgress(status: OperationStatus, progress: ClaimProgress): OperationStatus {
  return { ...status, claims: status.claims.map((one) => (one.name === progress.name ? progress : one)) };
}

/** Whether the claim has other data than before the operation. */
export function isChanged({ progress: { state } }: OperationMember): boolean {
  return state === "Done" || state === "HandedOver" || state === "Returning";
}

/** Whether the board was allowed to put a backup in place, and has not answered. */
export function isUnanswered(operation: Operation, { claim }: OperationMember): boolean {
  return isHeld(operation, claim) && claim.spec.hold?.aside !== undefined;
}

/** Holds the claim for the operation, and removes what an earlier request for a backup has left. */
export function hold(
  operation: Operation,
  member: OperationMember,
  reason?: HoldReason,
  more?: Record<string, null>,
): Deed {
  const { order } = operation;
  const { claim, wanted } = member;
  const aside = isHeld(operation, claim) ? readHold(claim)?.owner?.aside : undefined;
  const owner = { id: order.id, by: order.by, since: order.since, claims: order.claims.map(({ name }) => name), aside };
  const annotations = { [restoreFromAnnotation]: null, [restoreFailureAnnotation]: null, ...more };
  return { type: "setHold", claim, hold: { ...(reason ?? operationReason(order, wanted)), owner }, annotations };
}

/** Withdraws the operation's request for a directory, if the volume has one. */
export function withdrawDirectory({ volume, wanted, progress }: OperationMember): Deed[] {
  const asked = volume?.metadata.annotations?.[beginWithAnnotation];
  if (volume === undefined || asked === undefined || ![wanted.directory, progress.former].includes(asked)) return [];
  return [{ type: "annotate", volume, annotations: { [beginWithAnnotation]: null } }];
}

/**
 * Lists the places of the claim's earlier data. A backup leaves it in a claim of its own, whose volume is listed. Otherwise
 * these are the IDs of directories on the board that had the volume.
 */
export function listEarlierData({ order, fleet, namespace }: Operation, member: OperationMember): string[] {
  const { wanted, volume, progress } = member;
  if (order.action === "RestoreBackup")
    return fleet.claims
      .filter(
        ({ metadata }) => metadata.namespace === namespace && metadata.annotations?.[asideOfAnnotation] === wanted.name,
      )
      .flatMap(({ spec }) => spec.volumeName ?? []);
  const node = findNode(fleet, progress.from ?? "");
  const { trash = [], strays = [] } = (node && volumeReportOf(node)) ?? {};
  const directory = volume?.spec.local?.path.split("/").at(-1);
  return [...trash, ...strays].filter(({ name, isCopy }) => name === directory && !isCopy).map(({ id }) => id);
}
