/** Notices a change of the board's address, such as by a new DHCP lease. */
import { networkInterfaces, uptime } from "node:os";
import { doublingMs } from "../../lib/backoff.ts";
import { type Clock, delay, pulseMs, untilNext } from "../../lib/clock.ts";
import { isPrivate } from "../../lib/ipv4.ts";
import type { BoardIdentity } from "../../platform/host/board-identity.ts";
import { kernelText } from "../../platform/host/measurements/kernel-text.ts";
import type { Interfaces } from "../../platform/host/network/own-address.ts";
import { presentAddress } from "../../platform/host/network/present-address.ts";

const checkEveryMs = 2 * pulseMs;
/** A cable that is plugged in again brings the former address back within this time. */
const steadyMsMin = 5_000;
/** While a board boots, its interfaces get their addresses one after the other. */
const steadyMsAfterBoot = 30_000;
const bootSeconds = 120;
/** For a board whose address does not keep still. */
const steadyMsMax = 300_000;

export interface AddressSource {
  interfaces(): Interfaces;
  /** `/proc/net/route` */
  routes(): string;
  /** Since the machine's start. */
  uptimeSeconds(): number;
}

export const ownAddresses: AddressSource = {
  interfaces: networkInterfaces,
  routes: () => kernelText("/proc/net/route"),
  uptimeSeconds: uptime,
};

export interface AddressQuestion {
  readonly identity: Pick<BoardIdentity, "address" | "voterId" | "sharedBroker">;
  /** The board waits for an address: its former one will do as well. */
  readonly isWaiting: boolean;
  /** How many times the address has changed recently. */
  readonly changes: () => number;
  /**
   * Called as soon as the board has another address, which may be for a moment only, and again for a few seconds, because the
   * first packets from a new address are easily lost.
   */
  readonly onSeen: () => void;
}

/** Resolves with the address that the board is to go on with, or undefined once the signal aborts. */
export async function nextAddress(
  source: AddressSource,
  clock: Clock,
  { identity, isWaiting, changes, onSeen }: AddressQuestion,
  signal: AbortSignal,
): Promise<string | undefined> {
  let seen: { readonly address: string; readonly sinceMs: number } | undefined;
  while (!signal.aborted) {
    const former = identity.address;
    const address = presentAddress(former, source.interfaces(), source.routes());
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
    await delay(clock, untilNext(clock, checkEveryMs), signal).catch(() => {});
  }
  return undefined;
}

/**
 * Whether a router or provider forwards the board's public address to its private one, so that the board never had the
 * public address itself. A voter with its own broker must have that address.
 */
function isForwarded({ address, voterId, sharedBroker }: AddressQuestion["identity"], present: string): boolean {
  if (voterId !== undefined && sharedBroker === undefined) return false;
  return !isPrivate(address) && isPrivate(present);
}
