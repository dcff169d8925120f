/** Defaults and validates the IP families of a Service. The pod network supports only IPv4. */
import { ApiError } from "../../api-error.ts";
import { type Service, serviceResource } from "../../kinds/service.ts";
import { isHeadless } from "../../kinds/service-needs.ts";
import type { ServiceSpec } from "../../kinds/service-spec.ts";
import { familyOf } from "../../kinds/validate-service-addresses.ts";
import { type Cause, invalid } from "../../validation/cause.ts";

type Family = NonNullable<ServiceSpec["ipFamilies"]>[number];

const ownFamily: Family = "IPv4";

/** Fills in `ipFamilies` and `ipFamilyPolicy`. Throws `ApiError` (422) for settings that the fleet does not support. */
export function withFamilies(service: Service): Service {
  const { spec } = service;
  if (spec.type === "ExternalName") return service;
  // A headless Service without a selector may have both IP families, as in Kubernetes: it has no pods of its own.
  const isElsewhere = isHeadless(spec) && Object.keys(spec.selector ?? {}).length === 0;
  const policy = spec.ipFamilyPolicy ?? (isElsewhere ? "RequireDualStack" : "SingleStack");
  const families = requestedFamilies(spec);
  const unfit = [...validateSingleStack(spec, policy), ...validateAddressFamilies(spec)];
  if (unfit.length === 0 && !isElsewhere) unfit.push(...validateSupportedFamilies(policy, families));
  if (unfit.length > 0) throw ApiError.invalid(serviceResource, service.metadata.name, unfit);
  const isOneOfTwo = isElsewhere && policy !== "SingleStack" && families.length === 1;
  const ipFamilies: Family[] = isOneOfTwo ? [...families, families[0] === "IPv4" ? "IPv6" : "IPv4"] : families;
  return { ...service, spec: { ...spec, ipFamilies, ipFamilyPolicy: policy } };
}

/** Returns the listed `ipFamilies`, followed by the families of any further cluster IPs. Defaults to IPv4. */
function requestedFamilies({ ipFamilies = [], clusterIPs = [] }: ServiceSpec): Family[] {
  const more = clusterIPs.slice(ipFamilies.length).filter((ip) => ip !== "None");
  const families = [...ipFamilies, ...more.map(familyOf)];
  return families.length === 0 ? [ownFamily] : families;
}

function validateSingleStack({ clusterIPs = [], ipFamilies = [] }: ServiceSpec, policy: string): Cause[] {
  if (policy !== "SingleStack") return [];
  const refusal = (what: string) =>
    invalid(
      "spec.ipFamilyPolicy",
      policy,
      `must be 'RequireDualStack' or 'PreferDualStack' when multiple ${what} are specified`,
    );
  return [
    ...(clusterIPs.length === 2 ? [refusal("cluster IPs")] : []),
    ...(ipFamilies.length === 2 ? [refusal("IP families")] : []),
  ];
}

function validateAddressFamilies({ clusterIPs = [], ipFamilies = [] }: ServiceSpec): Cause[] {
  return clusterIPs.flatMap((ip, index) =>
    index >= ipFamilies.length && familyOf(ip) !== ownFamily
      ? [invalid(`spec.clusterIPs[${index}]`, clusterIPs, `${familyOf(ip)} is not configured on this cluster`)]
      : [],
  );
}

function validateSupportedFamilies(policy: string, families: readonly Family[]): Cause[] {
  return [
    ...(policy === "RequireDualStack"
      ? [invalid("spec.ipFamilyPolicy", policy, "this cluster is not configured for dual-stack services")]
      : []),
    ...families.flatMap((family, index) =>
      family === ownFamily ? [] : [invalid(`spec.ipFamilies[${index}]`, family, "not configured on this cluster")],
    ),
  ];
}
