/** The two sorts of orders on claims, as the one machine of `reconcile.ts` sees them. Pure. */
import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { isMoveUnderWay } from "#api/kinds/volume-move.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { Resource } from "#api/resource.ts";
import { awaitsEvictions, planMove } from "./plan-move.ts";
import { planOperation } from "./plan-operation.ts";
import type { Facts, OrderStatus, Step } from "./step.ts";

export interface OrderSort<T extends ApiObject> {
  readonly resource: Resource<T>;
  /** The field of `spec` that has the order, and of `status` that has its progress. */
  readonly field: "move" | "operation";
  /** Begins the reasons of its events. */
  readonly title: "Move" | "Operation";
  read(object: T): OrderState;
  /** Returns undefined if nothing is left to do but to remove the order. */
  plan(object: T, facts: Facts & { readonly now: string; readonly silentMs: number }): Step<OrderStatus> | undefined;
}

interface OrderState {
  readonly namespace: string;
  readonly order: { readonly id: string; readonly command?: object | undefined } | undefined;
  readonly status: OrderStatus | undefined;
  readonly isBusy: boolean;
  /** Whether the next step may fix the pods and volumes to handle, and would miss those of a cache that is behind. */
  readonly needsFreshView: boolean;
}

export const moves: OrderSort<PersistentVolume> = {
  resource: persistentVolumeResource,
  field: "move",
  title: "Move",
  read: ({ spec: { claimRef, move: order }, status: { move: status } }) => ({
    namespace: claimRef?.namespace ?? "default",
    order,
    status,
    isBusy: order !== undefined || isMoveUnderWay(status),
    needsFreshView:
      order !== undefined && (order.id !== status?.id || (status.phase === "Copied" && !awaitsEvictions(order))),
  }),
  plan: planMove,
};

export const operations: OrderSort<PersistentVolumeClaim> = {
  resource: persistentVolumeClaimResource,
  field: "operation",
  title: "Operation",
  read: ({ metadata, spec: { operation: order }, status: { operation: status } }) => ({
    namespace: metadata.namespace ?? "",
    order,
    status,
    isBusy: order !== undefined,
    needsFreshView: order !== undefined && status?.phase === "Holding",
  }),
  plan: planOperation,
};
