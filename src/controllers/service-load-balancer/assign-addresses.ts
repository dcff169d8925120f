/** Chooses an address of the LAN for each LoadBalancer Service. Pure: the same Services always get the same addresses. */
import type { Service } from "../../api/kinds/service.ts";
import { lanAddressOf } from "../../api/services/lan-address.ts";
import { formatAddress, parseAddress } from "../../lib/ipv4.ts";
import { classOfService } from "../ingress-address/plan.ts";
import { type AddressRange, formatRanges, includesAddress } from "./address-ranges.ts";

/** Annotations that ask for an address, as `spec.loadBalancerIP` does. Those of MetalLB keep its manifests working. */
const requestAnnotations = [
  "bramble.io/load-balancer-ip",
  "metallb.io/loadBalancerIPs",
  "metallb.universe.tf/loadBalancerIPs",
];

export type Assignment = { readonly kind: "assigned"; readonly address: string } | Refusal;
export interface Refusal {
  readonly kind: "refused";
  /** For an event. */
  readonly reason: string;
}

/** The address that the Service asks for. */
export function requestedAddress({ metadata, spec }: Service): string | undefined {
  const asked = requestAnnotations.map((name) => metadata.annotations?.[name]).find((text) => text);
  return asked ?? (spec.loadBalancerIP || undefined);
}

/**
 * By the Services' uids. A Service keeps its address while it may. Of several that ask for the same one, the holder has
 * it, or else the oldest. Those of Ingresses get a free one last, since the boards' own addresses route to the sites, too.
 * `boards` are the boards' own addresses, which no Service gets.
 */
export function assignAddresses(
  services: readonly Service[],
  ranges: readonly AddressRange[],
  boards: ReadonlySet<string>,
): ReadonlyMap<string, Assignment> {
  const assignments = new Map<string, Assignment>();
  const holders = new Map<string, string>();
  const take = ({ metadata }: Service, address: string) => {
    holders.set(address, `${metadata.namespace}/${metadata.name}`);
    assignments.set(metadata.uid ?? "", { kind: "assigned", address });
  };
  const isUsable = (address: string) => {
    const number = parseAddress(address);
    return number !== undefined && includesAddress(ranges, number) && !boards.has(address) && !holders.has(address);
  };

  const byAge = services.toSorted(compareAge);
  for (const service of byAge) {
    const current = lanAddressOf(service);
    const requested = requestedAddress(service);
    if (current !== undefined && (requested ?? current) === current && isUsable(current)) take(service, current);
  }
  const waiting = byAge.filter(({ metadata }) => !assignments.has(metadata.uid ?? ""));
  for (const service of waiting) {
    const requested = requestedAddress(service);
    if (requested === undefined) continue;
    if (isUsable(requested)) take(service, requested);
    else assignments.set(service.metadata.uid ?? "", refusalOf(requested, ranges, boards, holders.get(requested)));
  }
  const free = freeAddresses(ranges, isUsable);
  const isOfIngresses = (service: Service) => classOfService(service) !== undefined;
  for (const service of [...waiting.filter((each) => !isOfIngresses(each)), ...waiting.filter(isOfIngresses)]) {
    if (requestedAddress(service) !== undefined) continue;
    const next = free.next();
    if (!next.done) take(service, next.value);
    else
      assignments.set(service.metadata.uid ?? "", {
        kind: "refused",
        reason: `no address is free in ${formatRanges(ranges)}: enlarge the range, or delete a Service of the type LoadBalancer`,
      });
  }
  return assignments;
}

function refusalOf(
  requested: string,
  ranges: readonly AddressRange[],
  boards: ReadonlySet<string>,
  holder: string | undefined,
): Refusal {
  const why = boards.has(requested)
    ? "it is a board's own address"
    : holder === undefined
      ? `it is not in the range ${formatRanges(ranges)}`
      : `the Service ${holder} has it`;
  return {
    kind: "refused",
    reason: `cannot assign the address ${requested}: ${why}; ask for another one, or for none`,
  };
}

/** Addresses that end with 0 or 255 are given only on request: they may be a network's own, or its broadcast address. */
function* freeAddresses(ranges: readonly AddressRange[], isUsable: (address: string) => boolean): Generator<string> {
  for (const { first, last } of ranges) {
    for (let number = first; number <= last; number += 1) {
      const address = formatAddress(number);
      if (number % 256 !== 0 && number % 256 !== 255 && isUsable(address)) yield address;
    }
  }
}

function compareAge({ metadata: one }: Service, { metadata: other }: Service): number {
  const key = ({ creationTimestamp, namespace, name }: Service["metadata"]) =>
    `${creationTimestamp ?? ""} ${namespace} ${name}`;
  return key(one) < key(other) ? -1 : 1;
}
