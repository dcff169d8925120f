/** Connects the controller of upgrades and reboots to the voters. */

import type { ControllerExtension } from "#controllers/controller-extension.ts";
import type { Leader } from "#platform/board/leader.ts";
import { bramble } from "#platform/host/release.ts";
import { mayBeOnTrial } from "../contract/board-report.ts";
import type { Voter } from "../contract/fleet-state.ts";
import { explainOutdated } from "../leader/outdated-boards.ts";
import { type UpgradePorts, upgradeController } from "../leader/reconcile.ts";

/** How many log entries a caught-up voter may lag, since entries are in flight while clients write. */
const lagMax = 100;

/** While `mayLoseLink` is true of a board, its pods are evicted later, and if it votes, no other voter restarts. */
export function upgradesLeader(leader: Leader, mayLoseLink: (board: string) => boolean): ControllerExtension {
  const { replicated: store } = leader;
  const ports: UpgradePorts = {
    voters: () =>
      listVoters(leader).map((voter) => (mayLoseLink(voter.node) ? { ...voter, isCaughtUp: false } : voter)),
    async handOver(board, signal) {
      const next = store.members.find(({ role, node }) => role === "voter" && node === board);
      if (next !== undefined) await store.transferLeadership(next.id, signal);
    },
  };
  return {
    controllers: [upgradeController(leader, ports)],
    hooks: {
      mayRestartSlowly: (node) => mayBeOnTrial(node) || mayLoseLink(node.metadata.name),
      explainOutdated: (node) => explainOutdated(node, bramble.previousVersion),
    },
  };
}

export function listVoters({ replicated: { members, progress, self } }: Leader): readonly Voter[] {
  return members
    .filter(({ role }) => role === "voter")
    .map(({ id, node }) => {
      const lag = progress?.recentlyHeard.has(id) ? progress.lastIndex - (progress.matchIndex.get(id) ?? 0) : undefined;
      return { node, isLeader: id === self, isCaughtUp: lag !== undefined && lag <= lagMax };
    });
}
