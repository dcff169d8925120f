/** Validates the resources of a pod and its containers: devices, huge pages, resource claims and pod-level limits. */

import { ownValue } from "#lib/own-value.ts";
import { parseQuantity } from "../../meta/quantity.ts";
import type { Cause } from "../../validation/cause.ts";
import { forbidden, invalid, markAsWarnings, notFound, required } from "../../validation/cause.ts";
import { validateEach, validateText, validateUnique } from "../../validation/checks.ts";
import { dnsLabel, dnsSubdomain } from "../../validation/names.ts";
import type { Container } from "../container.ts";
import type { PodSpec } from "../pod-spec.ts";
import type { ResourceRequirements } from "../resource-requirements.ts";
import { validateResources } from "../validate-container.ts";

const nanoPerUnit = 1_000_000_000n;
const parseNanoUnits = (amount: string) => parseQuantity(amount)?.nano ?? 0n;
const isHugePages = (name: string) => name.startsWith("hugepages-");
const isExtendedResource = (name: string) => name.includes("/") && !name.includes("kubernetes.io/");

export function validateContainerAmounts(
  { resources, resizePolicy = [] }: Container,
  spec: PodSpec,
  at: string,
): Cause[] {
  const path = `${at}.resources`;
  const isClaimed = (name: string) => spec.resourceClaims?.some((claim) => claim.name === name) === true;
  return [
    ...validateNoOvercommit(resources, path),
    ...validateUnique(
      resizePolicy.map(({ resourceName }) => resourceName),
      (index) => `${at}.resizePolicy[${index}]`,
    ),
    ...validateEach(resources.claims, `${path}.claims`, ({ name }, place) =>
      name === "" || isClaimed(name) ? [] : [notFound(place, name)],
    ),
  ];
}

/** Devices and huge pages cannot be overcommitted, so the request must equal the limit. */
function validateNoOvercommit({ limits = {}, requests = {} }: ResourceRequirements, path: string): Cause[] {
  const causes: Cause[] = [];
  for (const [list, amounts] of Object.entries({ limits, requests }))
    for (const [name, amount] of Object.entries(amounts)) {
      const unit = isHugePages(name)
        ? parseNanoUnits(name.slice("hugepages-".length))
        : isExtendedResource(name)
          ? nanoPerUnit
          : 1n;
      if (unit <= 0n || parseNanoUnits(amount) % unit !== 0n)
        causes.push(invalid(`${path}.${list}[${name}]`, amount, `must be a whole number of ${name}`));
    }
  for (const [name, request] of Object.entries(requests)) {
    if (!isHugePages(name) && !isExtendedResource(name)) continue;
    const limit = ownValue(limits, name);
    if (limit === undefined)
      causes.push(
        ...markAsWarnings([required(`${path}.limits`, "Limit must be set for non overcommitable resources")]),
      );
    else if (parseNanoUnits(request) < parseNanoUnits(limit))
      causes.push(invalid(`${path}.requests`, request, `must be equal to ${name} limit of ${limit}`));
  }
  const names = [...Object.keys(limits), ...Object.keys(requests)];
  if (names.some(isHugePages) && !names.includes("cpu") && !names.includes("memory"))
    causes.push(forbidden(path, "HugePages require cpu or memory"));
  return causes;
}

export function validatePodAmounts({ resources, resourceClaims = [] }: PodSpec, path: string): Cause[] {
  const at = `${path}.resourceClaims`;
  return [
    ...(resources === undefined ? [] : validateResources(resources, `${path}.resources`)),
    ...validateUnique(
      resourceClaims.map(({ name }) => name),
      (index) => `${at}[${index}].name`,
    ),
    ...validateEach(
      resourceClaims,
      at,
      ({ name, resourceClaimName: claim, resourceClaimTemplateName: template }, place) => [
        ...validateText(name, dnsLabel, `${place}.name`),
        ...validateText(claim, dnsSubdomain, `${place}.resourceClaimName`),
        ...validateText(template, dnsSubdomain, `${place}.resourceClaimTemplateName`),
        ...((claim === undefined) === (template === undefined)
          ? [invalid(place, name, "must specify one of: `resourceClaimName`, `resourceClaimTemplateName`")]
          : []),
      ],
    ),
  ];
}
