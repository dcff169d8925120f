/** The voters, as the leader's controller of upgrades and reboots needs them. */

import type { Board } from "../../../platform/board/board.ts";
import { boardTimeZones } from "../../../platform/host/board-time-zones.ts";
import type { ReplicatedStore, VoterOperations } from "../../../replication/ports.ts";
import type { UpgradePorts } from "../leader/reconcile.ts";

/** Entries that may be on their way to a voter while clients write. */
const lagMax = 100;

export function upgradePorts({ time }: Board, store: ReplicatedStore & VoterOperations): UpgradePorts {
  const voters = () => store.members.filter(({ role }) => role === "voter");
  return {
    timeMs: () => time.scheduleMs,
    timeZones: boardTimeZones(),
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
