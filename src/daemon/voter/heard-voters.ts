/** Tracks whether other voters are alive, for voters that have no Node to show it. */
import type { Clock } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import type { ReplicatedStore, VoterTransport } from "#replication/ports.ts";
import { reportValidMs } from "#telemetry/availability/plan.ts";

/** The time of the voter's last message, in milliseconds since 1970, if that was too long ago; otherwise undefined. */
export type SilentSince = (voterId: string) => number | undefined;

/**
 * Tracks when each voter last sent a message on the `telemetry` channel, which all voters use. Before the first
 * message, silence counts from this voter's start, or from the other voter's admission if that was later.
 */
export function trackVoterSilence(
  fleet: Pick<ReplicatedStore, "self" | "members" | "onMembers">,
  transport: Pick<VoterTransport, "onMessage">,
  clock: Clock,
): SilentSince {
  const now = () => ({ monotonicMs: clock.monotonicMs(), timeMs: epochMs(clock.now()) });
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
