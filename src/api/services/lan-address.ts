/**
 * The dedicated LAN address of a LoadBalancer Service. A condition marks it, because the status may also list boards'
 * own addresses, which no other board may take over.
 */
import { lanAddressMessage } from "#previous-release/contract/lan-address-message.ts";
import type { Service } from "../kinds/service.ts";
import { findCondition, withCondition } from "../meta/condition.ts";

/** A Service's condition: whether it has an address of its own on the LAN. */
const type = "bramble.io/LanAddress";

/** Returns the Service's own LAN address, or undefined if it has none. */
export function lanAddressOf({ spec, status }: Pick<Service, "spec" | "status">): string | undefined {
  const address = status.loadBalancer.ingress?.[0]?.ip;
  if (spec.type !== "LoadBalancer" || address === undefined) return undefined;
  return findCondition(status.conditions, type)?.status === "True" ? address : undefined;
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
