/** Validates a pod's name resolution settings. */

import type { Cause } from "../../validation/cause.ts";
import { invalid, required } from "../../validation/cause.ts";
import { validateEach } from "../../validation/checks.ts";
import { dnsSubdomain } from "../../validation/names.ts";
import { validateIpAddress } from "../../validation/network.ts";
import type { PodSpec } from "../pod-spec.ts";

/** Kubernetes' limits for DNS settings, which come from the C libraries' resolvers. */
const nameserversMax = 3;
const searchesMax = 32;
const searchCharactersMax = 2048;

export function validateNameResolution(spec: PodSpec, path: string): Cause[] {
  return [
    ...validateDnsConfig(spec, `${path}.dnsConfig`),
    ...validateEach(spec.hostAliases, `${path}.hostAliases`, ({ ip }, at) => validateIpAddress(ip, `${at}.ip`)),
  ];
}

function validateDnsConfig({ dnsConfig }: PodSpec, path: string): Cause[] {
  const { nameservers = [], searches = [], options = [] } = dnsConfig ?? {};
  const causes = nameservers.flatMap((server, index) => validateIpAddress(server, `${path}.nameservers[${index}]`));
  if (nameservers.length > nameserversMax)
    causes.push(invalid(`${path}.nameservers`, nameservers, `must not have more than ${nameserversMax} nameservers`));
  if (searches.length > searchesMax)
    causes.push(invalid(`${path}.searches`, searches, `must not have more than ${searchesMax} search paths`));
  if (searches.join(" ").length > searchCharactersMax) {
    const detail = `must not have more than ${searchCharactersMax} characters (including spaces) in the search list`;
    causes.push(invalid(`${path}.searches`, searches, detail));
  }
  for (const [index, search] of searches.entries()) {
    const wrong = findSearchDomainProblem(search);
    if (wrong !== undefined) causes.push(invalid(`${path}.searches[${index}]`, search, wrong));
  }
  for (const [index, { name = "", value = "" }] of options.entries()) {
    const at = `${path}.options[${index}]`;
    if (name === "") causes.push(required(at, "must not be empty"));
    for (const [field, text] of Object.entries({ name, value }))
      if (/[\s\p{Cc}]/u.test(text))
        causes.push(invalid(`${at}.${field}`, text, "must not contain spaces, line breaks or control characters"));
  }
  return causes;
}

/** Validates a DNS search domain. Like Kubernetes, allows `.`, a final dot, and `_` except at the end of a label. */
function findSearchDomainProblem(search: string): string | undefined {
  if (search === ".") return undefined;
  return dnsSubdomain(search.replace(/\.$/, "").replaceAll(/_(?=[^.])/g, "a"));
}
