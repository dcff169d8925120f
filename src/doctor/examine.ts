/** Runs all of the doctor's checks, in the order in which problems should be fixed. */
import { checkAddress } from "./checks/address.ts";
import { checkClock } from "./checks/clock.ts";
import { checkEngine } from "./checks/engine.ts";
import { checkFirewall } from "./checks/firewall.ts";
import { checkHardware } from "./checks/hardware.ts";
import { checkHealth } from "./checks/health.ts";
import { checkIdentity } from "./checks/identity.ts";
import { checkImage } from "./checks/image.ts";
import { checkKernel } from "./checks/kernel.ts";
import { checkNeighbours } from "./checks/neighbours.ts";
import { checkNetwork } from "./checks/network.ts";
import { checkPrograms } from "./checks/programs.ts";
import { checkRequirements } from "./checks/requirements.ts";
import { checkStorage } from "./checks/storage.ts";
import type { HostFacts } from "./facts.ts";
import type { Finding, Severity } from "./finding.ts";

const rank: Readonly<Record<Severity, number>> = { error: 0, warning: 1, note: 2 };

/** Returns the findings for these facts, the most severe first. Pure. */
export function runChecks(facts: HostFacts): readonly Finding[] {
  const requirements = checkRequirements(facts.requirements);
  // The other facts are only valid on Linux.
  if (facts.requirements.platform !== "linux") return requirements;
  const rest = [
    checkKernel,
    checkEngine,
    checkPrograms,
    checkClock,
    checkStorage,
    checkNetwork,
    checkNeighbours,
    checkFirewall,
    checkAddress,
    checkHardware,
    checkImage,
    checkIdentity,
    checkHealth,
  ];
  return sortBySeverity([...requirements, ...rest.flatMap((check) => check(facts))]);
}

/** Checks only the disk and the clock, which is all that a voter-only machine needs. */
export function examineVoterOnly(facts: HostFacts): readonly Finding[] {
  return sortBySeverity([...checkClock(facts), ...checkStorage(facts)]);
}

function sortBySeverity(findings: readonly Finding[]): readonly Finding[] {
  return findings.toSorted((one, other) => rank[one.severity] - rank[other.severity]);
}
