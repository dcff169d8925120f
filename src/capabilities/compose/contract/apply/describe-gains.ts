/** Names what a change of an object gives its namespace outside that namespace. */
import { z } from "zod";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { sameJson } from "#lib/same-json.ts";
import { readMembership } from "../networks.ts";

const deviceSchema = z.object({ path: z.string(), nodeName: z.string().optional() });
const serviceSchema = z.object({ externalIPs: z.array(z.string()).default([]) });
const ingressSchema = z.object({ rules: z.array(z.object({ host: z.string().optional() })).default([]) });

/**
 * Returns predicates such as `joins the network …`. `refusal` is why the API server refuses a user of the namespace.
 * It names only the first obstacle, so everything that may be another is listed, too.
 */
export function describeGains(
  before: PlainObject | undefined,
  after: PlainObject,
  refusal: string | undefined,
): readonly string[] {
  if (after.kind === "Device") return sameJson(before?.["spec"], after["spec"]) ? [] : [describeDevice(after)];
  const joined = before === undefined ? [] : listForeignNetworks(before);
  const networks = listForeignNetworks(after).filter((gain) => !joined.includes(gain));
  if (refusal === undefined) return networks;
  const [reason = ""] = refusal.split(": ");
  // The refusal names the sender, who has only been treated as such a user.
  const obstacle = `is refused to such a user, because ${reason.replace(/\buser "[^"]*"/, "that user")}`;
  return [...networks, ...listAddresses(after), ...(networks.length === 0 ? [obstacle] : [])];
}

function describeDevice({ spec }: PlainObject): string {
  const { path, nodeName } = deviceSchema.parse(spec);
  return `gives the namespace's pods ${path} on ${nodeName ?? "every board"}`;
}

function listForeignNetworks({ metadata }: PlainObject): string[] {
  const { networks = [], networkOf, containerIn = metadata.namespace } = readMembership(metadata) ?? {};
  const gains = networks
    .filter(({ namespace }) => namespace !== metadata.namespace)
    .map(({ name, namespace }) => `joins the network ${name} of the namespace ${namespace}`);
  if (containerIn !== metadata.namespace)
    gains.push(`uses the network of the container ${networkOf} in the namespace ${containerIn}`);
  return gains;
}

function listAddresses({ kind, spec }: PlainObject): string[] {
  if (kind === "Service")
    return serviceSchema.parse(spec).externalIPs.map((address) => `takes the traffic for ${address} on every board`);
  if (kind === "Ingress")
    return ingressSchema.parse(spec).rules.map(({ host = "any host" }) => `gets the requests for ${host}`);
  return [];
}
