/**
 * The address of its own that a LoadBalancer Service has on the LAN. A condition marks it, because the status may also
 * show the boards' own addresses, which no other board may take over.
 */
import type { Service } from "../kinds/service.ts";
import { findCondition, withCondition } from "../meta/condition.ts";

/** A Service's condition: whether it has an address of its own on the LAN. */
const type = "bramble.io/LanAddress";
const messageOf = (address: string) => `one board at a time answers for ${address}`;

/** Undefined if the Service has none. */
export function lanAddressOf({ spec, status }: Pick<Service, "spec" | "status">): string | undefined {
  const address = status.loadBalancer.ingress?.[0]?.ip;
  if (spec.type !== "LoadBalancer" || address === undefined) return undefined;
  // A leader of an older release changes the address, and leaves the condition as it is.
  return findCondition(status.conditions, type)?.message === messageOf(address) ? address : undefined;
}

/** The conditions of a Service with this address on the LAN, or without one. */
export function conditionsWith(
  conditions: Service["status"]["conditions"],
  address: string | undefined,
  now: string,
): Service["status"]["conditions"] {
  if (address !== undefined)
    return withCondition(conditions, { type, status: "True", reason: "Assigned", message: messageOf(address) }, now);
  if (findCondition(conditions, type) === undefined) return conditions;
  const others = conditions?.filter((condition) => condition.type !== type) ?? [];
  return others.length === 0 ? undefined : others;
}
