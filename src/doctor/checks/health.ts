/** The faults that the running bramble has found in its parts. */
import type { HostFacts } from "../facts.ts";
import type { Finding } from "../finding.ts";

/** The board components that the doctor checks itself. Their health rows are skipped, as they would be duplicates. */
const ownParts = ["hardware", "firewall", "programs"];

export function checkHealth({ health }: HostFacts): readonly Finding[] {
  return health
    .filter(({ part }) => !ownParts.includes(part))
    .map(({ part, reason, message, remedy, condition, isCritical, since }) => ({
      check: "health",
      severity: condition === "Ready" || condition === "NetworkUnavailable" || isCritical ? "error" : "warning",
      what: `the part ${part} reports ${reason} since ${since}`,
      why: message,
      fix: remedy,
    }));
}
