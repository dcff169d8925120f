/** Checks a board's requirements and network overlaps before `run`. Each doctor finding becomes one line. */
import { defaultServiceCidr } from "#api/services/service-range.ts";
import { checkRanges } from "#doctor/checks/ranges.ts";
import { checkRequirements } from "#doctor/checks/requirements.ts";
import type { RequirementFacts } from "#doctor/facts.ts";
import type { Finding } from "#doctor/finding.ts";
import type { HostRoot } from "#doctor/ports.ts";
import { engines } from "#lib/engines.ts";
import { bridgeName, tunnelName } from "#network/ports.ts";
import type { BoardIdentity } from "#platform/host/board-identity.ts";
import { directoryRoot } from "#platform/host/doctor/directory-root.ts";
import { readRoutes } from "#platform/host/doctor/route-facts.ts";

/** Lists the missing requirements, in the order in which to fix them. */
export function missingRequirements(facts: RequirementFacts): readonly string[] {
  return checkRequirements(facts).map(formatFinding);
}

/** Whether the board has an engine that does not answer at present. */
export function isEngineDown({ engine, engineName, programs }: RequirementFacts): boolean {
  return engine === "refused" || engine === "silent" || (engine === "absent" && programs[engines[engineName].program]);
}

/** Returns one message for each of the board's networks that overlaps the fleet's pod or Service range. */
export async function overlappingNetworks(
  { podCidr, serviceCidr = defaultServiceCidr }: Pick<BoardIdentity, "podCidr" | "serviceCidr">,
  root: Pick<HostRoot, "text" | "run"> = directoryRoot("/"),
): Promise<readonly string[]> {
  const routes = await readRoutes(root);
  return checkRanges({ podCidr, serviceCidr, routes, ownLinks: [bridgeName, tunnelName] }).map(formatFinding);
}

function formatFinding({ what, fix }: Finding): string {
  return `${what}: ${fix}`;
}
