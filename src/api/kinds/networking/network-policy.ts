import { z } from "zod";
import { contains, parseNetwork } from "#lib/ipv4.ts";
import { defineResource } from "../../define-resource.ts";
import { intOrStringSchema } from "../../meta/int-or-string.ts";
import { labelSelectorSchema } from "../../meta/label-selector.ts";
import { objectMetaSchema } from "../../meta/object-meta.ts";
import { define, definitionPrefix, int32, requiredText, textList } from "../../meta/schema.ts";
import { typeMeta } from "../../meta/type-meta.ts";
import { ageColumn, nameColumn } from "../../printing.ts";
import type { Resource } from "../../resource.ts";
import { labelSelectorText } from "../../selectors/label-selector.ts";
import { type Cause, forbidden, invalid, required } from "../../validation/cause.ts";
import { validateLabelSelector } from "../../validation/label-selector.ts";
import { portName } from "../../validation/names.ts";
import { validateCidr, validatePortNumber } from "../../validation/network.ts";
import { protocolSchema } from "../container.ts";

const prefix = definitionPrefix.networking;

const portSchema = define(
  `${prefix}.NetworkPolicyPort`,
  "A port, or a range of ports.",
  { protocol: protocolSchema.default("TCP"), port: intOrStringSchema.optional(), endPort: int32 },
  { port: "The port's number or name; every port where absent.", endPort: "The last port of the range." },
);
export type NetworkPolicyPort = z.infer<typeof portSchema>;

const peerSchema = define(
  `${prefix}.NetworkPolicyPeer`,
  "Pods, or addresses.",
  {
    podSelector: labelSelectorSchema.optional(),
    namespaceSelector: labelSelectorSchema.optional(),
    ipBlock: define(`${prefix}.IPBlock`, "A range of addresses.", { cidr: requiredText, except: textList }).optional(),
  },
  {
    podSelector: "Pods of the policy's namespace, or of those that `namespaceSelector` selects.",
    namespaceSelector: "Selects the namespaces whose pods match.",
    ipBlock: "A range of addresses.",
  },
);
export type NetworkPolicyPeer = z.infer<typeof peerSchema>;

const ports = z.array(portSchema).optional();
const peers = z.array(peerSchema).optional();

interface Directions {
  egress?: unknown[] | undefined;
  policyTypes?: ("Ingress" | "Egress")[] | undefined;
}

/** Defaults `policyTypes` to Ingress, plus Egress if there are egress rules. */
function withDefaultPolicyTypes<S extends Directions>(spec: S): S {
  if (spec.policyTypes !== undefined && spec.policyTypes.length > 0) return spec;
  return { ...spec, policyTypes: (spec.egress ?? []).length > 0 ? ["Ingress", "Egress"] : ["Ingress"] };
}

const specSchema = define(
  `${prefix}.NetworkPolicySpec`,
  "The selected pods and their allowed traffic.",
  {
    podSelector: labelSelectorSchema.default({}),
    ingress: z
      .array(define(`${prefix}.NetworkPolicyIngressRule`, "What may come in.", { ports, from: peers }))
      .optional(),
    egress: z.array(define(`${prefix}.NetworkPolicyEgressRule`, "What may go out.", { ports, to: peers })).optional(),
    policyTypes: z.array(z.enum(["Ingress", "Egress"])).optional(),
  },
  {
    podSelector: "The pods that the policy applies to; if empty, all pods of the namespace.",
    ingress: "What may come in; nothing where empty.",
    egress: "What may go out; nothing where empty.",
    policyTypes: "The directions that the policy restricts: Ingress, Egress.",
  },
).overwrite(withDefaultPolicyTypes);
export type NetworkPolicySpec = z.infer<typeof specSchema>;

const networkPolicySchema = define(
  `${prefix}.NetworkPolicy`,
  "Restricts the network traffic to and from pods.",
  {
    ...typeMeta("networking.k8s.io/v1", "NetworkPolicy"),
    metadata: objectMetaSchema,
    spec: specSchema.prefault({}),
  },
  { spec: "Desired state." },
);
export type NetworkPolicy = z.infer<typeof networkPolicySchema>;

export const networkPolicyResource: Resource<NetworkPolicy> = defineResource<NetworkPolicy>({
  group: "networking.k8s.io",
  version: "v1",
  kind: "NetworkPolicy",
  plural: "networkpolicies",
  shortNames: ["netpol"],
  namespaced: true,
  schema: networkPolicySchema,
  columns: [
    nameColumn,
    {
      name: "Pod-Selector",
      description: "The pods that the policy is about.",
      cell: ({ spec }) => labelSelectorText(spec.podSelector),
    },
    ageColumn,
  ],
  desired: ({ spec }) => spec,
  validate: validateNetworkPolicy,
});

function validateNetworkPolicy({ spec }: NetworkPolicy): Cause[] {
  const causes = validateLabelSelector(spec.podSelector, "spec.podSelector");
  for (const [index, { ports, from }] of (spec.ingress ?? []).entries()) {
    const path = `spec.ingress[${index}]`;
    causes.push(...validatePorts(ports, path), ...validatePeers(from, `${path}.from`));
  }
  for (const [index, { ports, to }] of (spec.egress ?? []).entries()) {
    const path = `spec.egress[${index}]`;
    causes.push(...validatePorts(ports, path), ...validatePeers(to, `${path}.to`));
  }
  const { policyTypes = [] } = spec;
  if (policyTypes.length > 2)
    causes.push(invalid("spec.policyTypes", policyTypes, "may not specify more than two policyTypes"));
  return causes;
}

function validatePorts(ports: readonly NetworkPolicyPort[] | undefined, path: string): Cause[] {
  return (ports ?? []).flatMap((port, index) => validatePort(port, `${path}.ports[${index}]`));
}

function validatePort({ port, endPort }: NetworkPolicyPort, path: string): Cause[] {
  const causes: Cause[] = [];
  if (typeof port === "number") causes.push(...validatePortNumber(port, `${path}.port`));
  if (typeof port === "string") {
    const wrong = portName(port);
    if (wrong !== undefined) causes.push(invalid(`${path}.port`, port, wrong));
  }
  if (endPort === undefined) return causes;
  if (port === undefined)
    return [...causes, invalid(`${path}.endPort`, endPort, "may not be specified when `port` is not specified")];
  if (typeof port === "string")
    return [...causes, invalid(`${path}.endPort`, endPort, "may not be specified when `port` is non-numeric")];
  if (endPort < port) causes.push(invalid(`${path}.endPort`, endPort, "must be greater than or equal to `port`"));
  return [...causes, ...validatePortNumber(endPort, `${path}.endPort`)];
}

function validatePeers(peers: readonly NetworkPolicyPeer[] | undefined, path: string): Cause[] {
  return (peers ?? []).flatMap((peer, index) => validatePeer(peer, `${path}[${index}]`));
}

function validatePeer({ podSelector, namespaceSelector, ipBlock }: NetworkPolicyPeer, path: string): Cause[] {
  const causes = [
    ...validateLabelSelector(podSelector, `${path}.podSelector`),
    ...validateLabelSelector(namespaceSelector, `${path}.namespaceSelector`),
  ];
  const selects = podSelector !== undefined || namespaceSelector !== undefined;
  if (!selects && ipBlock === undefined) causes.push(required(path, "must specify a peer"));
  if (selects && ipBlock !== undefined) causes.push(forbidden(path, "may not specify both ipBlock and another peer"));
  if (ipBlock === undefined) return causes;
  causes.push(...validateCidr(ipBlock.cidr, `${path}.ipBlock.cidr`));
  for (const [index, range] of (ipBlock.except ?? []).entries()) {
    const at = `${path}.ipBlock.except[${index}]`;
    const wrong = validateCidr(range, at);
    if (wrong.length === 0 && !isStrictSubnet(range, ipBlock.cidr))
      wrong.push(invalid(at, range, "must be a strict subset of `cidr`"));
    causes.push(...wrong);
  }
  return causes;
}

/** Whether `range` is a strict subset of `block`. IPv6 ranges always pass, because the pod network is IPv4 only. */
function isStrictSubnet(range: string, block: string): boolean {
  const inner = parseNetwork(range);
  const outer = parseNetwork(block);
  return inner === undefined || outer === undefined || (contains(outer, inner) && inner.bits > outer.bits);
}
