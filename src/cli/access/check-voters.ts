/** Finds the voters on which a revocation may not take full effect. */
import { hostOf } from "#lib/endpoint.ts";
import { certificatesPath } from "#protocol/certificates-exchange.ts";
import type { FleetConnection } from "../cli-actions.ts";
import { fetchVoters } from "../voter-commands.ts";

/** The timeout for each voter's response. It is short, because the revocation waits for this check. */
const answerMsMax = 3_000;

/** Returns a warning for each voter that is cut off. */
export async function findVoterWarnings(fleet: FleetConnection): Promise<readonly string[]> {
  const { voters } = await fetchVoters(fleet.api);
  const port = fleet.server.split(":").at(-1);
  const warnings = voters.map(async ({ node, address }) => {
    // A voter answers this request only after it has caught up with the leader.
    const reply = await fleet
      .at(`${hostOf(address)}:${port}`)
      .request({ method: "GET", path: certificatesPath }, AbortSignal.timeout(answerMsMax))
      .catch(() => undefined);
    if (reply?.status === 200) return [];
    return `${node} did not answer. If it is cut off from the other voters, it accepts the credential until it is back`;
  });
  return (await Promise.all(warnings)).flat();
}
