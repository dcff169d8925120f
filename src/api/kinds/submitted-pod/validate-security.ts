/** Validates the privileges and identities of a pod and its containers. */

import type { Cause } from "../../validation/cause.ts";
import { invalid, markAsWarnings, required } from "../../validation/cause.ts";
import { validateChoice, validateEach, validateText, validateUnique } from "../../validation/checks.ts";
import { innerPath } from "../../validation/names.ts";
import type { Container } from "../container.ts";
import type { PodSpec } from "../pod-spec.ts";
import type { PodSecurityContext, SecurityContext } from "../security-context.ts";
import { fsGroupChangePolicies, groupPolicies, procMounts } from "../security-context.ts";

const idMax = 2 ** 31 - 1;

export function validatePodSecurity({ securityContext: context }: PodSpec, specPath: string): Cause[] {
  const path = `${specPath}.securityContext`;
  const names = (context.sysctls ?? []).map(({ name }) => name);
  return [
    ...validateProfiles(context, path),
    ...validateChoice(context.fsGroupChangePolicy, fsGroupChangePolicies, `${path}.fsGroupChangePolicy`),
    ...validateChoice(context.supplementalGroupsPolicy, groupPolicies, `${path}.supplementalGroupsPolicy`),
    ...validateChoice(context.seLinuxChangePolicy, ["MountOption", "Recursive"], `${path}.seLinuxChangePolicy`),
    ...validateUnique(names, (index) => `${path}.sysctls[${index}].name`),
    ...validateEach(context.supplementalGroups, `${path}.supplementalGroups`, (id, at) =>
      id < 0 || id > idMax ? [invalid(at, id, `must be between 0 and ${idMax}, inclusive`)] : [],
    ),
  ];
}

export function validateContainerSecurity({ securityContext }: Container, { hostUsers }: PodSpec, at: string): Cause[] {
  if (securityContext === undefined) return [];
  const { procMount } = securityContext;
  const path = `${at}.securityContext`;
  const causes = [
    ...validateProfiles(securityContext, path),
    ...validateChoice(procMount, procMounts, `${path}.procMount`),
  ];
  if (procMount !== "Unmasked" || hostUsers === false) return causes;
  const detail = "`hostUsers` must be false to use `Unmasked`: the container sees all of the board's /proc";
  return [...causes, ...markAsWarnings([invalid(`${path}.procMount`, procMount, detail)])];
}

function validateProfiles(context: SecurityContext | PodSecurityContext, path: string): Cause[] {
  return (["seccompProfile", "appArmorProfile"] as const).flatMap((field) => {
    const { type, localhostProfile: name } = context[field] ?? {};
    const at = `${path}.${field}.localhostProfile`;
    if (name === undefined) return type === "Localhost" ? [required(at, "must be set when the type is Localhost")] : [];
    if (type !== "Localhost") return [invalid(at, name, "can only be set when the type is Localhost")];
    return field === "seccompProfile" ? validateText(name, innerPath, at) : [];
  });
}
