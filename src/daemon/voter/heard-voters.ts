/** Tells whether another voter is in the fleet, where it has no Node that would. */
import type { Clock } from "../../lib/clock.ts";
import type { ReplicatedStore, VoterTransport } from "../../replication/ports.ts";
import { reportValidMs } from "../../telemetry/availability/plan.ts";

/** The time of the voter's last message, in milliseconds since 1970, if that was too long ago; otherwise undefined. */
export type SilentSince = (voterId: string) => number | undefined;

/**
 * Every voter reports to all others on the channel `telemetry`, whoever leads. Until its first report, the start of this voter
 * counts as one, or its own admission if that was later.
 */
export function hearVoters(
  fleet: Pick<ReplicatedStore, "self" | "members" | "onMembers">,
  transport: Pick<VoterTransport, "onMessage">,
  clock: Clock,
): SilentSince {
  const now = () => ({ monotonicMs: clock.monotonicMs(), timeMs: clock.nowMs() });
  const started = now();
  const heard = new Map<string, typeof started>(fleet.members.map(({ id }) => [id, started]));
  fleet.onMembers(() => {
    for (const { id } of fleet.members) if (!heard.has(id)) heard.set(id, now());
  });
  transport.onMessage((from, channel) => {
    if (channel === "telemetry") heard.set(from, now());
  });
  return (voterId) => {
    const { monotonicMs, timeMs } = heard.get(voterId) ?? started;
    return voterId !== fleet.self && clock.monotonicMs() - monotonicMs > reportValidMs ? timeMs : undefined;
  };
}
