/** The fixed addresses of a Service: addresses of the user's choice that lead to its pod, on every port. */
import { parseAddress } from "#lib/ipv4.ts";
import type { Service } from "../kinds/service.ts";

/**
 * On a headless Service: `172.20.0.3,192.168.1.50`. The pods of its namespace reach its pod at these addresses, on
 * every port. Boards answer on the LAN for the first one that is also in `externalIPs`.
 */
export const fixedAddressesAnnotation = "bramble.io/fixed-addresses";

/** The maximum number of addresses, because each one needs rules for every pod of the namespace. */
export const fixedAddressesMax = 8;

type AddressedService = Pick<Service, "metadata" | "spec">;

export function listFixedAddresses({ metadata, spec }: AddressedService): readonly string[] {
  if (spec.clusterIP !== "None") return [];
  const items = metadata.annotations?.[fixedAddressesAnnotation]?.split(",") ?? [];
  return items
    .map((item) => item.trim())
    .filter((item) => parseAddress(item) !== undefined)
    .slice(0, fixedAddressesMax);
}

/** Returns the fixed address on the LAN. It must be in `externalIPs`, because writing that field needs a right. */
export function findFixedLanAddress(service: AddressedService): string | undefined {
  return listFixedAddresses(service).find((address) => service.spec.externalIPs?.includes(address));
}
