/** Finds a fault that speaks against a change on trial, because the board did not have it before. Pure. */
import type { HealthRow } from "#lib/parts/fault.ts";

/** These faults depend on the site's uplink, power supply and temperature, not on the change. */
const faultsOfSite = ["ResolverSilent", "OnePortOnly", "ProxyCutsConnections", "UnderVoltage", "Hot"];

export const faultKey = ({ part, reason }: HealthRow) => `${part}/${reason}`;

/** `before` has the `faultKey` of each earlier fault. The faults of `ownPart`, which runs the trial, do not count. */
export function describeNewFault(
  before: readonly string[],
  faults: readonly HealthRow[],
  ownPart: string,
): string | undefined {
  const hasOnePort = faults.some(({ reason }) => reason === "OnePortOnly");
  const excused = hasOnePort ? [...faultsOfSite, "RelayUnreachable"] : faultsOfSite;
  const fault = faults.find(
    (row) => row.part !== ownPart && !excused.includes(row.reason) && !before.includes(faultKey(row)),
  );
  return fault && `it had the new fault ${fault.reason}: ${fault.message}`;
}
