import { join } from "node:path";
import type { FleetFacts } from "#doctor/facts.ts";
import type { HostRoot } from "#doctor/ports.ts";
import { parseEndpoint } from "#lib/endpoint.ts";
import { askBrokerLimit } from "../../mqtt/shared/broker-limit.ts";
import type { BoardIdentity } from "../board-identity.ts";

/** Queries the shared broker's message size limit. Undefined if there is no such broker or the query fails. */
export async function readBrokerFacts(
  root: HostRoot,
  dataDir: string,
  { sharedBroker, node }: Pick<BoardIdentity, "sharedBroker" | "node">,
): Promise<FleetFacts["sharedBroker"]> {
  const endpoint = parseEndpoint(sharedBroker?.url.slice("mqtts://".length) ?? "");
  if (sharedBroker === undefined || endpoint === undefined) return undefined;
  const read = (name: string) => root.text(join(dataDir, "pki", name));
  const [fleetCaPem, certificatePem, keyPem] = await Promise.all(["ca.crt", "board.crt", "board.key"].map(read));
  const caPem = sharedBroker.caPem ?? fleetCaPem;
  if (caPem === undefined || certificatePem === undefined || keyPem === undefined) return undefined;
  const clientId = `doctor/${node}/${process.pid}`;
  const messageBytesMax = await askBrokerLimit(endpoint, { caPem, certificatePem, keyPem }, clientId);
  return messageBytesMax === undefined ? undefined : { url: sharedBroker.url, messageBytesMax };
}
