/**
 * The objects that every fleet has. The first leader creates them, and later leaders restore them if they were deleted.
 */

import { ApiError } from "../api/api-error.ts";
import type { ApiTransport } from "../api/exchange.ts";
import type { IngressClass } from "../api/kinds/networking/ingress-class.ts";
import { localClassName } from "../api/rules/volumes/storage-class-name.ts";
import { alsoServesAnnotation, ipv6Annotation } from "../capabilities/ingress/contract/class-settings.ts";
import {
  defaultClassAnnotation,
  defaultIngressClass,
  ownClassName,
  ownController,
  usualOtherClasses,
} from "../capabilities/ingress/contract/ingress-class.ts";
import { copiedClassName, copiesAnnotation } from "../capabilities/volumes/contract/copy-settings.ts";
import { ensureDefaultRoles } from "./authorization/bootstrap/ensure-default-roles.ts";

const namespaces = ["default", "kube-system", "kube-public", "kube-node-lease"];

const localStorageClass = {
  apiVersion: "storage.k8s.io/v1",
  kind: "StorageClass",
  metadata: { name: localClassName, annotations: { "storageclass.kubernetes.io/is-default-class": "true" } },
  provisioner: "bramble.io/local",
  volumeBindingMode: "WaitForFirstConsumer",
  reclaimPolicy: "Delete",
};

const copiedStorageClass = {
  ...localStorageClass,
  metadata: { name: copiedClassName, annotations: { [copiesAnnotation]: "1" } },
};

/** For the accounts of extensions, which read there whose word on callers they may take. */
const extensionReader = {
  apiVersion: "rbac.authorization.k8s.io/v1",
  kind: "Role",
  metadata: { name: "extension-apiserver-authentication-reader" },
  rules: [
    {
      verbs: ["get", "list", "watch"],
      apiGroups: [""],
      resources: ["configmaps"],
      resourceNames: ["extension-apiserver-authentication"],
    },
  ],
};

const ingressClasses = "/apis/networking.k8s.io/v1/ingressclasses";

const systemPriorities = [
  ["system-cluster-critical", 2_000_000_000, "For pods that the fleet cannot do without, and that may move."],
  ["system-node-critical", 2_000_001_000, "For pods that their board cannot do without."],
] as const;

/**
 * Run by a new leader. Idempotent: existing objects stay as they are, except for default roles that lack rules. Throws
 * `ApiError` if the fleet cannot commit; the next leader tries again.
 */
export async function ensureBootstrapObjects(api: ApiTransport, signal?: AbortSignal): Promise<void> {
  const first = await api.request({ method: "GET", path: "/api/v1/namespaces/default" }, signal);
  await ensureIngressClass(api, first.status === 404, signal);
  for (const name of namespaces) {
    await ensure(api, "/api/v1/namespaces", { apiVersion: "v1", kind: "Namespace", metadata: { name } }, signal);
  }
  for (const storageClass of [localStorageClass, copiedStorageClass])
    await ensure(api, "/apis/storage.k8s.io/v1/storageclasses", storageClass, signal);
  for (const [name, value, description] of systemPriorities) {
    const body = { apiVersion: "scheduling.k8s.io/v1", kind: "PriorityClass", metadata: { name }, value, description };
    await ensure(api, "/apis/scheduling.k8s.io/v1/priorityclasses", body, signal);
  }
  await ensureDefaultRoles(api, signal);
  await ensure(api, "/apis/rbac.authorization.k8s.io/v1/namespaces/kube-system/roles", extensionReader, signal);
}

/** Shows clients the range of the Services' addresses. Throws as `ensureBootstrapObjects`. */
export async function ensureServiceRange(api: ApiTransport, cidr: string): Promise<void> {
  const range = {
    apiVersion: "networking.k8s.io/v1",
    kind: "ServiceCIDR",
    metadata: { name: "kubernetes" },
    spec: { cidrs: [cidr] },
  };
  await ensure(api, "/apis/networking.k8s.io/v1/servicecidrs", range);
}

/** A fleet of an earlier release may have a default class already, which stays the default. */
async function ensureIngressClass(api: ApiTransport, isNewFleet: boolean, signal?: AbortSignal): Promise<void> {
  const { status, body } = await api.request({ method: "GET", path: ingressClasses }, signal);
  if (status !== 200) throw ApiError.fromReply(status, body);
  const { items } = body as { readonly items: readonly IngressClass[] };
  if (items.some(({ metadata }) => metadata.name === ownClassName)) return;
  const isDefault = defaultIngressClass(items) === undefined;
  const reach = { [alsoServesAnnotation]: usualOtherClasses.join(","), [ipv6Annotation]: "true" };
  const metadata = {
    name: ownClassName,
    annotations: { [defaultClassAnnotation]: String(isDefault), ...(isNewFleet && reach) },
  };
  const spec = { controller: ownController };
  const own = { apiVersion: "networking.k8s.io/v1", kind: "IngressClass", metadata, spec };
  await ensure(api, ingressClasses, own, signal);
}

async function ensure(api: ApiTransport, collection: string, body: BootstrapObject, signal?: AbortSignal) {
  const found = await api.request({ method: "GET", path: `${collection}/${body.metadata.name}` }, signal);
  if (found.status === 200) return;
  const created = await api.request({ method: "POST", path: collection, body }, signal);
  // Another leader may have been quicker.
  if (created.status !== 201 && created.status !== 409) throw ApiError.fromReply(created.status, created.body);
}

interface BootstrapObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string };
}
