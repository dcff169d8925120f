/** Renders the files that every container of a pod has in /etc. */
import type { Pod } from "#api/kinds/pod.ts";
import { clusterDomain, ownNamesAnnotation, searchDomainsAnnotation } from "#api/services/cluster-dns.ts";
import { ownValue } from "#lib/own-value.ts";
import { parseResolvConf, type ResolvConf } from "#lib/resolv-conf.ts";
import { StepError } from "./step-error.ts";

const resolvConfNameserversMax = 3;
/** The maximum length of a Linux host name. DNS names may be longer. */
const hostnameLengthMax = 64;

/** The pod's host name. Throws `StepError` if `setHostnameAsFQDN` gives a name that is too long for the kernel. */
export function podHostname(pod: Pod): string {
  const full = pod.spec.setHostnameAsFQDN === true ? qualifiedHostname(pod) : undefined;
  if (full !== undefined && full.length > hostnameLengthMax) {
    const why = `its full name ${full} is longer than the ${hostnameLengthMax} characters of a host name`;
    throw new StepError(
      "FailedCreatePodSandBox",
      `cannot apply setHostnameAsFQDN: ${why}. Shorten the pod's name, subdomain or namespace`,
    );
  }
  return full ?? shortHostname(pod);
}

/** `spec.hostnameOverride` or `spec.hostname`, or else the pod's name, shortened to a valid host name. */
function shortHostname({ spec, metadata }: Pod): string {
  return spec.hostnameOverride || spec.hostname || metadata.name.slice(0, 63).replace(/[-.]+$/, "");
}

/** Returns the pod's fully qualified host name; undefined without a subdomain, or with `hostnameOverride`. */
function qualifiedHostname(pod: Pod): string | undefined {
  const { subdomain } = pod.spec;
  return subdomain && !pod.spec.hostnameOverride
    ? `${shortHostname(pod)}.${subdomain}.${pod.metadata.namespace}.svc.${clusterDomain}`
    : undefined;
}

/** Whether the agent writes `/etc/hostname`. Docker 28 and newer write none for a sandbox without a Docker network. */
export function hasOwnHostname({ spec }: Pod): boolean {
  return spec.hostNetwork !== true;
}

/** Whether the agent writes `/etc/hosts`. Host-network pods without `hostAliases` get the board's file from the engine. */
export function hasOwnHosts({ spec }: Pod): boolean {
  return spec.hostNetwork !== true || (spec.hostAliases ?? []).length > 0;
}

/**
 * `/etc/hosts`: loopback, the pod's own name, and its `hostAliases`. On the host network, the aliases follow
 * `boardHosts`. The first line is that of a kubelet, by which scripts recognize the file.
 */
export function hostsFile(pod: Pod, address: string | undefined, boardHosts: string): string {
  const aliases = singleLineEntries(aliasEntries(pod));
  if (pod.spec.hostNetwork === true)
    return `# Kubernetes-managed hosts file (host network).\n${boardHosts}\n${aliases.join("\n")}\n`;
  const lines = [
    "# Kubernetes-managed hosts file.",
    "127.0.0.1\tlocalhost",
    "::1\tlocalhost ip6-localhost ip6-loopback",
    "fe00::0\tip6-localnet",
    "ff02::1\tip6-allnodes",
    "ff02::2\tip6-allrouters",
  ];
  const full = qualifiedHostname(pod);
  const own =
    address === undefined ? [] : [[address, ...(full === undefined ? [] : [full]), shortHostname(pod)].join("\t")];
  // The first line with the host name decides the pod's full name, so a first alias for its own address precedes it.
  const leading = aliases.slice(0, aliases[0]?.startsWith(`${address}\t`) ? 1 : 0);
  const ownNames = readNames(pod, ownNamesAnnotation);
  const added = address === undefined || ownNames === undefined ? [] : [[address, ...ownNames].join("\t")];
  return `${[...lines, ...leading, ...own, ...aliases.slice(leading.length), ...added].join("\n")}\n`;
}

export interface NameResolution {
  /** The address of the fleet's name server; undefined if there is none. */
  readonly clusterDns: string | undefined;
  /** The board's own `/etc/resolv.conf`, or the file with the real resolvers if that one names a local stub. */
  readonly boardResolvConf: string;
}

/** `/etc/resolv.conf` according to `spec.dnsPolicy` and `spec.dnsConfig`. */
export function resolvConf(pod: Pod, resolution: NameResolution): string {
  const { dnsPolicy, dnsConfig, hostNetwork } = pod.spec;
  const asksCluster = dnsPolicy === "ClusterFirstWithHostNet" || (dnsPolicy === "ClusterFirst" && hostNetwork !== true);
  const board = parseResolvConf(resolution.boardResolvConf);
  // A link-local address needs the board's interface, which a pod with its own network does not have.
  const reachable = board.nameservers.filter((server) => hostNetwork === true || !server.includes("%"));
  let resolver: ResolvConf = { ...board, nameservers: reachable };
  if (dnsPolicy === "None") resolver = { nameservers: [], searches: [], options: [] };
  else if (asksCluster && resolution.clusterDns !== undefined) {
    resolver = {
      nameservers: [resolution.clusterDns],
      searches: [
        ...(readNames(pod, searchDomainsAnnotation) ?? [`${pod.metadata.namespace}.svc.${clusterDomain}`]),
        `svc.${clusterDomain}`,
        clusterDomain,
        ...board.searches,
      ],
      options: ["ndots:5"],
    };
  }
  const options = singleLineEntries(optionEntries(pod));
  const nameservers = [...new Set([...resolver.nameservers, ...singleLineEntries(dnsConfig?.nameservers)])];
  const searches = [...new Set([...resolver.searches, ...singleLineEntries(dnsConfig?.searches)])];
  const lines = nameservers.slice(0, resolvConfNameserversMax).map((server) => `nameserver ${server}`);
  if (searches.length > 0) lines.push(`search ${searches.join(" ")}`);
  const allOptions = dedupeOptions([...resolver.options, ...options]);
  if (allOptions.length > 0) lines.push(`options ${allOptions.join(" ")}`);
  return `${lines.join("\n")}\n`;
}

/** Returns the valid DNS names in a comma-separated annotation; undefined if the pod does not have it. */
function readNames({ metadata }: Pod, annotation: string): string[] | undefined {
  return ownValue(metadata.annotations, annotation)
    ?.split(",")
    .filter((name) => /^[\w.-]+$/.test(name));
}

function aliasEntries({ spec }: Pod): string[] {
  return (spec.hostAliases ?? []).map(({ ip, hostnames = [] }) => [ip.trim(), ...hostnames].join("\t"));
}

function optionEntries({ spec }: Pod): string[] {
  return (spec.dnsConfig?.options ?? []).map(({ name = "", value }) => (value ? `${name}:${value}` : name));
}

/** Drops entries that would break a line: static pods and stored ones may have any text here. */
function singleLineEntries(entries: readonly string[] = []): string[] {
  return entries.filter((entry) => !hasControlCharacter(entry)).flatMap((entry) => entry.trim() || []);
}

function hasControlCharacter(entry: string): boolean {
  return /(?!\t)[\p{Cc}\u2028\u2029]/u.test(entry.trim());
}

/** A message for each entry of `dnsConfig` and `hostAliases` that the pod's files leave out. */
export function describeOmittedEntries(pod: Pod): string[] {
  const { nameservers = [], searches = [] } = pod.spec.dnsConfig ?? {};
  return [...nameservers, ...searches, ...optionEntries(pod), ...aliasEntries(pod)]
    .filter(hasControlCharacter)
    .map(
      (entry) =>
        `${JSON.stringify(entry.slice(0, 80))} is left out, because it contains a line break or control character: correct the pod's dnsConfig or hostAliases`,
    );
}

/** Keeps only the last resolver option of each name: `ndots:2` replaces an earlier `ndots:5`. */
function dedupeOptions(options: readonly string[]): string[] {
  return [...new Map(options.map((option) => [option.split(":")[0], option])).values()];
}
