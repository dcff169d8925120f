/** The configuration of unbound, the name server for this board's pods. */
import type { FleetNames } from "../contract/fleet-names.ts";

export interface ServerConfig {
  /** The listen address, which is that of the board's bridge. */
  readonly address: string;
  readonly port: number;
  /** The allowed clients: the board's pods, and the board itself, whose address on the bridge is in the same range. */
  readonly clients: string;
  /** Zones that unbound fetches by zone transfer. */
  readonly zones: readonly string[];
  /**
   * The zone of names that contain an address, `10-42-1-7.default.pod.cluster.local`. Each name is queried separately.
   */
  readonly computedZone: string;
  /** The port on loopback where this process serves the zones. */
  readonly primaryPort: number;
  /** The board's resolvers for all other names. Without resolvers, those names fail at once. */
  readonly forwarders: readonly string[];
  readonly own?: FleetNames | undefined;
}

/** Older versions of unbound refuse to start with any of these settings. */
export const newerSettings = ["infra-cache-max-rtt", "outbound-msg-retry", "discard-timeout"] as const;
export type NewerSetting = (typeof newerSettings)[number];

/** The longest cache time, as in Kubernetes' own name server. It also limits the TTL that pods get. */
const cacheSecondsMax = 30;

/**
 * How long unbound waits for a resolver. It would learn a limit of 50 ms from the names that a router has cached, so the
 * limit has a floor. Each timeout doubles the limit, and a resolver whose limit reaches the maximum counts as down: it is
 * not asked for `infra-host-ttl`, and after that only if no other one works.
 *
 * - A single resolver must not count as down because one name got no answer. So the maximum is beyond the two tries. After
 *   them the limit must also be below 12 s, from which on unbound sends one query at a time and fails all others.
 * - One of several counts as down after one timeout. Before version 1.19.3 unbound sends each try twice, and both must end
 *   within the 5 s for which musl waits.
 * - Without a maximum, only `infra-host-ttl` keeps queries from a dead resolver. It also delays the end of an outage.
 */
function renderResolverTimeouts(resolvers: number, known: readonly NewerSetting[]): string {
  const isAlone = resolvers <= 1;
  const newer: Record<NewerSetting, number> = {
    "infra-cache-max-rtt": isAlone ? 12_500 : 4_400,
    "outbound-msg-retry": 2,
    "discard-timeout": 0,
  };
  return [
    `  infra-cache-min-rtt: ${isAlone ? 2_900 : 2_200}\n`,
    `  infra-host-ttl: ${isAlone || known.includes("infra-cache-max-rtt") ? 0 : 20}\n`,
    ...known.map((setting) => `  ${setting}: ${newer[setting]}\n`),
  ].join("");
}

/** Renders unbound's configuration. `known` lists the newer settings that the installed version supports. */
export function renderServerConfig(config: ServerConfig, known: readonly NewerSetting[]): string {
  const { address, port, clients, zones, computedZone, primaryPort, forwarders, own } = config;
  const stubs = Array.from(own?.stubs ?? []).filter(([domain]) => !zones.includes(`${domain}.`));
  const servers = [...forwarders, ...stubs.flatMap(([, addresses]) => addresses)];
  const primary = `127.0.0.1@${primaryPort}`;
  return `server:
  interface: ${address}@${port}
  ip-freebind: yes
  access-control: ${clients} allow
  username: "unbound"
  chroot: ""
  directory: "/"
  pidfile: ""
  use-syslog: no
  do-ip6: ${servers.some((server) => server.includes(":")) ? "yes" : "no"}
  num-threads: 1
  module-config: "iterator"
  do-not-query-localhost: no
  unblock-lan-zones: yes
  insecure-lan-zones: yes
  local-zone: "home.arpa." nodefault
  local-zone: "test." nodefault
  msg-cache-size: 256k
  msg-cache-slabs: 1
  rrset-cache-size: 512k
  rrset-cache-slabs: 1
  key-cache-size: 16k
  key-cache-slabs: 1
  neg-cache-size: 16k
  infra-cache-numhosts: 100
  infra-cache-slabs: 1
  cache-max-ttl: ${cacheSecondsMax}
  cache-max-negative-ttl: ${cacheSecondsMax}
  outgoing-range: 128
  num-queries-per-thread: 64
${renderResolverTimeouts(forwarders.length, known)}${own === undefined ? "" : renderHosts(own)}remote-control:
  control-enable: no
${zones.map((zone) => renderZone(zone, primary, address)).join("")}stub-zone:
  name: "${computedZone}"
  stub-addr: ${primary}
${stubs.map(([domain, addresses]) => renderForward(`${domain}.`, addresses)).join("")}${renderForward(".", forwarders)}`;
}

function renderForward(domain: string, servers: readonly string[]): string {
  return `forward-zone:\n  name: "${domain}"\n${servers.map((server) => `  forward-addr: ${server}\n`).join("")}`;
}

/** Renders the custom host names. Each name and stub domain gets its own zone, so a wildcard cannot hide it. */
function renderHosts({ hosts, stubs }: FleetNames): string {
  const zones = new Map(Array.from(stubs.keys(), (domain) => [domain, "transparent"]));
  const records: string[] = [];
  for (const [name, addresses] of hosts) {
    const domain = name.replace(/^\*\./, "");
    if (domain === name && hosts.has(`*.${name}`)) continue;
    zones.set(domain, domain === name ? "transparent" : "redirect");
    for (const address of addresses)
      records.push(
        `  local-data: "${domain}. ${cacheSecondsMax} ${address.includes(":") ? "AAAA" : "A"} ${address}"\n`,
      );
  }
  return [...Array.from(zones, ([domain, type]) => `  local-zone: "${domain}." ${type}\n`), ...records].join("");
}

/**
 * Renders a zone that unbound copies by zone transfer and answers itself. The stub zone keeps its queries away from the
 * board's resolvers, and its answers out of the cache.
 */
function renderZone(zone: string, primary: string, address: string): string {
  return `stub-zone:
  name: "${zone}"
  stub-addr: ${primary}
  stub-no-cache: yes
auth-zone:
  name: "${zone}"
  primary: ${primary}
  allow-notify: ${address}
  for-downstream: no
  for-upstream: yes
  fallback-enabled: no
`;
}
