/** Chooses an address of the LAN for each LoadBalancer Service. Pure: the same Services always get the same addresses. */

import type { Service } from "#api/kinds/service.ts";
import { lanAddressOf } from "#api/services/lan-address.ts";
import { formatAddress, parseAddress } from "#lib/ipv4.ts";
import { type AddressRange, formatRanges, includesAddress } from "./address-ranges.ts";
import { compareByAge, requestedAddress, sharingConflict, sharingKey } from "./address-wishes.ts";

export type Assignment = { readonly kind: "assigned"; readonly address: string } | Refusal;
export interface Refusal {
  readonly kind: "refused";
  /** Why the Service gets no address, as the message of an Event. */
  readonly reason: string;
}

/**
 * Assigns IP addresses to Services, by uid. A Service keeps its address while it may. If several request the same one,
 * the current holder gets it, or else the oldest. Ingress Services come last, since Ingresses are also served on the
 * boards' own addresses. Those addresses are in `boards`, and are never assigned. Neither are the `fixed`
 * addresses of other Services.
 */
export function assignAddresses(
  services: readonly Service[],
  ranges: readonly AddressRange[],
  boards: ReadonlySet<string>,
  isProxyService: (service: Service) => boolean = () => false,
  fixed: ReadonlySet<string> = new Set(),
): ReadonlyMap<string, Assignment> {
  const assignments = new Map<string, Assignment>();
  const holders = new Map<string, readonly Service[]>();
  const assignAddress = (service: Service, address: string) => {
    holders.set(address, [...(holders.get(address) ?? []), service]);
    assignments.set(service.metadata.uid ?? "", { kind: "assigned", address });
  };
  const whyAddressUnavailable = (service: Service, address: string) => {
    if (boards.has(address)) return "it is a board's own address";
    if (fixed.has(address)) return "it is the fixed address of another Service";
    if (!includesAddress(ranges, parseAddress(address) ?? -1)) return `it is not in the range ${formatRanges(ranges)}`;
    return holders.get(address)?.flatMap((holder) => sharingConflict(service, holder) ?? [])[0];
  };
  const byAge = services.toSorted(compareByAge);
  for (const service of byAge) {
    const current = lanAddressOf(service);
    const isWanted = current !== undefined && (requestedAddress(service) ?? current) === current;
    if (isWanted && whyAddressUnavailable(service, current) === undefined) assignAddress(service, current);
  }
  const waiting = byAge.filter(({ metadata }) => !assignments.has(metadata.uid ?? ""));
  for (const service of waiting) {
    const requested = requestedAddress(service);
    if (requested === undefined) continue;
    const why = whyAddressUnavailable(service, requested);
    const reason = `cannot assign the address ${requested}: ${why}; ask for another one, or for none`;
    if (why === undefined) assignAddress(service, requested);
    else assignments.set(service.metadata.uid ?? "", { kind: "refused", reason });
  }
  const free = freeAddresses(ranges, (address) => !boards.has(address) && !fixed.has(address) && !holders.has(address));
  const findSharedAddress = (service: Service) =>
    sharingKey(service) && holders.keys().find((address) => whyAddressUnavailable(service, address) === undefined);
  for (const service of [...waiting.filter((each) => !isProxyService(each)), ...waiting.filter(isProxyService)]) {
    if (requestedAddress(service) !== undefined) continue;
    const address: string | undefined = findSharedAddress(service) ?? free.next().value;
    if (address !== undefined) assignAddress(service, address);
    else
      assignments.set(service.metadata.uid ?? "", {
        kind: "refused",
        reason: `no address is free in ${formatRanges(ranges)}: enlarge the range, or delete a Service of the type LoadBalancer`,
      });
  }
  return assignments;
}

/** Yields the free addresses. Skips those ending in 0 or 255, which may be network or broadcast addresses. */
function* freeAddresses(ranges: readonly AddressRange[], isUsable: (address: string) => boolean): Generator<string> {
  for (const { first, last } of ranges) {
    for (let number = first; number <= last; number += 1) {
      const address = formatAddress(number);
      if (number % 256 !== 0 && number % 256 !== 255 && isUsable(address)) yield address;
    }
  }
}
