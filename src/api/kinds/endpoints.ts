import { z } from "zod";
import { defineResource } from "../define-resource.ts";
import { objectMetaSchema } from "../meta/object-meta.ts";
import { atomic, define, definitionPrefix, int32Value, pointerText, requiredText, text } from "../meta/schema.ts";
import { typeMeta } from "../meta/type-meta.ts";
import { ageColumn, nameColumn } from "../printing.ts";
import type { Resource } from "../resource.ts";
import { type Cause, duplicate, invalid, required } from "../validation/cause.ts";
import { dnsLabel, dnsSubdomain, labelKey } from "../validation/names.ts";
import { validatePortNumber, validateTargetAddress } from "../validation/network.ts";
import { protocolSchema } from "./container.ts";
import { objectReferenceSchema } from "./references.ts";

const prefix = definitionPrefix.core;

const endpointAddressSchema = atomic(
  define(
    `${prefix}.EndpointAddress`,
    "One address behind a service.",
    { ip: requiredText, hostname: text, nodeName: pointerText, targetRef: objectReferenceSchema.optional() },
    { nodeName: "The board that the address is on.", targetRef: "The pod that has the address." },
  ),
);
export type EndpointAddress = z.infer<typeof endpointAddressSchema>;

const endpointSubsetSchema = define(
  `${prefix}.EndpointSubset`,
  "Addresses that have the same ports.",
  {
    addresses: z.array(endpointAddressSchema).optional(),
    notReadyAddresses: z.array(endpointAddressSchema).optional(),
    ports: z
      .array(
        atomic(
          define(`${prefix}.EndpointPort`, "One port of the addresses.", {
            name: text,
            port: int32Value,
            protocol: protocolSchema.default("TCP"),
            appProtocol: pointerText,
          }),
        ),
      )
      .optional(),
  },
  { addresses: "Addresses that can serve.", notReadyAddresses: "Addresses that cannot serve at the moment." },
);
export type EndpointSubset = z.infer<typeof endpointSubsetSchema>;

const endpointsSchema = define(
  `${prefix}.Endpoints`,
  "The addresses behind a service.",
  { ...typeMeta("v1", "Endpoints"), metadata: objectMetaSchema, subsets: z.array(endpointSubsetSchema).optional() },
  { subsets: "The addresses, grouped by their ports." },
);
export type Endpoints = z.infer<typeof endpointsSchema>;

const resource = defineResource<Endpoints>({
  group: "",
  version: "v1",
  kind: "Endpoints",
  plural: "endpoints",
  shortNames: ["ep"],
  namespaced: true,
  schema: endpointsSchema,
  columns: [
    nameColumn,
    { name: "Endpoints", description: "Addresses and ports that can serve.", cell: endpointsText },
    ageColumn,
  ],
  validate: validateEndpoints,
});

export const endpointsResource: Resource<Endpoints> = {
  ...resource,
  deprecationWarning: "v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice",
};

const shownMax = 3;

/** Formats the first three endpoints, followed by the number of remaining ones. */
function endpointsText({ subsets = [] }: Endpoints): string {
  const all = subsets.flatMap(({ addresses = [], ports = [] }) =>
    ports.length === 0
      ? addresses.map(({ ip }) => ip)
      : ports.flatMap(({ port }) =>
          addresses.map(({ ip }) => (ip.includes(":") ? `[${ip}]:${port}` : `${ip}:${port}`)),
        ),
  );
  if (all.length === 0) return "<none>";
  const shown = all.slice(0, shownMax).join(",");
  return all.length > shownMax ? `${shown} + ${all.length - shownMax} more...` : shown;
}

function validateEndpoints({ subsets = [] }: Endpoints): Cause[] {
  return subsets.flatMap((subset, index) => validateSubset(subset, `subsets[${index}]`));
}

function validateSubset({ addresses = [], notReadyAddresses = [], ports = [] }: EndpointSubset, path: string): Cause[] {
  const causes: Cause[] = [];
  if (addresses.length + notReadyAddresses.length === 0)
    causes.push(required(path, "must specify `addresses` or `notReadyAddresses`"));
  for (const [index, address] of addresses.entries())
    causes.push(...validateAddress(address, `${path}.addresses[${index}]`));
  for (const [index, address] of notReadyAddresses.entries())
    causes.push(...validateAddress(address, `${path}.notReadyAddresses[${index}]`));
  return [...causes, ...validatePorts(ports, path)];
}

function validateAddress({ ip, hostname, nodeName }: EndpointAddress, path: string): Cause[] {
  const causes = validateTargetAddress(ip, `${path}.ip`);
  const wrongHost = hostname === undefined ? undefined : dnsLabel(hostname);
  if (wrongHost !== undefined) causes.push(invalid(`${path}.hostname`, hostname, wrongHost));
  const wrongNode = nodeName === undefined ? undefined : dnsSubdomain(nodeName);
  if (wrongNode !== undefined) causes.push(invalid(`${path}.nodeName`, nodeName, wrongNode));
  return causes;
}

function validatePorts(ports: NonNullable<EndpointSubset["ports"]>, path: string): Cause[] {
  const causes: Cause[] = [];
  const names = new Set<string>();
  for (const [index, { name, port, appProtocol }] of ports.entries()) {
    const at = `${path}.ports[${index}]`;
    if (name === undefined) {
      if (ports.length > 1) causes.push(required(`${at}.name`));
    } else {
      const wrong = dnsLabel(name);
      if (wrong !== undefined) causes.push(invalid(`${at}.name`, name, wrong));
      if (names.has(name)) causes.push(duplicate(`${at}.name`, name));
      names.add(name);
    }
    causes.push(...validatePortNumber(port, `${at}.port`));
    const wrong = appProtocol === undefined ? undefined : labelKey(appProtocol);
    if (wrong !== undefined) causes.push(invalid(`${at}.appProtocol`, appProtocol, wrong));
  }
  return causes;
}
