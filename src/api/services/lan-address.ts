/**
 * The dedicated LAN address of a LoadBalancer Service. A condition marks it, because the status may also list boards'
 * own addresses, which no other board may take over.
 */
import type { Service } from "../kinds/service.ts";
import { findCondition, withCondition } from "../meta/condition.ts";

/** A Service's condition: whether it has an address of its own on the LAN. */
const type = "bramble.io/LanAddress";
const lanAddressMessage = (address: string) => `one board at a time answers for ${address}`;

/** Returns the Service's own LAN address, or undefined if it has none. */
export function lanAddressOf({ spec, status }: Pick<Service, "spec" | "status">): string | undefined {
  const address = status.loadBalancer.ingress?.[0]?.ip;
  if (spec.type !== "LoadBalancer" || address === undefined) return undefined;
  // Compare the message, because a leader of an older release changes the address without updating the condition.
  return findCondition(status.conditions, type)?.message === lanAddressMessage(address) ? address : undefined;
}

/** Sets the LAN address condition, or removes it if `address` is undefined. */
export function withLanAddressCondition(
  conditions: Service["status"]["conditions"],
  address: string | undefined,
  now: string,
): Service["status"]["conditions"] {
  if (address !== undefined)
    return withCondition(
      conditions,
      { type, status: "True", reason: "Assigned", message: lanAddressMessage(address) },
      now,
    );
  if (findCondition(conditions, type) === undefined) return conditions;
  const others = conditions?.filter((condition) => condition.type !== type) ?? [];
  return others.length === 0 ? undefined : others;
}
