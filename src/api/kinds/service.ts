import type { z } from "zod";
import { type Column, defineResource } from "../define-resource.ts";
import { conditionSchema } from "../meta/condition.ts";
import { objectMetaSchema } from "../meta/object-meta.ts";
import { define, definitionPrefix, mergeList } from "../meta/schema.ts";
import { typeMeta } from "../meta/type-meta.ts";
import { ageColumn, labelsText, nameColumn, orNone } from "../printing.ts";
import type { Resource } from "../resource.ts";
import { dns1035Label } from "../validation/names.ts";
import { loadBalancerStatusSchema } from "./load-balancer-status.ts";
import { restoreService } from "./restore-service.ts";
import { serviceSpecSchema } from "./service-spec.ts";
import { validateService, validateServiceUpdate, validateSubmittedService } from "./validate-service.ts";

const prefix = definitionPrefix.core;

const serviceSchema = define(
  `${prefix}.Service`,
  "A stable address and name for a changing set of pods.",
  {
    ...typeMeta("v1", "Service"),
    metadata: objectMetaSchema,
    spec: serviceSpecSchema.prefault({}),
    status: define(`${prefix}.ServiceStatus`, "How the service is reached from outside.", {
      loadBalancer: loadBalancerStatusSchema.default({}),
      conditions: mergeList(conditionSchema, "type").optional(),
    }).prefault({}),
  },
  { spec: "Desired state.", status: "Current state; written by the fleet." },
);
export type Service = z.infer<typeof serviceSchema>;

const serviceColumns: readonly Column<Service>[] = [
  nameColumn,
  { name: "Type", description: "How the service is reached.", cell: ({ spec }) => spec.type },
  { name: "Cluster-IP", description: "The service's address.", cell: ({ spec }) => orNone(spec.clusterIP) },
  { name: "External-IP", description: "Its addresses for the world outside.", cell: externalIpText },
  { name: "Port(s)", description: "Its ports.", cell: portsText },
  ageColumn,
  {
    name: "Selector",
    description: "Labels of the pods that it routes to.",
    wide: true,
    cell: ({ spec }) => labelsText(spec.selector),
  },
];

function externalIpText({ spec, status }: Service): string {
  const { type, externalIPs = [], externalName } = spec;
  if (type === "ExternalName") return orNone(externalName);
  if (type !== "LoadBalancer") return orNone(externalIPs.join(","));
  const balancers = (status.loadBalancer.ingress ?? []).map(({ ip, hostname }) => ip ?? hostname ?? "");
  const all = [...balancers.filter((address) => address !== ""), ...externalIPs];
  return all.length === 0 ? "<pending>" : all.join(",");
}

/** Formats the ports, such as `80/TCP,443:30443/TCP`. */
function portsText({ spec }: Service): string {
  const texts = (spec.ports ?? []).map(({ port, nodePort = 0, protocol }) =>
    nodePort > 0 ? `${port}:${nodePort}/${protocol}` : `${port}/${protocol}`,
  );
  return orNone(texts.join(","));
}

export const serviceResource: Resource<Service> = defineResource<Service>({
  group: "",
  version: "v1",
  kind: "Service",
  plural: "services",
  shortNames: ["svc"],
  categories: ["all"],
  namespaced: true,
  schema: serviceSchema,
  subresources: ["proxy"],
  nameRule: dns1035Label,
  columns: serviceColumns,
  fields: { "spec.clusterIP": ({ spec }) => spec.clusterIP, "spec.type": ({ spec }) => spec.type },
  initialStatus: () => ({ loadBalancer: {} }),
  answersWithDeleted: true,
  restore: restoreService,
  validate: validateService,
  validateSubmitted: validateSubmittedService,
  warnings: ({ spec }) =>
    spec.externalName !== undefined && spec.type !== "ExternalName"
      ? ['spec.externalName is ignored when spec.type is not "ExternalName"']
      : [],
  validateUpdate: validateServiceUpdate,
});
