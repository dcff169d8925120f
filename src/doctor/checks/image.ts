/** Reports the known limits of the board's OS image. */
import type { HostFacts } from "../facts.ts";
import type { Finding } from "../finding.ts";
import { imageLimitNames, imageLimits } from "../image-limits.ts";

export function checkImage({ system, power }: HostFacts): readonly Finding[] {
  // Debian's own images for the Raspberry Pi have no voltage sensor either.
  const isUnmeasured =
    system.model?.startsWith("Raspberry Pi") === true &&
    power.throttled === undefined &&
    power.isUnderVoltage === undefined;
  return imageLimitNames
    .filter((name) => system.imageLimits.includes(name) || (name === "under-voltage" && isUnmeasured))
    .map((name) => ({ check: "system-limit", severity: "note", ...imageLimits[name] }));
}
