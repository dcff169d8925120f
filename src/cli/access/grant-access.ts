/** `bramble access grant`: a kubeconfig with one role, which can be revoked by its name. */

import { namespaceResource } from "#api/kinds/namespace.ts";
import { clusterRoleResource } from "#api/kinds/rbac/cluster-role.ts";
import { roleResource } from "#api/kinds/rbac/role.ts";
import { base64OfText } from "#api/meta/base64.ts";
import { ApiClient } from "#client/api-client.ts";
import { createSender } from "#client/reply.ts";
import { hostOf } from "#lib/endpoint.ts";
import { UsageError } from "#lib/errors.ts";
import { accessGrants } from "#protocol/access/account-grants.ts";
import { type HeldRole, listBindings } from "#protocol/access/bindings.ts";
import { describeWiderRights } from "#protocol/access/wider-rights.ts";
import type { CliContext, FleetConnection } from "../cli-actions.ts";
import { fetchVoters } from "../voter-commands.ts";
import { createGrant } from "./create-grant.ts";
import { readFleetCa } from "./read-fleet-ca.ts";
import { checkRoleReach } from "./role-reach.ts";

export interface GrantFlags {
  readonly role: string;
  readonly namespace?: string;
}

/** Prints the kubeconfig, and nothing else, on standard output. Throws `UsageError` before it creates anything. */
export async function grantAccess(
  fleet: FleetConnection,
  name: string,
  flags: GrantFlags,
  io: CliContext,
): Promise<void> {
  const client = new ApiClient(fleet.api);
  const role = await findRole(client, flags);
  const warnings = await listWarnings(client, role);
  const caPem = await readFleetCa(client);
  const { voters } = await fetchVoters(fleet.api);
  const token = await createGrant(fleet.api, accessGrants, { name, role }, io);

  const user = `${name}@${fleet.fleet}`;
  const port = fleet.server.split(":").at(-1);
  const places = [
    { cluster: fleet.fleet, context: user, server: fleet.server },
    ...voters.map(({ node, address }) => ({
      cluster: `${node}@${fleet.fleet}`,
      context: `${name}@${node}.${fleet.fleet}`,
      server: `${hostOf(address)}:${port}`,
    })),
  ];
  const kubeconfig = {
    apiVersion: "v1",
    kind: "Config",
    clusters: places.map(({ cluster, server }) => ({
      name: cluster,
      cluster: { server: `https://${server}`, "certificate-authority-data": base64OfText(caPem) },
    })),
    users: [{ name: user, user: { token } }],
    contexts: places.map(({ cluster, context }) => ({
      name: context,
      context: { cluster, user, namespace: flags.namespace },
    })),
    "current-context": user,
  };
  io.out(`${JSON.stringify(kubeconfig, undefined, 2)}\n`);
  const where = flags.namespace === undefined ? "the whole fleet" : `the namespace ${flags.namespace}`;
  io.err(
    `Anyone with this kubeconfig has the role ${role.name} in ${where}, until: bramble access revoke grant/${name}\n`,
  );
  for (const warning of warnings) io.err(`Warning: ${warning}\n`);
}

/** Lists the ways in which a role gives more or less than it seems to. Throws `UsageError` if it gives nothing. */
async function listWarnings(client: ApiClient, { kind, name, namespace }: HeldRole): Promise<readonly string[]> {
  if (name === "view") return [];
  const rules = kind === "ClusterRole" ? (await client.get(clusterRoleResource, { name })).rules : undefined;
  const warnings = [checkRoleReach(name, rules ?? [], namespace)];
  if (namespace !== undefined) {
    const bindings = await listBindings(createSender(client.transport));
    warnings.push(describeWiderRights(bindings, namespace));
  }
  return warnings.filter((warning) => warning !== undefined);
}

/** Finds the role by name. A Role of the namespace takes precedence over a ClusterRole of the same name. */
async function findRole(client: ApiClient, { role: name, namespace }: GrantFlags): Promise<HeldRole> {
  if (namespace !== undefined && (await client.find(namespaceResource, { name: namespace })) === undefined)
    throw new UsageError(`there is no namespace ${namespace}: create it first`);
  const isNamed = ({ metadata }: { metadata: { name: string } }) => metadata.name === name;
  if (namespace !== undefined && (await client.list(roleResource, { namespace })).items.some(isNamed))
    return { kind: "Role", name, namespace };
  if ((await client.list(clusterRoleResource)).items.some(isNamed)) return { kind: "ClusterRole", name, namespace };
  throw new UsageError(
    `there is no role ${JSON.stringify(name)}: use view, edit, admin or cluster-admin, or see \`bramble get clusterroles\``,
  );
}
