/**
 * The objects that every fleet has. The first leader creates them, and later leaders restore them if they were deleted.
 */

import { ApiError } from "#api/api-error.ts";
import type { ApiTransport } from "#api/exchange.ts";
import { namespaceResource } from "#api/kinds/namespace.ts";
import { serviceCidrResource } from "#api/kinds/networking/service-cidr.ts";
import { roleResource } from "#api/kinds/rbac/role.ts";
import { priorityClassResource } from "#api/kinds/scheduling/priority-class.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { AnyResource, Resource } from "#api/resource.ts";
import { voterRolesAnnotation } from "#api/rules/voter-roles.ts";
import type { ApiPlugin, FirstObject, StartingFleet } from "./api-plugin.ts";
import { ensureDefaultRoles } from "./authorization/bootstrap/ensure-default-roles.ts";

const namespaces = ["default", "kube-public", "kube-node-lease"];

/** The role that lets extensions read the ConfigMap by which they authenticate the API server. */
const extensionReader = {
  metadata: { namespace: "kube-system", name: "extension-apiserver-authentication-reader" },
  rules: [
    {
      verbs: ["get", "list", "watch"],
      apiGroups: [""],
      resources: ["configmaps"],
      resourceNames: ["extension-apiserver-authentication"],
    },
  ],
};

const systemPriorities = [
  ["system-cluster-critical", 2_000_000_000, "For pods that the fleet cannot do without, and that may move."],
  ["system-node-critical", 2_000_001_000, "For pods that their board cannot do without."],
] as const;

/**
 * Creates the fleet's default objects; each new leader calls this. Existing objects stay, except that default roles get
 * missing rules. Throws `ApiError` if a write fails; the next leader tries again.
 */
export async function ensureBootstrapObjects(
  api: ApiTransport,
  plugins: readonly ApiPlugin[],
  signal?: AbortSignal,
): Promise<void> {
  const first = await api.request({ method: "GET", path: "/api/v1/namespaces/default" }, signal);
  const fleet: StartingFleet = { isNew: first.status === 404, list: (resource) => listObjects(api, resource, signal) };
  // Runs before the namespaces are created, so that the next leader still sees a new fleet if this one fails.
  for (const plugin of plugins)
    for (const object of (await plugin.firstObjects?.(fleet)) ?? []) await createIfMissing(api, object, signal);
  // In an existing fleet, a new label could start pods that have been waiting for it.
  const annotations = fleet.isNew ? { [voterRolesAnnotation]: "control-plane" } : undefined;
  const system = { metadata: { name: "kube-system", annotations } };
  await createIfMissing(api, { resource: namespaceResource, body: system }, signal);
  for (const name of namespaces)
    await createIfMissing(api, { resource: namespaceResource, body: { metadata: { name } } }, signal);
  for (const [name, value, description] of systemPriorities)
    await createIfMissing(
      api,
      { resource: priorityClassResource, body: { metadata: { name }, value, description } },
      signal,
    );
  const roles = plugins.flatMap(({ clusterRoles = [] }) => clusterRoles);
  await ensureDefaultRoles(api, roles, signal);
  await createIfMissing(api, { resource: roleResource, body: extensionReader }, signal);
}

/** Publishes the Services' address range to clients. Throws like `ensureBootstrapObjects`. */
export async function ensureServiceRange(api: ApiTransport, cidr: string): Promise<void> {
  const body = { metadata: { name: "kubernetes" }, spec: { cidrs: [cidr] } };
  await createIfMissing(api, { resource: serviceCidrResource, body });
}

async function listObjects<T extends ApiObject>(api: ApiTransport, resource: Resource<T>, signal?: AbortSignal) {
  const { status, body } = await api.request({ method: "GET", path: collectionPath(resource) }, signal);
  if (status !== 200) throw ApiError.fromReply(status, body);
  return (body as { readonly items: readonly T[] }).items;
}

async function createIfMissing(
  api: ApiTransport,
  { resource, body }: FirstObject,
  signal?: AbortSignal,
): Promise<void> {
  const path = collectionPath(resource, body.metadata.namespace);
  const found = await api.request({ method: "GET", path: `${path}/${body.metadata.name}` }, signal);
  if (found.status === 200) return;
  const created = await api.request({ method: "POST", path, body }, signal);
  // 409 means that another leader has already created the object.
  if (created.status !== 201 && created.status !== 409) throw ApiError.fromReply(created.status, created.body);
}

function collectionPath({ group, version, plural }: AnyResource, namespace?: string): string {
  const root = group === "" ? `/api/${version}` : `/apis/${group}/${version}`;
  return namespace === undefined ? `${root}/${plural}` : `${root}/namespaces/${namespace}/${plural}`;
}
