/** Connects the controller of upgrades and reboots to the voters. */

import type { ControllerExtension } from "../../../controllers/controller-extension.ts";
import type { Leader } from "../../../platform/board/leader.ts";
import { mayBeOnTrial } from "../contract/board-report.ts";
import { type UpgradePorts, upgradeController } from "../leader/reconcile.ts";

/** How many log entries a caught-up voter may lag, since entries are in flight while clients write. */
const lagMax = 100;

export function upgradesLeader(leader: Leader): ControllerExtension {
  return { controllers: [upgradeController(leader, upgradePorts(leader))], hooks: { mayRestartSlowly: mayBeOnTrial } };
}

function upgradePorts({ replicated: store }: Leader): UpgradePorts {
  const voters = () => store.members.filter(({ role }) => role === "voter");
  return {
    voters() {
      const { progress } = store;
      return voters().map(({ id, node }) => {
        const lag = progress?.recentlyHeard.has(id)
          ? progress.lastIndex - (progress.matchIndex.get(id) ?? 0)
          : undefined;
        return { node, isLeader: id === store.self, isCaughtUp: lag !== undefined && lag <= lagMax };
      });
    },
    async handOver(board, signal) {
      const next = voters().find(({ node }) => node === board);
      if (next !== undefined) await store.transferLeadership(next.id, signal);
    },
  };
}
