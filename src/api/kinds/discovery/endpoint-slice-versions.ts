/** EndpointSlices in `v1beta1`, for clients older than Kubernetes 1.21. */
import { z } from "zod";
import { defineVersion } from "../../define-version.ts";
import { objectMetaSchema } from "../../meta/object-meta.ts";
import { define } from "../../meta/schema.ts";
import { typeMeta } from "../../meta/type-meta.ts";
import type { Resource } from "../../resource.ts";
import { type Endpoint, type EndpointV1beta1, endpointPortSchema, endpointV1beta1Schema } from "./endpoint.ts";
import { type EndpointSlice, endpointSliceResource } from "./endpoint-slice.ts";

const zoneLabel = "topology.kubernetes.io/zone";

const olderEndpointSliceSchema = define(
  "io.k8s.api.discovery.v1beta1.EndpointSlice",
  "A subset of a service's endpoints.",
  {
    ...typeMeta("discovery.k8s.io/v1beta1", "EndpointSlice"),
    metadata: objectMetaSchema,
    addressType: z.enum(["IPv4", "IPv6", "FQDN"]),
    endpoints: z.array(endpointV1beta1Schema).default([]),
    ports: z.array(endpointPortSchema).default([]),
  },
);
type OlderEndpointSlice = z.infer<typeof olderEndpointSliceSchema>;

export const olderEndpointSliceResource: Resource<OlderEndpointSlice> = defineVersion<
  OlderEndpointSlice,
  EndpointSlice
>(endpointSliceResource, {
  version: "v1beta1",
  schema: olderEndpointSliceSchema,
  deprecated: { since: 21, removed: 25 },
  toStored: ({ endpoints, ...same }) => ({
    ...same,
    apiVersion: "discovery.k8s.io/v1",
    endpoints: endpoints.map(toV1Endpoint),
  }),
  fromStored: ({ endpoints, ...same }) => ({
    ...same,
    apiVersion: "discovery.k8s.io/v1beta1",
    endpoints: endpoints.map(toV1beta1Endpoint),
  }),
});

function toV1Endpoint({ topology, ...same }: EndpointV1beta1): Endpoint {
  if (topology === undefined) return same;
  const { [zoneLabel]: zone, ...rest } = topology;
  return {
    ...same,
    ...(zone === undefined ? {} : { zone }),
    ...(Object.keys(rest).length === 0 ? {} : { deprecatedTopology: rest }),
  };
}

function toV1beta1Endpoint({ zone, deprecatedTopology, ...same }: Endpoint): EndpointV1beta1 {
  if (zone === undefined && deprecatedTopology === undefined) return same;
  return { ...same, topology: { ...deprecatedTopology, ...(zone === undefined ? {} : { [zoneLabel]: zone }) } };
}
