/** The addresses of the board's pods, from the labels of their sandboxes and from this process's own assignments. */
import { addressAt, parseAddress, parsePrefix } from "#lib/ipv4.ts";
import type { ObservedPod } from "./observed-pod.ts";

export class AddressBook {
  readonly #byPod = new Map<string, string>();
  /** The last assigned address. Addresses rotate, so that packets for a deleted pod do not reach a new one. */
  #latest: string | undefined;

  /**
   * Records the address in a sandbox's label, even if the sandbox does not run: a pod keeps its address over a power
   * loss.
   */
  recordPodAddress(observed: ObservedPod): void {
    const address = observed.sandboxes.find((sandbox) => sandbox.address !== undefined)?.address;
    if (address === undefined || this.#byPod.get(observed.uid) === address) return;
    this.#byPod.set(observed.uid, address);
    if ((parseAddress(address) ?? 0) > (parseAddress(this.#latest ?? "") ?? 0)) this.#latest = address;
  }

  addressOf(podUid: string): string | undefined {
    return this.#byPod.get(podUid);
  }

  /** The pod's address, or a free one of `podCidr` if it has none; undefined if the range is used up. */
  assign(podUid: string, podCidr: string): string | undefined {
    const known = this.#byPod.get(podUid);
    if (known !== undefined) return known;
    const address = findFreeAddress(podCidr, new Set(this.#byPod.values()), this.#latest);
    if (address === undefined) return undefined;
    this.#latest = address;
    this.#byPod.set(podUid, address);
    return address;
  }

  release(podUid: string): void {
    this.#byPod.delete(podUid);
  }
}

/** The number of reserved addresses at the start of a pod range: the network address and the bridge's address. */
const reservedFirst = 2;
/** The number of reserved addresses at the end of a pod range: the broadcast address. */
const reservedLast = 1;

/** Number of pods for which `podCidr` has addresses; 0 if it is invalid. */
export function addressCount(podCidr: string): number {
  const prefix = parsePrefix(podCidr);
  return prefix === undefined ? 0 : 2 ** (32 - prefix.bits) - reservedFirst - reservedLast;
}

/**
 * The first free address of `podCidr` (`10.42.1.0/24`) after `latest`, starting again from `.2` at the end. Undefined
 * if all addresses are in `taken` or the range is invalid.
 */
export function findFreeAddress(podCidr: string, taken: ReadonlySet<string>, latest?: string): string | undefined {
  const prefix = parsePrefix(podCidr);
  if (prefix === undefined) return undefined;
  const count = addressCount(podCidr);
  const begin = (parseAddress(latest ?? "") ?? prefix.base + 1) + 1 - prefix.base - reservedFirst;
  for (let step = 0; step < count; step += 1) {
    // The double modulo avoids a negative offset if `latest` belongs to another range.
    const address = addressAt(prefix, reservedFirst + ((((begin + step) % count) + count) % count));
    if (!taken.has(address)) return address;
  }
  return undefined;
}
