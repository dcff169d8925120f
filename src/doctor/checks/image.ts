/** Reports the known limits of the board's OS image. */
import type { HostFacts } from "../facts.ts";
import type { Finding } from "../finding.ts";
import { imageLimitNames, imageLimits } from "../image-limits.ts";

export function checkImage({ system, power }: HostFacts): readonly Finding[] {
  // Also detect a missing voltage sensor directly, because Debian's own Raspberry Pi images have none.
  const isUnmeasured =
    system.model?.startsWith("Raspberry Pi") === true &&
    power.throttled === undefined &&
    power.isUnderVoltage === undefined;
  return imageLimitNames
    .filter((name) => system.imageLimits.includes(name) || (name === "under-voltage" && isUnmeasured))
    .map((name) => ({ check: "system-limit", severity: "note", ...imageLimits[name] }));
}
