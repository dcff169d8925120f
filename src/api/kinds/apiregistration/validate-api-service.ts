/** Validates APIServices, with the same rules and messages as Kubernetes. */
import type { ApiObject } from "../../meta/object-meta.ts";
import { type Cause, invalid, required } from "../../validation/cause.ts";
import { dns1035Label, dnsSubdomain } from "../../validation/names.ts";
import { validatePortNumber } from "../../validation/network.ts";

interface Spec {
  readonly service?:
    | { readonly namespace?: string | undefined; readonly name?: string | undefined; readonly port: number }
    | undefined;
  readonly group?: string | undefined;
  readonly version?: string | undefined;
  readonly insecureSkipTLSVerify?: boolean | undefined;
  readonly caBundle?: string | undefined;
  readonly groupPriorityMinimum: number;
  readonly versionPriority: number;
}

const groupPriorityMax = 20_000;
const versionPriorityMax = 1_000;

export function validateApiService({ metadata: { name }, spec }: ApiObject & { readonly spec: Spec }): Cause[] {
  const { group = "", version = "", groupPriorityMinimum, versionPriority } = spec;
  const expected = `${version}.${group}`;
  const isGroupMissing = group === "" && version !== "v1";
  const wrongGroup = group === "" ? undefined : dnsSubdomain(group);
  const wrongVersion = dns1035Label(version);
  return [
    ...(name === expected
      ? []
      : [invalid("metadata.name", name, `must be \`spec.version+"."+spec.group\`: ${JSON.stringify(expected)}`)]),
    ...(isGroupMissing ? [required("spec.group", "only v1 may have an empty group and it better be legacy kube")] : []),
    ...(wrongGroup === undefined ? [] : [invalid("spec.group", group, wrongGroup)]),
    ...(wrongVersion === undefined ? [] : [invalid("spec.version", version, wrongVersion)]),
    ...validatePriority("groupPriorityMinimum", groupPriorityMinimum, groupPriorityMax),
    ...validatePriority("versionPriority", versionPriority, versionPriorityMax),
    ...validateServer(spec),
  ];
}

function validatePriority(field: string, value: number, max: number): Cause[] {
  if (value > 0 && value <= max) return [];
  return [invalid(`spec.${field}`, value, `must be positive and less than ${max}`)];
}

function validateServer({ service, caBundle = "", insecureSkipTLSVerify = false }: Spec): Cause[] {
  if (service === undefined) {
    const local = "local APIServices may not have";
    return [
      ...(caBundle === "" ? [] : [invalid("spec.caBundle", `${caBundle.length} bytes`, `${local} a caBundle`)]),
      ...(insecureSkipTLSVerify ? [invalid("spec.insecureSkipTLSVerify", true, `${local} insecureSkipTLSVerify`)] : []),
    ];
  }
  const { namespace = "", name = "", port } = service;
  return [
    ...(namespace === "" ? [required("spec.service.namespace")] : []),
    ...(name === "" ? [required("spec.service.name")] : []),
    ...validatePortNumber(port, "spec.service.port"),
    ...(insecureSkipTLSVerify && caBundle !== ""
      ? [invalid("spec.insecureSkipTLSVerify", true, "may not be true if caBundle is present")]
      : []),
  ];
}
