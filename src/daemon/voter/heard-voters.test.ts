import { expect, it } from "vitest";
import type { Member, VoterId } from "#replication/ports.ts";
import { reportValidMs } from "#telemetry/availability/plan.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { trackVoterSilence } from "./heard-voters.ts";

const member = (id: string): Member => ({ id: id as VoterId, node: id, address: `${id}:8883`, role: "voter" });

it("a voter that has just joined is not silent before its first report is due, and renews nobody else's time", () => {
  const clock = new VirtualClock();
  const startedMs = clock.nowMs();
  let changed = () => {};
  const fleet = {
    self: member("b1").id,
    members: [member("b1"), member("b2")],
    onMembers(listener: () => void) {
      changed = listener;
      return () => {};
    },
  };
  const silentSince = trackVoterSilence(fleet, { onMessage: () => {} }, clock);
  clock.advance(10 * reportValidMs);
  const joinedMs = clock.nowMs();
  fleet.members.push(member("nas"));
  changed();
  clock.advance(reportValidMs);
  expect(["b1", "b2", "nas"].map(silentSince)).toEqual([undefined, startedMs, undefined]);
  clock.advance(1);
  expect(silentSince("nas")).toBe(joinedMs);
});
