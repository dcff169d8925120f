/** Ingresses of `extensions/v1beta1`, whose backends are `serviceName` and `servicePort`. */
import { z } from "zod";
import { defineVersion } from "../../define-version.ts";
import { intOrStringSchema } from "../../meta/int-or-string.ts";
import { objectMetaSchema } from "../../meta/object-meta.ts";
import { define, text } from "../../meta/schema.ts";
import { typeMeta } from "../../meta/type-meta.ts";
import type { Resource } from "../../resource.ts";
import { type Ingress, ingressResource } from "./ingress.ts";
import {
  type IngressBackend,
  type IngressPath,
  ingressBackendSchema,
  ingressSpecSchema,
  ingressStatusSchema,
} from "./ingress-spec.ts";

const prefix = "io.k8s.api.extensions.v1beta1";
const apiVersion = "extensions/v1beta1";

interface OlderBackend {
  serviceName?: string | undefined;
  servicePort?: string | number | undefined;
  /** The backend in its `v1` form. Only used for a port with both name and number, which `servicePort` cannot hold. */
  service?: IngressBackend["service"];
  resource?: IngressBackend["resource"];
}

const backendSchema = define(`${prefix}.IngressBackend`, "Where requests go: to a service, or to something else.", {
  serviceName: text,
  servicePort: intOrStringSchema.optional(),
  service: ingressBackendSchema.shape.service,
  resource: ingressBackendSchema.shape.resource,
}).overwrite((backend: OlderBackend) => toV1beta1Backend(toV1Backend(backend)));

const pathSchema = define(`${prefix}.HTTPIngressPath`, "Where requests for one path go.", {
  path: text,
  pathType: z.enum(["Exact", "Prefix", "ImplementationSpecific"]).default("ImplementationSpecific"),
  backend: backendSchema,
});

const specSchema = define(`${prefix}.IngressSpec`, "Which requests go where.", {
  ingressClassName: ingressSpecSchema.shape.ingressClassName,
  backend: backendSchema.optional(),
  tls: ingressSpecSchema.shape.tls,
  rules: z
    .array(
      define(`${prefix}.IngressRule`, "Where the requests for one host go.", {
        host: text,
        http: define(`${prefix}.HTTPIngressRuleValue`, "By path.", { paths: z.array(pathSchema) }).optional(),
      }),
    )
    .optional(),
});

interface Rule<Backend> {
  host?: string | undefined;
  http?: { paths: { path?: string | undefined; pathType: IngressPath["pathType"]; backend: Backend }[] } | undefined;
}

function convertRuleBackends<From, To>(rules: readonly Rule<From>[], convert: (backend: From) => To): Rule<To>[] {
  return rules.map(({ http, ...rule }) => {
    if (http === undefined) return rule;
    return { ...rule, http: { paths: http.paths.map((path) => ({ ...path, backend: convert(path.backend) })) } };
  });
}

function toV1Backend({ serviceName, servicePort, ...backend }: OlderBackend): IngressBackend {
  if (serviceName === undefined) return backend;
  const port = typeof servicePort === "number" ? { number: servicePort } : servicePort && { name: servicePort };
  return { ...backend, service: { name: serviceName, port: port || {} } };
}

function toV1beta1Backend({ service, ...backend }: IngressBackend): OlderBackend {
  if (service === undefined) return backend;
  const { name, number } = service.port;
  if (name !== undefined && number !== undefined) return { ...backend, service };
  const servicePort = name ?? number;
  return { ...backend, serviceName: service.name, ...(servicePort !== undefined && { servicePort }) };
}

const schema = define(`${prefix}.Ingress`, "Routes HTTP requests from outside to services, by host and path.", {
  ...typeMeta(apiVersion, "Ingress"),
  metadata: objectMetaSchema,
  spec: specSchema.default({}),
  status: ingressStatusSchema.prefault({}),
});

export const extensionsIngressResource: Resource = defineVersion<z.infer<typeof schema>, Ingress>(ingressResource, {
  group: "extensions",
  version: "v1beta1",
  schema,
  deprecated: { since: 14, removed: 22 },
  isHidden: true,
  toStored: ({ spec: { backend, rules, ...spec }, ...same }) => ({
    ...same,
    apiVersion: "networking.k8s.io/v1",
    spec: {
      ...spec,
      ...(backend && { defaultBackend: toV1Backend(backend) }),
      ...(rules && { rules: convertRuleBackends(rules, toV1Backend) }),
    },
  }),
  fromStored: ({ spec: { defaultBackend, rules, ...spec }, ...same }) => ({
    ...same,
    apiVersion,
    spec: {
      ...spec,
      ...(defaultBackend && { backend: toV1beta1Backend(defaultBackend) }),
      ...(rules && { rules: convertRuleBackends(rules, toV1beta1Backend) }),
    },
  }),
});
