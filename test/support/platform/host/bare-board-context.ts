import type { Clock } from "#lib/clock.ts";
import type { NetworkProbes } from "#network/ports.ts";
import { routeCounts } from "#platform/host/network/network-probes.ts";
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
  return { ...partContext(clock), probes };
}
