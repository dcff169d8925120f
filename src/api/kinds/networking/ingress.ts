import type { z } from "zod";
import { type Column, defineResource } from "../../define-resource.ts";
import { objectMetaSchema } from "../../meta/object-meta.ts";
import { define, definitionPrefix } from "../../meta/schema.ts";
import { typeMeta } from "../../meta/type-meta.ts";
import { ageColumn, nameColumn, orNone } from "../../printing.ts";
import type { Resource } from "../../resource.ts";
import { validateBalancerAddresses } from "../load-balancer-status.ts";
import { ingressSpecSchema, ingressStatusSchema } from "./ingress-spec.ts";
import { validateIngress } from "./validate-ingress.ts";

const prefix = definitionPrefix.networking;

const ingressSchema = define(
  `${prefix}.Ingress`,
  "Routes HTTP requests from outside to services, by host and path.",
  {
    ...typeMeta("networking.k8s.io/v1", "Ingress"),
    metadata: objectMetaSchema,
    spec: ingressSpecSchema.default({}),
    status: ingressStatusSchema.prefault({}),
  },
  { spec: "Desired state.", status: "Current state; written by the fleet." },
);
export type Ingress = z.infer<typeof ingressSchema>;

const ingressColumns: readonly Column<Ingress>[] = [
  nameColumn,
  { name: "Class", description: "Who serves it.", cell: ({ spec }) => orNone(spec.ingressClassName) },
  { name: "Hosts", description: "The hosts that it is for.", cell: hostsText },
  { name: "Address", description: "Where it is reached.", cell: addressText },
  {
    name: "Ports",
    description: "The ports that it is reached at.",
    cell: ({ spec }) => ((spec.tls ?? []).length === 0 ? "80" : "80, 443"),
  },
  ageColumn,
];

const shownMax = 3;

function hostsText({ spec }: Ingress): string {
  const hosts = (spec.rules ?? []).flatMap(({ host }) => (host === undefined ? [] : [host]));
  if (hosts.length === 0) return "*";
  const shown = hosts.slice(0, shownMax).join(",");
  return hosts.length > shownMax ? `${shown} + ${hosts.length - shownMax} more...` : shown;
}

function addressText({ status }: Ingress): string {
  return (status.loadBalancer.ingress ?? []).map(({ ip, hostname }) => ip ?? hostname ?? "").join(",");
}

export const ingressResource: Resource<Ingress> = defineResource<Ingress>({
  group: "networking.k8s.io",
  version: "v1",
  kind: "Ingress",
  plural: "ingresses",
  shortNames: ["ing"],
  namespaced: true,
  schema: ingressSchema,
  columns: ingressColumns,
  desired: ({ spec }) => spec,
  initialStatus: () => ({ loadBalancer: {} }),
  validateSubmitted: ({ status }) => validateBalancerAddresses(status.loadBalancer),
  validate: validateIngress,
});
