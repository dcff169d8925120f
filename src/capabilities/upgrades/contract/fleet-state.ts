/** The fleet's state for planning upgrades and reboots, and the rules for restarting voters in turn. Pure. */

import type { Node } from "#api/kinds/node.ts";
import { findCondition } from "#api/meta/condition.ts";
import type { RolloutPolicy } from "#capabilities/rollouts/contract/rollout-policy.ts";

/** A voter of the fleet. A voter-only machine has no Node. */
export interface Voter {
  readonly node: string;
  readonly isLeader: boolean;
  /** Whether the voter answers the leader, and has nearly all of the leader's log. */
  readonly isCaughtUp: boolean;
}

export interface FleetState {
  /** The fleet's Nodes, by name. */
  readonly nodes: ReadonlyMap<string, Node>;
  readonly voters: readonly Voter[];
  /** How long this leader has seen the board's `nodeReadiness`, boot ID and watched process unchanged. */
  presenceMs(board: string): number;
  policy(name: string): RolloutPolicy | undefined;
  /** The wall-clock time; undefined while the clock may be wrong. */
  readonly timeMs: number | undefined;
}

export function nodeReadiness(node: Node | undefined): "ready" | "notReady" | "away" {
  const status = findCondition(node?.status.conditions, "Ready")?.status;
  return status === "True" ? "ready" : status === "False" ? "notReady" : "away";
}

export function findVoter({ voters }: Pick<FleetState, "voters">, board: string): Voter | undefined {
  return voters.find(({ node }) => node === board);
}

export function unhealthyVoters({ voters, nodes }: Pick<FleetState, "voters" | "nodes">): readonly string[] {
  return voters
    .filter(({ node, isCaughtUp }) => !isCaughtUp || (nodes.has(node) && nodeReadiness(nodes.get(node)) !== "ready"))
    .map(({ node }) => node);
}

/** Whether a board may restart now without endangering the voters' majority. */
export type Turn =
  | { readonly type: "go" }
  | { readonly type: "wait"; readonly why: string }
  | { readonly type: "handOver"; readonly to: string };

/** Decides whether the board may restart now. A leader first hands over, preferably to a voter that `isDone`. */
export function decideRestartTurn(board: string, fleet: FleetState, isDone: (voter: string) => boolean): Turn {
  const own = findVoter(fleet, board);
  if (own === undefined) return { type: "go" };
  const unwell = unhealthyVoters(fleet).filter((voter) => voter !== board);
  if (unwell.length > 0)
    return { type: "wait", why: `the other voters must be Ready and caught up first: ${formatNames(unwell)}` };
  const others = fleet.voters.map(({ node }) => node).filter((node) => node !== board && fleet.nodes.has(node));
  const to = own.isLeader ? (others.find(isDone) ?? others[0]) : undefined;
  return to === undefined ? { type: "go" } : { type: "handOver", to };
}

/** Returns the board's place in the restart order: non-voters first, then voters, then the leader. */
export function restartRank(board: string, fleet: Pick<FleetState, "voters">): number {
  const voter = findVoter(fleet, board);
  return voter === undefined ? 0 : voter.isLeader ? 2 : 1;
}

export function formatNames(names: readonly string[]): string {
  return names.length > 4 ? `${names.slice(0, 3).join(", ")} and ${names.length - 3} more` : names.join(", ");
}

export function missingPolicyText(name: string): string {
  return `there is no RolloutPolicy ${name}: create it`;
}
