import type { Clock } from "#lib/clock.ts";
import type { NetworkProbes } from "#network/ports.ts";
import { routeCounts } from "#platform/host/network/network-probes.ts";
import type { NetworkOptions } from "#platform/host/network/start-network.ts";
import { createDoorbell } from "#platform/wireguard/doorbell.ts";
import { partContext } from "#test/support/lib/part-context.ts";
import type { BareBoard } from "./bare-board.ts";

/** The context for a bare board's network. The test runs outside that network, so only the route probe works. */
export function bareBoardContext({ ownNet }: BareBoard, clock: Clock) {
  const probes: NetworkProbes = {
    hasRules: async () => true,
    routeCounts: () => routeCounts(ownNet),
    isTunnelFrozen: async () => false,
    forwardsPackets: () => true,
  };
  const quietPaths: NetworkOptions["quietPaths"] = {
    isMetered: false,
    isReturning: false,
    doorbell: createDoorbell(),
    readLan: async () => ({ lan: "10.99.0.0/24" }),
    listTalkers: async () => [],
    sendNote: () => {},
  };
  return { ...partContext(clock), probes, quietPaths };
}
