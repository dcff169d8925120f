/** Removes the account that was made for a source, and its rights, when the last source that uses it is deleted. */

import { clusterRoleBindingResource } from "#api/kinds/rbac/cluster-role-binding.ts";
import { roleBindingResource } from "#api/kinds/rbac/role-binding.ts";
import { serviceAccountResource } from "#api/kinds/service-account.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { Resource } from "#api/resource.ts";
import type { ApiClient } from "#client/api-client.ts";
import { isCompanion, nameCompanions } from "../contract/companions.ts";
import { type ManifestSource, manifestSourceResource } from "../contract/manifest-source.ts";

/** An owner reference would not do, because a ClusterRoleBinding cannot have an owner in a namespace. */
const accountFinalizer = "bramble.io/source-account";

/** Adds the finalizer to a source with such an account, and carries it out. Returns the source as it is then. */
export async function ownAccount(
  client: ApiClient,
  source: ManifestSource,
  signal: AbortSignal,
): Promise<ManifestSource> {
  const { namespace = "", name = "", finalizers = [], deletionTimestamp } = source.metadata;
  const founder = /^(.+)-git$/.exec(source.spec.serviceAccountName)?.[1];
  const write = (next: string[]) =>
    client.update(manifestSourceResource, { ...source, metadata: { ...source.metadata, finalizers: next } }, signal);
  const isMarked = finalizers.includes(accountFinalizer);
  if (deletionTimestamp === undefined) return founder && !isMarked ? write([...finalizers, accountFinalizer]) : source;
  if (!isMarked) return source;
  const { items } = await client.list(manifestSourceResource, { namespace }, signal);
  const used = items.flatMap(({ metadata, spec }) => (metadata.deletionTimestamp ? [] : spec.serviceAccountName));
  // The source may have changed to another account since its own was made.
  for (const owner of new Set([name, founder ?? name])) {
    const { account, binding, fleetBinding } = nameCompanions({ namespace, name: owner });
    if (used.includes(account.name)) continue;
    await removeCompanion(client, roleBindingResource, binding, signal);
    await removeCompanion(client, clusterRoleBindingResource, fleetBinding, signal);
    await removeCompanion(client, serviceAccountResource, account, signal);
  }
  return write(finalizers.filter((each) => each !== accountFinalizer));
}

async function removeCompanion<T extends ApiObject>(
  client: ApiClient,
  resource: Resource<T>,
  name: Parameters<ApiClient["find"]>[1],
  signal: AbortSignal,
): Promise<void> {
  const { uid, labels } = (await client.find(resource, name, signal))?.metadata ?? {};
  if (isCompanion(labels)) await client.delete(resource, name, { preconditions: { uid } }, signal);
}
