/** Notices a change of the board's address, such as by a new DHCP lease, and the return of its own one. */
import { networkInterfaces, uptime } from "node:os";
import { doublingMs } from "#lib/backoff.ts";
import { type Clock, delay, msUntilNextInterval, pulseMs } from "#lib/clock.ts";
import { sameJson } from "#lib/same-json.ts";
import type { BoardIdentity } from "#platform/host/board-identity.ts";
import type { KnownAddress } from "#platform/host/known-addresses.ts";
import { readKernelFile } from "#platform/host/measurements/kernel-text.ts";
import { chooseAddress, linkOf, updateKnownAddresses } from "#platform/host/network/choose-address.ts";
import type { Interfaces } from "#platform/host/network/own-address.ts";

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
  /** The addresses to which the board returns; undefined if it has stored none. */
  readonly known?: readonly KnownAddress[] | undefined;
  /** Stores a changed list. Never rejects. */
  readonly onKnown?: (known: readonly KnownAddress[]) => Promise<void>;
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
  { identity, known: stored, onKnown, isWaiting, changes, onSeen }: AddressQuestion,
  signal: AbortSignal,
): Promise<string | undefined> {
  let seen: { readonly address: string; readonly sinceMs: number } | undefined;
  const former = identity.address;
  // A voter with its own broker must own its address.
  const mayBeForwarded = identity.voterId === undefined || identity.sharedBroker !== undefined;
  let kept = stored;
  const keep = async (known: readonly KnownAddress[]) => {
    if (!sameJson(known, kept)) await onKnown?.(known);
    kept = known;
  };
  while (!signal.aborted) {
    const links = { interfaces: source.interfaces(), routes: source.routes() };
    const known = updateKnownAddresses(kept ?? [{ address: former }], former, links);
    // While the address is absent, as early in a boot, nothing new is known about it.
    if (linkOf(former, links.interfaces) !== undefined) await keep(known);
    const address = chooseAddress(known, former, links, mayBeForwarded);
    if (address === undefined || (address === former && !isWaiting)) seen = undefined;
    else if (address === former) return former;
    else {
      if (seen?.address !== address) seen = { address, sinceMs: clock.monotonicMs() };
      if (clock.monotonicMs() - seen.sinceMs < steadyMsMin) onSeen();
      const isBooting = source.uptimeSeconds() < bootSeconds;
      const steadyMs = doublingMs(
        { delayMsMin: isBooting ? steadyMsAfterBoot : steadyMsMin, delayMsMax: steadyMsMax },
        changes(),
      );
      if (clock.monotonicMs() - seen.sinceMs >= steadyMs) {
        await keep(known);
        return address;
      }
    }
    await delay(clock, msUntilNextInterval(clock, checkEveryMs), signal).catch(() => {});
  }
  return undefined;
}
