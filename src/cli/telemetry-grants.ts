/**
 * `bramble telemetry`: grants and revokes read access to the public topics. Each grant is a ServiceAccount with one
 * role and one token.
 */
import { z } from "zod";
import { ApiError } from "../api/api-error.ts";
import type { ApiReply } from "../api/exchange.ts";
import { successBody } from "../client/reply.ts";
import { collectionPath, objectPath } from "../client/resource-path.ts";
import { hostOf } from "../lib/endpoint.ts";
import { UsageError } from "../lib/errors.ts";
import { telemetryRoot } from "../protocol/telemetry/topics.ts";
import type { CliContext, FleetConnection } from "./cli-actions.ts";
import { textTable } from "./output.ts";
import { poll } from "./poll.ts";

const namespace = "bramble-telemetry";
/** On the objects that give a reader access to the public topics: the reader's name. */
const grantLabel = "bramble.io/telemetry-grant";
const role = "bramble:telemetry-reader";
const namespaces = { group: "", version: "v1", plural: "namespaces" };
const accounts = { group: "", version: "v1", plural: "serviceaccounts" };
const secrets = { group: "", version: "v1", plural: "secrets" };
const bindings = { group: "rbac.authorization.k8s.io", version: "v1", plural: "clusterrolebindings" };

/** How long to wait for the leader to write the token into its Secret; normally that is immediate. */
const tokenMsMax = 15_000;
const askEveryMs = 200;

const filledSchema = z.looseObject({ data: z.looseObject({ token: z.base64() }) });
const listSchema = z.object({
  items: z.array(z.object({ metadata: z.object({ name: z.string(), creationTimestamp: z.string().default("") }) })),
});

export interface GrantPlace {
  /** The port of the voters' telemetry brokers. */
  readonly port: number;
  /** The path of the fleet's CA certificate, which is the same on every board. */
  readonly caFile: string;
}

/** Creates a grant, and prints its token once with an example command. Throws `UsageError` if it exists. */
export async function grantTelemetry(
  { api, fleet, server }: FleetConnection,
  name: string,
  { port, caFile }: GrantPlace,
  io: CliContext,
): Promise<void> {
  const labels = { [grantLabel]: name };
  const create = (collection: string, body: object) => api.request({ method: "POST", path: collection, body });
  requireCreatedOrExisting(
    await create(collectionPath(namespaces), { apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } }),
  );
  const account = { apiVersion: "v1", kind: "ServiceAccount", metadata: { name, namespace, labels } };
  const made = await create(collectionPath(accounts, namespace), account);
  if (made.status === 409) {
    throw new UsageError(
      `${name} already has a grant: for a new token, revoke it first with \`bramble telemetry revoke ${name}\``,
    );
  }
  successBody(made);
  requireCreatedOrExisting(
    await create(collectionPath(bindings), {
      apiVersion: "rbac.authorization.k8s.io/v1",
      kind: "ClusterRoleBinding",
      metadata: { name: bindingName(name), labels },
      roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: role },
      subjects: [{ kind: "ServiceAccount", name, namespace }],
    }),
  );
  requireCreatedOrExisting(
    await create(collectionPath(secrets, namespace), {
      apiVersion: "v1",
      kind: "Secret",
      type: "kubernetes.io/service-account-token",
      metadata: {
        name: secretName(name),
        namespace,
        labels,
        annotations: { "kubernetes.io/service-account.name": name },
      },
    }),
  );
  const token = await waitForToken({ api }, name, io);
  const host = hostOf(server);
  io.out(`${token}

This token is ${name}'s password, with any user name; it is not shown again. Try it:

    mosquitto_sub -h ${host} -p ${port} --cafile ${caFile} \\
        -u ${name} -P ${token} \\
        -v -t '${telemetryRoot(fleet)}/#'

The fleet's CA is in ${caFile} on every board. Revoke the grant with: bramble telemetry revoke ${name}
`);
}

export async function listTelemetryGrants({ api }: FleetConnection, io: CliContext): Promise<void> {
  const reply = await api.request({
    method: "GET",
    path: collectionPath(accounts, namespace),
    query: { labelSelector: grantLabel },
  });
  const { items } = listSchema.parse(successBody(reply));
  if (items.length === 0) {
    io.err("There are no grants. Create one with: bramble telemetry grant NAME\n");
    return;
  }
  io.out(textTable([["NAME", "SINCE"], ...items.map(({ metadata }) => [metadata.name, metadata.creationTimestamp])]));
}

/** Revokes the token at once. Open connections are closed within 30 s. */
export async function revokeTelemetry({ api }: FleetConnection, name: string, io: CliContext): Promise<void> {
  const paths = [
    objectPath(secrets, { namespace, name: secretName(name) }),
    objectPath(bindings, { name: bindingName(name) }),
    objectPath(accounts, { namespace, name }),
  ];
  let found = 0;
  // Delete the ServiceAccount last, so that a failed revocation can be retried.
  for (const path of paths) {
    const reply = await api.request({ method: "DELETE", path });
    if (reply.status === 404) continue;
    successBody(reply);
    found += 1;
  }
  if (found === 0) throw new UsageError(`${name} has no grant: see \`bramble telemetry list\``);
  io.out(`the grant of ${name} is revoked\n`);
}

async function waitForToken({ api }: Pick<FleetConnection, "api">, name: string, io: CliContext): Promise<string> {
  const path = objectPath(secrets, { namespace, name: secretName(name) });
  const timeoutError = () =>
    new UsageError(
      `the fleet created no token within ${tokenMsMax / 1000} s: check that it has a leader (bramble voters list), then revoke the grant and create it again`,
    );
  return poll(io, { everyMs: askEveryMs, timeoutMs: tokenMsMax, timeoutError }, async () => {
    const filled = filledSchema.safeParse(successBody(await api.request({ method: "GET", path }))).data;
    return filled && Buffer.from(filled.data.token, "base64").toString();
  });
}

/** Throws `ApiError` for a failed create, unless the object is left over from an interrupted grant. */
function requireCreatedOrExisting(reply: ApiReply): void {
  if (reply.status >= 400 && reply.status !== 409) throw ApiError.fromReply(reply.status, reply.body);
}

function bindingName(name: string): string {
  return `bramble:telemetry:${name}`;
}

function secretName(name: string): string {
  return `${name}-token`;
}
