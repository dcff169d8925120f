/** Notices a change of the board's address, such as by a new DHCP lease. */
import { networkInterfaces, uptime } from "node:os";
import { doublingMs } from "../../lib/backoff.ts";
import { type Clock, delay, msUntilNextInterval, pulseMs } from "../../lib/clock.ts";
import { isPrivate } from "../../lib/ipv4.ts";
import type { BoardIdentity } from "../../platform/host/board-identity.ts";
import { readKernelFile } from "../../platform/host/measurements/kernel-text.ts";
import { findCurrentAddress } from "../../platform/host/network/current-address.ts";
import type { Interfaces } from "../../platform/host/network/own-address.ts";

const checkEveryMs = 2 * pulseMs;
/** How long a new address must last. A reconnected cable brings the old address back within this time. */
const steadyMsMin = 5_000;
/** How long a new address must last during boot, when interfaces get their addresses one after the other. */
const steadyMsAfterBoot = 30_000;
const bootSeconds = 120;
/** The longest wait, for a board whose address keeps changing. */
const steadyMsMax = 300_000;

export interface AddressSource {
  interfaces(): Interfaces;
  /** The content of `/proc/net/route`. */
  routes(): string;
  uptimeSeconds(): number;
}

export const ownAddresses: AddressSource = {
  interfaces: networkInterfaces,
  routes: () => readKernelFile("/proc/net/route"),
  uptimeSeconds: uptime,
};

export interface AddressQuestion {
  readonly identity: Pick<BoardIdentity, "address" | "voterId" | "sharedBroker">;
  /** True if the board has no address now. The return of its old address then also ends the wait. */
  readonly isWaiting: boolean;
  /** How many times the address has changed recently. */
  readonly changes: () => number;
  /**
   * Called as soon as a different address appears, even briefly. Called again for a few seconds, because the first
   * packets from a new address are easily lost.
   */
  readonly onSeen: () => void;
}

/** Waits until the board has a stable new address, and returns it. Returns undefined once the signal aborts. */
export async function waitForNewAddress(
  source: AddressSource,
  clock: Clock,
  { identity, isWaiting, changes, onSeen }: AddressQuestion,
  signal: AbortSignal,
): Promise<string | undefined> {
  let seen: { readonly address: string; readonly sinceMs: number } | undefined;
  while (!signal.aborted) {
    const former = identity.address;
    const address = findCurrentAddress(former, source.interfaces(), source.routes());
    if (address === undefined || (address === former && !isWaiting) || isForwarded(identity, address)) seen = undefined;
    else if (address === former) return former;
    else {
      if (seen?.address !== address) seen = { address, sinceMs: clock.monotonicMs() };
      if (clock.monotonicMs() - seen.sinceMs < steadyMsMin) onSeen();
      const isBooting = source.uptimeSeconds() < bootSeconds;
      const steadyMs = doublingMs(
        { delayMsMin: isBooting ? steadyMsAfterBoot : steadyMsMin, delayMsMax: steadyMsMax },
        changes(),
      );
      if (clock.monotonicMs() - seen.sinceMs >= steadyMs) return address;
    }
    await delay(clock, msUntilNextInterval(clock, checkEveryMs), signal).catch(() => {});
  }
  return undefined;
}

/**
 * Whether the board's recorded address is a public one that NAT forwards to its private address. Always false for a
 * voter with its own broker, which must own its address.
 */
function isForwarded({ address, voterId, sharedBroker }: AddressQuestion["identity"], present: string): boolean {
  if (voterId !== undefined && sharedBroker === undefined) return false;
  return !isPrivate(address) && isPrivate(present);
}
