/** Reports a network of the board, such as a hotspot, that has addresses which the fleet uses. */

import { serviceRangeOf } from "#api/services/service-range.ts";
import { rangeFaults } from "#doctor/checks/ranges.ts";
import { msUntilNextInterval, pulseMs } from "#lib/clock.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { bridgeName, tunnelName } from "#network/ports.ts";
import { type BoardPartContext, definePart, type RunningPart, startLoop } from "#platform/board/board-part.ts";
import { parseMainTable } from "#platform/host/doctor/route-facts.ts";
import { readKernelFile } from "#platform/host/measurements/kernel-text.ts";

const checkMs = 9 * pulseMs;

export const rangesPart = definePart({ name: "ranges", start: startRanges });

function startRanges(context: BoardPartContext): RunningPart {
  const { podCidr, serviceCidr } = context.board.identity;
  const fleet = { podCidr, serviceCidr: serviceRangeOf(serviceCidr).cidr, ownLinks: [bridgeName, tunnelName] };
  const failure: Fault = {
    reason: "RangesNotChecked",
    message: "the board cannot check whether its networks overlap the fleet's addresses",
    remedy: "see bramble doctor on the board",
    condition: "Degraded",
  };
  const reconcile = async () => ({
    faults: rangeFaults({ ...fleet, routes: parseMainTable(readKernelFile("/proc/self/net/route")) }),
    againMs: msUntilNextInterval(context.clock, checkMs),
  });
  return startLoop({ name: "ranges", failure, reconcile }, context);
}
