/** What the steps of drains and moves need from the leader, or from a command that stands in for it. */
import type { Node } from "#api/kinds/node.ts";
import type { DrainStatus } from "#api/kinds/node-drain.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { MoveOrder, MoveStatus } from "#api/kinds/volume-move.ts";
import type { Stopwatch } from "#lib/stopwatch.ts";
import type { TransferArchive, TransferSession } from "../archive-transfer.ts";

export interface StepPorts {
  readonly session: TransferSession;
  readonly transfer: TransferArchive;
  readonly orders: OrderBook;
  readonly stopwatch: Stopwatch;
  /** The date, which a hold shows. */
  dateMs(): number;
}

/** Keeps orders and their statuses: in the objects, or in a command's memory where voters would drop them. */
export interface OrderBook {
  readonly isStored: boolean;
  /** `undefined` removes the order. */
  saveMoveOrder(volume: PersistentVolume, order: MoveOrder | undefined): Promise<void>;
  saveMoveStatus(volume: PersistentVolume, status: MoveStatus): Promise<void>;
  removeDrainOrder(node: Node): Promise<void>;
  saveDrainStatus(node: Node, status: DrainStatus | undefined): Promise<void>;
}
