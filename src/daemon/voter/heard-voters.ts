/** Tells whether another voter is in the fleet, where it has no Node that would. */
import type { Clock } from "../../lib/clock.ts";
import type { VoterTransport } from "../../replication/ports.ts";
import { reportValidMs } from "../../telemetry/availability/plan.ts";

/** The time of the voter's last message, in milliseconds since 1970, if that was too long ago; otherwise undefined. */
export type SilentSince = (voterId: string) => number | undefined;

/** Every voter reports to all others on the channel `telemetry`, whoever leads. The start of this voter counts as a message. */
export function hearVoters(self: string, transport: Pick<VoterTransport, "onMessage">, clock: Clock): SilentSince {
  const now = () => ({ monotonicMs: clock.monotonicMs(), timeMs: clock.nowMs() });
  const started = now();
  const heard = new Map<string, typeof started>();
  transport.onMessage((from, channel) => {
    if (channel === "telemetry") heard.set(from, now());
  });
  return (voterId) => {
    const { monotonicMs, timeMs } = heard.get(voterId) ?? started;
    return voterId !== self && clock.monotonicMs() - monotonicMs > reportValidMs ? timeMs : undefined;
  };
}
