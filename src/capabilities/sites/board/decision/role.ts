/** The interface of a board's role in one order, and the terms that the roles share. */
import type { Clock } from "#lib/clock.ts";
import type { StandbySpec } from "../../contract/standby.ts";
import type { StandbyReportEntry } from "../../contract/standby-report.ts";
import { type DecisionRecords, haveSameRoles } from "./decision-records.ts";
import type { Entry, State } from "./messages.ts";
import type { Neighbour } from "./neighbour.ts";
import type { Decision, OrderedPod } from "./ports.ts";

export interface RoleContext {
  readonly node: string;
  readonly clock: Clock;
  readonly records: DecisionRecords;
  readonly neighbour: (board: string) => Neighbour;
}

export interface Position extends Pick<Decision, "verdict" | "cause" | "runner" | "endpoint"> {
  /** The state that the other boards hear. */
  readonly state: State;
  readonly report?: Omit<StandbyReportEntry, "podUid" | "epoch"> | undefined;
}

/** A role lasts while the pod's orders name the same holder and standby. */
export interface Role {
  /** Applies the role's rules to the present observations. It may start to store a decision. */
  decide(pod: OrderedPod): Position;
  /** Called before `decide` if the process has not run for a while. */
  resume?(): void;
  /** Whether the pod depends on a lease that no question after `timeMs` has renewed. */
  needsRenewalAfter?(order: StandbySpec, timeMs: number): boolean;
}

/** Returns the deciders other than the holder and the standby. */
export function listWitnesses({ deciders, holder, standby }: StandbySpec): readonly string[] {
  return deciders.filter((board) => board !== holder && board !== standby);
}

/** Returns how many witnesses form a majority of the deciders with the standby. It is 0 if there are no witnesses. */
export function countVotesNeeded(order: StandbySpec): number {
  const witnesses = listWitnesses(order).length;
  return witnesses === 0 ? 0 : Math.floor((witnesses + 2) / 2);
}

/** Whether the entry is in this state, under an order with the same holder and standby. */
export function hasState(entry: Entry | undefined, order: StandbySpec, state: State): boolean {
  return entry?.state === state && haveSameRoles(entry, order);
}

/** Whether the entry's sender has a later order, in which the fleet has adopted the takeover. */
export function showsAdoption(entry: Entry | undefined, order: StandbySpec): boolean {
  return entry !== undefined && entry.epoch > order.epoch && entry.holder === order.standby;
}

/** Whether the standby's own entry claims that the pod is now the standby's. */
export function claimsTakeover(entry: Entry | undefined, order: StandbySpec): boolean {
  return hasState(entry, order, "tookOver") || showsAdoption(entry, order);
}
