/** Converts a service's host name, resolver settings and `extra_hosts` to the fields and annotations of its pod. */

import { dnsLabel, dnsSubdomain } from "#api/validation/names.ts";
import { isAddress } from "#lib/resolv-conf.ts";
import { referToPodField } from "../pod-fields.ts";
import {
  domainNameAnnotation,
  extraHostsAnnotation,
  hostGateway,
  hostnameAnnotation,
  isHostname,
  isHostsName,
  nameServersAnnotation,
} from "../pod-names.ts";
import type { Value } from "../value.ts";
import { type Conversion, type Fields, omitIfEmpty } from "./conversion.ts";
import type { DraftPod } from "./draft-pod.ts";
import { listGateways } from "./fixed-addresses.ts";
import { type Part, toReferences } from "./swarm-syntax.ts";

/** The C libraries ignore further name servers. */
const nameServersMax = 3;
/** Docker's own name server, which a container uses anyway. */
const dockerNameServer = "127.0.0.11";
/** The host's address on Docker's default bridge. */
const dockerGateway = "172.17.0.1";

/** Returns the pod's network fields. Call it before the pod's annotations are read, because it adds some. */
export function buildNetworkFields(pod: DraftPod, conversion: Conversion): Fields {
  const { main } = pod;
  const nameservers = convertNameServers(pod, conversion);
  const searches = listTexts(main, "dns_search").flatMap((domain) => domain.toLowerCase().replace(/\.$/, "") || []);
  const options = listTexts(main, "dns_opt").map((option) => option.split(":"));
  convertDomainName(pod, conversion);
  return {
    hostNetwork: pod.isOnHostNetwork || undefined,
    hostname: convertHostname(pod, conversion),
    dnsPolicy: nameservers ? "None" : pod.isOnHostNetwork ? "ClusterFirstWithHostNet" : undefined,
    dnsConfig: omitIfEmpty({
      nameservers,
      searches: omitIfEmpty(searches),
      options: omitIfEmpty(options.map(([name, value]) => ({ name, value }))),
    }),
    hostAliases: omitIfEmpty(convertExtraHosts(pod, conversion)),
  };
}

/** Lists the items of a key without the empty ones, which an unset variable leaves. */
function listTexts(service: Value, key: string): string[] {
  return service.itemsAt(key).flatMap((item) => item.text() || []);
}

/** Annotates the pod with its name servers. Returns them if `dnsConfig` can have them too, because the pod needs no names of other services. */
function convertNameServers(pod: DraftPod, conversion: Conversion): string[] | undefined {
  const servers = new Set<string>();
  for (const value of pod.main.itemsAt("dns")) {
    const server = value.text();
    if (server === "" || server === dockerNameServer || servers.has(server)) continue;
    const problem = findNameServerProblem(server, servers.size, pod);
    if (problem === undefined) servers.add(server);
    else conversion.note(value, `dns ${value.quotedText()} has no effect, because ${problem}`);
  }
  if (!pod.isOnHostNetwork) for (const server of servers) pod.addToAnnotation(nameServersAnnotation, server);
  const isAlone = pod.isOnHostNetwork || conversion.project.services.length === pod.services.length;
  return isAlone ? omitIfEmpty([...servers]) : undefined;
}

function findNameServerProblem(server: string, earlier: number, pod: DraftPod): string | undefined {
  if (!isAddress(server)) return "it is not an IP address: write the server's address";
  if (server.includes(":") && server !== "::1" && !pod.isOnHostNetwork) return "pods have only IPv4: remove it";
  return earlier < nameServersMax ? undefined : `a container asks at most ${nameServersMax} servers: remove it`;
}

/** Returns the part of the host name that Kubernetes' field can hold. An annotation has the exact name. */
function convertHostname(pod: DraftPod, conversion: Conversion): string | undefined {
  const written = pod.main.get("hostname");
  if (!written?.text()) return undefined;
  const name = written.text();
  const parts = conversion.templates.get(written);
  if (pod.isOnHostNetwork) {
    if (parts !== undefined && toReferences(parts) === referToPodField("BRAMBLE_BOARD_NAME")) return undefined;
    conversion.note(
      written,
      `the container's own host name is its board's: if the program needs ${name}, set that name in the program's own settings`,
    );
    return undefined;
  }
  if (parts !== undefined) return void addHostnameOfPod(written, parts, pod, conversion);
  const [first = ""] = name.toLowerCase().replaceAll("_", "-").split(".");
  const label = dnsLabel(first) === undefined ? first : undefined;
  if (label === name) return label;
  const before = label ?? "the pod's name";
  if (isHostname(name)) pod.annotations.set(hostnameAnnotation, name);
  else conversion.note(written, `the container's own host name is ${before}: use at most 64 letters, digits and . _ -`);
  return label;
}

/** Annotates the pod with a host name that has Swarm's templates, and that its board completes. */
function addHostnameOfPod(written: Value, parts: readonly Part[], pod: DraftPod, conversion: Conversion): void {
  const shortest = parts.map((part) => (typeof part === "string" ? part : "x")).join("");
  if (isHostname(shortest)) pod.annotations.set(hostnameAnnotation, toReferences(parts));
  else
    conversion.note(
      written,
      "the container's own host name is the pod's name: beside Swarm's templates, use at most 64 letters, digits and . _ -",
    );
}

function convertDomainName(pod: DraftPod, conversion: Conversion): void {
  const written = pod.main.get("domainname");
  if (!written?.text()) return;
  if (pod.isOnHostNetwork)
    conversion.note(written, "domainname has no effect with network_mode: host: set it in the program's own settings");
  else if (isHostsName(written.text())) pod.annotations.set(domainNameAnnotation, written.text());
  else conversion.note(written, "domainname has no effect: use only letters, digits and . _ -");
}

/** Returns the pod's `hostAliases`. Entries that this field cannot hold go into an annotation. */
function convertExtraHosts(pod: DraftPod, conversion: Conversion): Fields[] {
  const gateways = [hostGateway, dockerGateway, ...listGateways(conversion)];
  const boardAddress = pod.isOnHostNetwork ? "127.0.0.1" : hostGateway;
  const hosts: { readonly name: string; readonly ip: string }[] = [];
  for (const host of pod.services.flatMap((service) => service.itemsAt("extra_hosts"))) {
    const [name = "", written = ""] = host.text().toLowerCase().split("=");
    const ip = gateways.includes(written) ? boardAddress : written;
    if (!isHostsName(name))
      conversion.note(host, `${name} is not defined: use only letters, digits and . _ - in the name`);
    else if (ip !== hostGateway && !isAddress(ip))
      conversion.note(host, `${name} is not defined, because ${ip} is not an IP address: write one, or ${hostGateway}`);
    else if (ip !== hostGateway && dnsSubdomain(name) === undefined) hosts.push({ name, ip });
    else pod.addToAnnotation(extraHostsAnnotation, `${name}=${ip}`);
  }
  return [...Map.groupBy(hosts, ({ ip }) => ip)].map(([ip, same]) => ({ ip, hostnames: same.map(({ name }) => name) }));
}
