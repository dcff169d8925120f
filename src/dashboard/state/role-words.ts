/** Puts roles into plain words. Pure. */
import type { HeldRole } from "#protocol/access/bindings.ts";

const wordsByRole = new Map([
  ["view", "look"],
  ["edit", "change"],
  ["admin", "administer"],
  ["cluster-admin", "administer"],
  ["bramble:telemetry-reader", "read the public MQTT topics"],
  ["bramble:ssh", "reach boards with SSH"],
  ["bramble:tunnel", "open tunnels through boards"],
  ["bramble:rebooter", "reboot boards"],
  ["bramble:upgrader", "upgrade boards"],
  ["bramble:image-loader", "load images"],
]);
const namespaceRoles = ["view", "edit", "admin"];

/** Returns a line for each role, such as `May look in shop, wiki`. */
export function describeRoles(roles: readonly HeldRole[]): readonly string[] {
  const lines = Array.from(Map.groupBy(roles, describeRole), ([words, same]) => {
    const fleetWide = same.filter(({ namespace }) => namespace === undefined);
    if (fleetWide.length === 0) return `${words} in ${[...new Set(same.map(({ namespace }) => namespace))].join(", ")}`;
    if (fleetWide.some(({ name }) => name === "cluster-admin")) return `${words} the whole fleet`;
    return fleetWide.some(({ name }) => namespaceRoles.includes(name)) ? `${words} in all namespaces` : words;
  });
  return lines.length === 0 ? ["No role"] : lines;
}

/** A Role of a namespace may have any rules, whatever its name. */
function describeRole({ kind, name }: HeldRole): string {
  const words = kind === "ClusterRole" ? wordsByRole.get(name) : undefined;
  return words === undefined ? `Has the role ${name}` : `May ${words}`;
}
