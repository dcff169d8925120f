/** `bramble telemetry`: grants and revokes read access to the public topics. */

import { ApiClient } from "#client/api-client.ts";
import { createSender } from "#client/reply.ts";
import { hostOf } from "#lib/endpoint.ts";
import { endedGrantNote, listGrants, revokeGrant, telemetryGrants } from "#protocol/access/account-grants.ts";
import type { HeldRole } from "#protocol/access/bindings.ts";
import { telemetryRoot } from "#protocol/telemetry/topics.ts";
import { createGrant } from "./access/create-grant.ts";
import { readFleetCa } from "./access/read-fleet-ca.ts";
import { listFacts } from "./answer.ts";
import type { CliContext, FleetConnection } from "./cli-actions.ts";
import { textTable } from "./output.ts";

const role: HeldRole = { kind: "ClusterRole", name: "bramble:telemetry-reader" };

const caFile = "bramble-ca.crt";

/** Creates a grant, and prints its token once with an example command. Throws `UsageError` if it exists. */
export async function grantTelemetry(
  { api, fleet, server }: FleetConnection,
  name: string,
  port: number,
  io: CliContext,
): Promise<void> {
  const caPem = await readFleetCa(new ApiClient(api));
  const token = await createGrant(api, telemetryGrants, { name, role }, io);
  const host = hostOf(server);
  io.out(`${token}

This token is ${name}'s password, with any user name; it is not shown again. Save the fleet's CA, and try it:

cat > ${caFile} <<END
${caPem.trim()}
END
mosquitto_sub -h ${host} -p ${port} --cafile ${caFile} \\
    -u ${name} -P ${token} \\
    -v -t '${telemetryRoot(fleet)}/#'

Revoke the grant with: bramble telemetry revoke ${name}
`);
}

export async function listTelemetryGrants({ api }: FleetConnection, io: CliContext): Promise<void> {
  const grants = await listGrants(createSender(api), telemetryGrants);
  const rows = grants.map(({ name, since = "", hasEnded }) => [name, since, hasEnded ? endedGrantNote : ""]);
  const noteHeading = grants.some(({ hasEnded }) => hasEnded) ? "NOTE" : "";
  await io.show({
    text: textTable([["NAME", "SINCE", noteHeading], ...rows]),
    ifEmpty: "There are no grants. Create one with: bramble telemetry grant NAME\n",
    items: listFacts(grants, "name", "since", "hasEnded"),
  });
}

export async function revokeTelemetry({ api }: FleetConnection, name: string, io: CliContext): Promise<void> {
  await revokeGrant(createSender(api), telemetryGrants, name);
  io.out(`the grant of ${name} is revoked\n`);
}
