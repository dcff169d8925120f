/**
 * Decides whether this board's tunnel is blocked. A board that is off is also unreachable, so only voters count: while
 * this board is connected to another board's voter, at least one voter is running.
 */
import type { Fault } from "#lib/parts/fault.ts";

export interface TunnelObservation {
  /** The other boards that are voters. */
  readonly voters: readonly string[];
  /** A sample of the other boards. */
  readonly others: readonly string[];
  readonly unreachable: ReadonlySet<string>;
  /** Whether the tunnel to a voter has worked before, or is required. Boards behind different NATs may never need it. */
  readonly isPathExpected: boolean;
  readonly isMetered: boolean;
  /** The tunnel's UDP port. */
  readonly port: number;
  /** Describes the way of the board's link, if that is not a voter's MQTT port. */
  readonly fallback?: string | undefined;
}

/** Completes the remedy for a blocked tunnel. A metered board may not notice the repair for hours. */
export function withRetryAdvice(remedy: string, isMetered: boolean): string {
  return isMetered
    ? `${remedy}. Then run systemctl restart bramble on this board, because a metered board rarely tries again`
    : remedy;
}

/** Returns a fault if the tunnel is blocked. Call it only while a voter on another board is known to run. */
export function judgeTunnel({
  voters,
  others,
  unreachable,
  isPathExpected,
  isMetered,
  port,
  fallback,
}: TunnelObservation): Fault | undefined {
  if (voters.length === 0 || !voters.every((node) => unreachable.has(node))) return undefined;
  // Such a site is closed on purpose, and its boards are meant to get pods all the same.
  if (fallback !== undefined) {
    return {
      reason: "OnePortOnly",
      message: `pods cannot reach other sites: no packets pass through the WireGuard tunnel, and the board reaches the fleet only at ${fallback}`,
      remedy: withRetryAdvice(
        `rollouts, images, upgrades, logs and shells work without the tunnel. If pods need it, let this site send to UDP port ${port} of ${voters.join(", ")}, and forward that port at the voter's router`,
        isMetered,
      ),
      condition: "Degraded",
    };
  }
  const isAlone = others.every((node) => unreachable.has(node));
  const whom = isAlone ? "other boards" : voters.join(", ");
  return {
    reason: "TunnelBlocked",
    message: `pods cannot reach ${whom}: no packets pass through the WireGuard tunnel, although the connection to the fleet works`,
    remedy: withRetryAdvice(
      `open UDP port ${port} in the firewalls and routers between this board and ${voters.join(", ")}; bramble doctor checks each board's own firewall`,
      isMetered,
    ),
    condition: isAlone && isPathExpected ? "NetworkUnavailable" : "Degraded",
  };
}
