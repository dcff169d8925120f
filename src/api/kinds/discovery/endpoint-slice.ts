import { z } from "zod";
import { defineResource } from "../../define-resource.ts";
import { objectMetaSchema } from "../../meta/object-meta.ts";
import { define, definitionPrefix } from "../../meta/schema.ts";
import { typeMeta } from "../../meta/type-meta.ts";
import { ageColumn, nameColumn } from "../../printing.ts";
import type { Resource } from "../../resource.ts";
import { type Cause, duplicate, invalid, required, tooMany } from "../../validation/cause.ts";
import { validateEach, validateText, validateUnique } from "../../validation/checks.ts";
import { dnsLabel, dnsSubdomain, labelKey, labelValue } from "../../validation/names.ts";
import { isIpAddress, validatePortNumber, validateTargetAddress } from "../../validation/network.ts";
import { validateUnchanged } from "../../validation/object-meta.ts";
import { type Endpoint, endpointPortSchema, endpointSchema } from "./endpoint.ts";

const prefix = definitionPrefix.discovery;

const endpointSliceSchema = define(
  `${prefix}.EndpointSlice`,
  "A subset of a service's endpoints.",
  {
    ...typeMeta("discovery.k8s.io/v1", "EndpointSlice"),
    metadata: objectMetaSchema,
    addressType: z.enum(["IPv4", "IPv6", "FQDN"]),
    endpoints: z.array(endpointSchema).default([]),
    ports: z.array(endpointPortSchema).default([]),
  },
  { addressType: "IPv4, IPv6 or FQDN. Cannot be changed.", endpoints: "The places.", ports: "Their ports." },
);
export type EndpointSlice = z.infer<typeof endpointSliceSchema>;

export const endpointSliceResource: Resource<EndpointSlice> = defineResource<EndpointSlice>({
  group: "discovery.k8s.io",
  version: "v1",
  kind: "EndpointSlice",
  plural: "endpointslices",
  namespaced: true,
  schema: endpointSliceSchema,
  columns: [
    nameColumn,
    { name: "AddressType", description: "The kind of address.", cell: ({ addressType }) => addressType },
    { name: "Ports", description: "The ports of the endpoints.", cell: portsText },
    { name: "Endpoints", description: "Their addresses.", cell: endpointsText },
    ageColumn,
  ],
  desired: ({ metadata: _, ...rest }) => rest,
  validate: validateEndpointSlice,
  validateSubmitted: ({ endpoints }) => validateEach(endpoints, "endpoints", validateHints),
  warnings: ({ addressType }) =>
    addressType === "FQDN" ? ["addressType: FQDN endpoints are deprecated, and boards do not route to them"] : [],
  validateUpdate: validateEndpointSliceUpdate,
});

const shownMax = 3;

function formatShortList(texts: readonly string[]): string {
  if (texts.length === 0) return "<unset>";
  const shown = texts.slice(0, shownMax).join(",");
  return texts.length > shownMax ? `${shown} + ${texts.length - shownMax} more...` : shown;
}

function portsText({ ports }: EndpointSlice): string {
  return formatShortList(ports.map(({ name, port }) => (port === undefined ? (name === "" ? "*" : name) : `${port}`)));
}

function endpointsText({ endpoints }: EndpointSlice): string {
  return formatShortList(endpoints.flatMap(({ addresses }) => addresses));
}

const endpointsMax = 1000;
const addressesMax = 100;
const portsMax = 20_000;

function validateEndpointSlice({ addressType, endpoints, ports }: EndpointSlice): Cause[] {
  const causes: Cause[] = [];
  if (endpoints.length > endpointsMax) causes.push(tooMany("endpoints", endpoints.length, endpointsMax));
  else
    for (const [index, endpoint] of endpoints.entries())
      causes.push(...validateEndpoint(endpoint, addressType, `endpoints[${index}]`));
  if (ports.length > portsMax) return [...causes, tooMany("ports", ports.length, portsMax)];
  return [...causes, ...validatePorts(ports)];
}

function validateEndpoint(endpoint: Endpoint, addressType: EndpointSlice["addressType"], path: string): Cause[] {
  const { addresses, hostname, nodeName } = endpoint;
  const causes: Cause[] = [];
  if (addresses.length === 0) causes.push(required(`${path}.addresses`, "must contain at least 1 address"));
  if (addresses.length > addressesMax) causes.push(tooMany(`${path}.addresses`, addresses.length, addressesMax));
  for (const [index, address] of addresses.entries())
    causes.push(...validateAddress(address, addressType, `${path}.addresses[${index}]`));
  const wrongHost = hostname === undefined ? undefined : dnsLabel(hostname);
  if (wrongHost !== undefined) causes.push(invalid(`${path}.hostname`, hostname, wrongHost));
  const wrongNode = nodeName === undefined ? undefined : dnsSubdomain(nodeName);
  if (wrongNode !== undefined) causes.push(invalid(`${path}.nodeName`, nodeName, wrongNode));
  return causes;
}

function validateHints({ hints }: Endpoint, path: string): Cause[] {
  const zones = (hints?.forZones ?? []).map(({ name }) => name);
  const pathOf = (index: number) => `${path}.hints.forZones[${index}].name`;
  return [
    ...validateUnique(zones, pathOf),
    ...zones.flatMap((zone, index) => validateText(zone, labelValue, pathOf(index))),
  ];
}

function validateAddress(address: string, type: EndpointSlice["addressType"], path: string): Cause[] {
  if (type === "FQDN") {
    const wrong = dnsSubdomain(address);
    return wrong === undefined ? [] : [invalid(path, address, wrong)];
  }
  if (!isIpAddress(address) || address.includes(":") !== (type === "IPv6"))
    return [invalid(path, address, `must be a valid ${type} address`)];
  return validateTargetAddress(address, path);
}

function validatePorts(ports: EndpointSlice["ports"]): Cause[] {
  const causes: Cause[] = [];
  const names = new Set<string>();
  for (const [index, { name, port, appProtocol }] of ports.entries()) {
    const path = `ports[${index}]`;
    const wrongName = name === "" ? undefined : dnsLabel(name);
    if (wrongName !== undefined) causes.push(invalid(`${path}.name`, name, wrongName));
    if (names.has(name)) causes.push(duplicate(`${path}.name`, name));
    names.add(name);
    if (port !== undefined) causes.push(...validatePortNumber(port, `${path}.port`));
    const wrong = appProtocol === undefined ? undefined : labelKey(appProtocol);
    if (wrong !== undefined) causes.push(invalid(`${path}.appProtocol`, appProtocol, wrong));
  }
  return causes;
}

function validateEndpointSliceUpdate(next: EndpointSlice, current: EndpointSlice): Cause[] {
  return validateUnchanged("addressType", next.addressType, current.addressType);
}
