/** Lists the kinds that have no MQTT topics, through the API. Each function throws `ApiError`. */
import { z } from "zod";
import { apiPath } from "#api/api-path.ts";
import { allPortsAnnotation } from "#api/services/all-ports.ts";
import { ingressUrls, serviceUrls } from "#api/services/outside-urls.ts";
import type { ConfigKind } from "../routes.ts";
import type { KubeApi } from "./kube-api.ts";

/** Undefined means all namespaces. */
type Namespaces = readonly string[] | undefined;

const metadata = z.object({ namespace: z.string(), name: z.string(), creationTimestamp: z.string().default("") });
const texts = z.record(z.string(), z.string());
const text = z.string().optional();
const portStates = z.array(z.object({ port: z.number(), protocol: text, error: text })).optional();
const status = z.object({
  loadBalancer: z
    .object({ ingress: z.array(z.object({ ip: text, hostname: text, ports: portStates })).optional() })
    .default({}),
});
const port = z.object({
  port: z.number(),
  nodePort: z.number().optional(),
  name: text,
  protocol: text,
  appProtocol: text,
});
const serviceSchema = z.object({
  metadata: metadata.extend({ annotations: texts.default({}) }),
  spec: z.object({
    type: z.string(),
    clusterIP: text,
    externalName: text,
    externalIPs: z.array(z.string()).optional(),
    selector: texts.default({}),
    ports: z.array(port).default([]),
  }),
  status,
});
const sliceSchema = z.object({
  metadata: metadata.extend({ labels: texts.default({}) }),
  endpoints: z.array(z.object({ conditions: z.object({ ready: z.boolean().default(true) }).prefault({}) })).nullish(),
});
const backend = z.object({ service: z.object({ name: z.string() }).optional() });
const rule = z.object({ host: text, http: z.object({ paths: z.array(z.object({ path: text, backend })) }).optional() });
const ingressSchema = z.object({
  metadata,
  spec: z.object({
    defaultBackend: backend.optional(),
    tls: z.array(z.object({ hosts: z.array(z.string()).optional() })).optional(),
    rules: z.array(rule).default([]),
  }),
  status,
});

export interface ListedObject {
  readonly namespace: string;
  readonly name: string;
  readonly createdMs: number;
}

export interface ListedService extends ListedObject {
  readonly type: string;
  /** The address inside the fleet. */
  readonly address: string;
  readonly urls: readonly string[];
  readonly selector: string;
  /** Whether it is the API's own, or only gives a Compose service a lasting address. */
  readonly isSystem: boolean;
  /** Undefined if the Service needs no pods, or if the user may not see them. */
  readonly pods: { readonly ready: number; readonly all: number } | undefined;
}

export interface ListedIngress extends ListedObject {
  readonly hosts: readonly string[];
  readonly services: readonly string[];
  readonly urls: readonly string[];
  readonly isServed: boolean;
}

export interface ListedConfig extends ListedObject {
  readonly type: string | undefined;
  readonly keys: number;
  /** Whether the fleet made the object for itself, or keeps its own settings in it. */
  readonly isSystem: boolean;
}

export async function listAll<T>(
  api: KubeApi,
  resource: string,
  namespaces: Namespaces,
  schema: z.ZodType<T>,
  query: Readonly<Record<string, string>> = {},
): Promise<T[]> {
  const replies = await Promise.all(
    collectionPaths(resource, namespaces).map((path) => api.request({ method: "GET", path, query })),
  );
  return replies.flatMap(({ body }) => z.object({ items: z.array(schema) }).parse(body).items);
}

/** Lists Services with their URLs. `board` is the address to use in URLs of node ports. */
export async function listServices(
  api: KubeApi,
  namespaces: Namespaces,
  board: string | undefined,
): Promise<ListedService[]> {
  const [services, slices] = await Promise.all([
    listAll(api, "services", namespaces, serviceSchema),
    listAll(api, "endpointslices", namespaces, sliceSchema).catch(() => undefined),
  ]);
  const byService = Map.groupBy(
    slices ?? [],
    ({ metadata }) => `${metadata.namespace}/${metadata.labels["kubernetes.io/service-name"]}`,
  );
  return services.map((service) => {
    const { type, clusterIP, externalName, ports, selector } = service.spec;
    const own = toListedObject(service.metadata);
    const endpoints = (byService.get(`${own.namespace}/${own.name}`) ?? []).flatMap(({ endpoints }) => endpoints ?? []);
    const labels = Object.entries(selector).map(([key, value]) => `${key}=${value}`);
    const host = clusterIP === undefined || clusterIP === "None" ? own.name : clusterIP;
    // Such a Service leads to all ports. The one that it lists is a placeholder.
    const hasAllPorts = allPortsAnnotation in service.metadata.annotations;
    const numbers = hasAllPorts ? "" : [...new Set(ports.map(({ port }) => port))].join(", ");
    const isCounted = slices !== undefined && labels.length > 0 && type !== "ExternalName";
    return {
      ...own,
      type,
      urls: serviceUrls(service, board),
      selector: labels.join(","),
      isSystem: hasAllPorts || (own.namespace === "default" && own.name === "kubernetes"),
      address: externalName ?? (numbers === "" ? host : `${host}:${numbers}`),
      pods: isCounted
        ? { ready: endpoints.filter(({ conditions }) => conditions.ready).length, all: endpoints.length }
        : undefined,
    };
  });
}

export async function listIngresses(api: KubeApi, namespaces: Namespaces): Promise<ListedIngress[]> {
  return (await listAll(api, "ingresses", namespaces, ingressSchema)).map((ingress) => {
    const { rules, defaultBackend } = ingress.spec;
    const backends = [...rules.flatMap(({ http }) => http?.paths ?? []).map(({ backend }) => backend), defaultBackend];
    return {
      ...toListedObject(ingress.metadata),
      hosts: rules.flatMap(({ host }) => host ?? []),
      services: [...new Set(backends.flatMap((each) => each?.service?.name ?? []))],
      urls: [...new Set(ingressUrls(ingress, () => true))],
      isServed: (ingress.status.loadBalancer.ingress ?? []).length > 0,
    };
  });
}

export async function listConfigs(api: KubeApi, resource: ConfigKind, namespaces: Namespaces): Promise<ListedConfig[]> {
  const schema = metadata.extend({ ownerReferences: z.array(z.unknown()).default([]) });
  return (await listRows(api, resource, namespaces, schema)).map(({ cells: [, second, third], object }) => {
    const { namespace, name, ownerReferences } = object.metadata;
    const type = resource === "secrets" ? String(second) : undefined;
    const hasOwnType = /^bramble(\/|\.io\/dashboard-)/.test(type ?? "");
    const isMadeByFleet = name === "kube-root-ca.crt" || ownerReferences.length > 0 || hasOwnType;
    return {
      ...toListedObject(object.metadata),
      type,
      keys: Number(resource === "secrets" ? third : second),
      isSystem: isMadeByFleet || namespace.startsWith("kube-"),
    };
  });
}

/** Lists ConfigMaps or Secrets as a Table, so that no value reaches the browser before the user asks for it. */
export async function listRows<T>(
  api: KubeApi,
  resource: ConfigKind,
  namespaces: Namespaces,
  metadataSchema: z.ZodType<T>,
  query: Readonly<Record<string, string>> = {},
) {
  const accept = "application/json;as=Table;v=v1;g=meta.k8s.io";
  const row = z.object({ cells: z.array(z.unknown()), object: z.object({ metadata: metadataSchema }) });
  const replies = await Promise.all(
    collectionPaths(resource, namespaces).map((path) => api.request({ method: "GET", path, query, accept })),
  );
  return replies.flatMap(({ body }) => z.object({ rows: z.array(row).nullish() }).parse(body).rows ?? []);
}

function collectionPaths(resource: string, namespaces: Namespaces): string[] {
  return (namespaces ?? [undefined]).map((namespace) => apiPath({ resource, namespace }));
}

function toListedObject({ namespace, name, creationTimestamp }: z.infer<typeof metadata>): ListedObject {
  return { namespace, name, createdMs: Date.parse(creationTimestamp) };
}
