/** The objects from which an operation's next step is planned. */

import type { ClaimProgress, OperationOrder, OperationStatus, OrderedClaim } from "#api/kinds/claim-operation.ts";
import type { Node } from "#api/kinds/node.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import type { Pod } from "#api/kinds/pod.ts";
import {
  formatCommandReason,
  formatOperationReason,
  formatRestoreReason,
  isHeldBy,
  readHold,
} from "./released-holds.ts";

export interface Operation {
  readonly namespace: string;
  readonly order: OperationOrder;
  readonly status: OperationStatus;
  /** False if a command runs the operation itself, and has order and status only in its memory. */
  readonly isStored: boolean;
}

export interface OperationFacts extends Operation {
  /** The claims of the order that exist, in its order. */
  readonly members: readonly OperationMember[];
  /** All claims of the namespace. */
  readonly claims: readonly PersistentVolumeClaim[];
  /** The unfinished pods of the members, read after the claims. */
  readonly pods: readonly Pod[];
  /** The boards that the members had or get. A removed one is missing. */
  readonly nodes: ReadonlyMap<string, Node>;
  /** The time since the status last changed, or since this leader first saw it. */
  readonly unchangedMs: number;
  /** The same for the command's report. */
  readonly silentMs: number;
}

export interface OperationMember {
  readonly wanted: OrderedClaim;
  readonly progress: ClaimProgress;
  readonly claim: PersistentVolumeClaim;
  readonly volume: PersistentVolume | undefined;
}

export type OperationAction =
  /** Ends the operation if one of the pods would not start again. */
  | { readonly type: "checkPods" | "stopPods"; readonly pods: readonly Pod[] }
  /** `problem` marks the hold of a halted operation. */
  | { readonly type: "mark"; readonly member: OperationMember; readonly problem: string | undefined }
  | {
      readonly type: MemberActionType;
      readonly member: OperationMember;
    };

export type MemberActionType =
  | "hold"
  | "release"
  /** Gives the claim the hold that it had before, or none. */
  | "giveBack"
  | "assign"
  | "assignBack"
  | "removeOld"
  | "askForData"
  | "askForFormerData"
  | "withdraw";

export interface OperationStep {
  /** They are carried out in this order, before `status` is saved. Each may be repeated. */
  readonly actions: readonly OperationAction[];
  readonly status: OperationStatus;
}

/** The text with which the operation takes the claim. */
export function formatOwnReason({ order, namespace, isStored }: Operation, wanted: OrderedClaim): string {
  return isStored ? formatOperationReason(order, wanted) : formatCommandReason(order, wanted, namespace);
}

export function isOwnHold(operation: Operation, { claim, wanted, progress }: OperationMember): boolean {
  const { order, isStored } = operation;
  const { schedule = "", backup = "" } = wanted;
  // The texts of a backup name no attempt, so an earlier restore may have left the same.
  const needsOwner = isStored || (order.action === "RestoreBackup" && progress.state === "Free");
  const texts = [formatOwnReason(operation, wanted), formatRestoreReason({ schedule, backup })];
  return isHeldBy(readHold(claim), order.id, needsOwner ? [] : texts);
}

/** Whether the board was allowed to put a backup in place, and has not answered. */
export function isUnanswered(operation: Operation, { claim }: OperationMember): boolean {
  const owner = readHold(claim)?.owner;
  return owner?.id === operation.order.id && owner.aside !== undefined;
}

export function joinNames(members: readonly { readonly name: string }[]): string {
  return members.map(({ name }) => name).join(", ");
}
