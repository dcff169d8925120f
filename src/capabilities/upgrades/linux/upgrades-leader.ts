/** Connects the controller of upgrades and reboots to the voters. */

import type { ControllerExtension } from "../../../controllers/controller-extension.ts";
import type { Leader } from "../../../platform/board/leader.ts";
import { mayBeTrying } from "../contract/board-report.ts";
import { type UpgradePorts, upgradeController } from "../leader/reconcile.ts";

/** Entries that may be on their way to a voter while clients write. */
const lagMax = 100;

export function upgradesLeader(leader: Leader): ControllerExtension {
  return { controllers: [upgradeController(leader, upgradePorts(leader))], hooks: { mayRestartSlowly: mayBeTrying } };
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
