/**
 * Renders the HAProxy configuration. Hosts and paths go into separate files, encoded without spaces or quotes
 * (`RoutePath.key`), so that an Ingress cannot inject settings.
 */

import { hashName } from "#lib/hash-name.ts";
import { anyHost } from "../contract/ingress-routes.ts";
import { defaultIngressSettings } from "../contract/ingress-settings.ts";
import { renderUserLists } from "./access-config.ts";
import { noRoute, renderPool } from "./pool-config.ts";
import { type ProxyCertificate, type ProxyPlan, servesIpv6, signInPrefix } from "./proxy-plan.ts";
import { renderScripts, signInHeader } from "./proxy-scripts.ts";
import type { ServerSlots } from "./server-slots.ts";

export interface ProxySettings {
  /** The directory of the proxy's files. */
  readonly directory: string;
  /** The socket on which the running proxy accepts commands. */
  readonly socket: string;
  /** The address to listen on; all of the board's by default. */
  readonly address?: string;
  /** The IPv6 address to listen on; undefined if the board cannot listen on IPv6. */
  readonly ipv6Address?: string | undefined;
  /** The address by which the fleet knows the board. */
  readonly boardAddress?: string | undefined;
  /** The fleet's DNS server, such as `10.43.0.10:53`. It resolves ExternalName Services. */
  readonly nameServer: string;
  /** The fleet's ranges for pods and Services. */
  readonly fleetRanges: readonly string[];
  /** The HTTP port, or undefined if the board does not serve HTTP. */
  readonly httpPort: number | undefined;
  readonly httpsPort: number | undefined;
  /** Whether the processor has no AES instructions. */
  readonly lacksAes?: boolean;
}

const chaCha20First =
  "  ssl-default-bind-ciphersuites TLS_CHACHA20_POLY1305_SHA256:TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384\n";

/** The file name for a Secret's certificate, or for the board's own certificate if `secret` is undefined. */
export function certificateFile(secret: string | undefined): string {
  if (secret === undefined) return "own.pem";
  // Shorten a long name, because namespace and name together may exceed the length limit of a file name.
  const name = secret.length > fileNameLengthMax ? `${secret.slice(0, fileNameLengthMax)}_${hashName(secret)}` : secret;
  return `${name.replace("/", "_")}.pem`;
}

const fileNameLengthMax = 200;

/**
 * Renders all of the proxy's files, and returns their contents by file name. `certified` lists the Secrets with a
 * usable certificate. Other hosts get the board's own certificate, which causes a browser warning.
 */
export function renderProxy(
  plan: ProxyPlan,
  slots: ServerSlots,
  certified: ReadonlySet<string>,
  settings: ProxySettings,
): ReadonlyMap<string, string> {
  const scripts = renderScripts(plan, signInSocket(settings));
  return new Map([
    ["haproxy.cfg", renderConfig(plan, slots, Array.from(scripts.keys()), settings)],
    ...scripts,
    ...(plan.patterns.size === 0 ? [] : [["patterns.map", formatMapLines(plan.patterns).join("")] as const]),
    ["exact.map", renderMap(plan.exact)],
    ["prefixes.map", renderMap(plan.prefixes)],
    ["defaults.map", renderMap(plan.defaults)],
    ["certificates.list", renderCertificates(plan.certificates, certified, settings)],
    ...(plan.challenges.size === 0 ? [] : [["challenges.map", renderMap(plan.challenges)] as const]),
  ]);
}

function renderMap(entries: ReadonlyMap<string, string>): string {
  return formatMapLines(entries).toSorted().join("");
}

function formatMapLines(entries: ReadonlyMap<string, string>): readonly string[] {
  return Array.from(entries, ([key, pool]) => `${key} ${pool}\n`);
}

/** Returns the sign-in socket's address. It is abstract, because HAProxy's user cannot enter the directory. */
function signInSocket({ socket }: ProxySettings): string {
  return `abns@bramble-${hashName(socket)}`;
}

function renderCertificates(
  certificates: readonly ProxyCertificate[],
  certified: ReadonlySet<string>,
  { directory }: ProxySettings,
): string {
  const usable = certificates.flatMap(({ secret, hosts }) =>
    secret === undefined || !certified.has(secret) ? [] : [{ secret, hosts }],
  );
  const line = (secret: string | undefined, hosts: readonly string[]) =>
    `${[`${directory}/${certificateFile(secret)}`, ...hosts].join(" ")}\n`;
  // The first certificate is the default, for clients that name no host or a host without a certificate.
  const forAll = usable.find(({ hosts }) => hosts.includes(anyHost))?.secret;
  const named = usable.map(({ secret, hosts }) => [secret, hosts.filter((host) => host !== anyHost)] as const);
  return [
    line(forAll, []),
    ...named.flatMap(([secret, hosts]) => splitIntoLines(hosts).map((some) => line(secret, some))).sort(),
  ].join("");
}

/** Splits hosts into groups of 100, because HAProxy refuses a `crt-list` line beyond 64 kB or 2,048 words. */
function splitIntoLines(hosts: readonly string[]): readonly (readonly string[])[] {
  return Array.from(Map.groupBy(hosts, (_, index) => Math.floor(index / 100)).values());
}

function renderConfig(
  plan: ProxyPlan,
  slots: ServerSlots,
  scripts: readonly string[],
  settings: ProxySettings,
): string {
  const { directory, socket, address = "*", ipv6Address, nameServer, httpsPort } = settings;
  const hasIpv6 = ipv6Address !== undefined && servesIpv6(plan);
  const headerBytes = plan.pools.reduce(
    (most, pool) => Math.max(most, pool.settings.headerBytesMax),
    defaultIngressSettings.headerBytesMax,
  );
  return `# Written by bramble, again with every change of an Ingress.
global
  user haproxy
  group haproxy
  stats socket ${socket} mode 600 level admin
  maxconn ${connectionsMax}
  mworker-max-reloads ${oldWorkersMax}
  tune.ssl.cachesize 2000
  tune.bufsize ${headerBytes + addedBytesMax}
  tune.maxrewrite ${addedBytesMax}
  tune.http.maxhdr 500
  ssl-default-bind-options ssl-min-ver TLSv1.2
${settings.lacksAes ? chaCha20First : ""}${scripts.map((name) => `  lua-load ${directory}/${name}\n`).join("")}
defaults
  mode http
  option idle-close-on-response
  option dontlognull
  option redispatch 1
  retries 3
  retry-on conn-failure empty-response
  timeout connect 3s
  timeout http-request 30s
  timeout http-keep-alive 60s
  timeout client 60s
  timeout client-fin 30s
  timeout server 60s
  timeout tunnel 1h
${plan.pools.some(({ external }) => external !== undefined) ? renderResolvers(nameServer) : ""}
frontend web
${renderBinds(address, "", settings)}${hasIpv6 ? renderBinds(`[${ipv6Address}]`, " v6only name ipv6", settings) : ""}${renderRouting(directory, plan)}
backend none
  ${noRoute}
${plan.pools.some(({ signInPool }) => signInPool !== undefined) ? renderSignIn(settings) : ""}${renderUserLists(plan.passwords)}${plan.pools
  .map((pool) =>
    renderPool(pool, slots, { httpsPort, hasIpv6, boardAddress: settings.boardAddress }, settings.fleetRanges),
  )
  .sort()
  .join("")}`;
}

function renderBinds(address: string, options: string, { directory, httpPort, httpsPort }: ProxySettings): string {
  const tls = `ssl crt-list ${directory}/certificates.list alpn h2,http/1.1`;
  return [
    httpPort === undefined ? "" : `  bind ${address}:${httpPort}${options}\n`,
    httpsPort === undefined ? "" : `  bind ${address}:${httpsPort}${options} ${tls}\n`,
  ].join("");
}

/** Renders the listener for the sign-in script's requests, so that they are routed to a pod like other requests. */
function renderSignIn(settings: ProxySettings): string {
  return `
frontend sign_in
  bind ${signInSocket(settings)}
  http-request set-var(txn.pool) req.hdr(${signInHeader})
  http-request del-header ${signInHeader}
  use_backend %[var(txn.pool)] if { var(txn.pool) -m beg ${signInPrefix} }
`;
}

/** Buffer space for the headers that the proxy adds, such as a token of a sign-in service. */
const addedBytesMax = 16 << 10;
/** The connection limit. Each may need 100 KB, twice that for a slow reader, and a board may have only 512 MB. */
const connectionsMax = 2000;
/** How many old workers may keep serving WebSockets after reloads. Beyond that, the oldest is ended. */
const oldWorkersMax = 10;

const hostKinds = ["host", "wildcard", "any"] as const;
type HostKind = (typeof hostKinds)[number];

/**
 * Renders the rules that choose a pool: by exact host, then by wildcard, then by the rules for all hosts. They reject
 * invalid characters in a host and `..` in a path, which could match the wrong route. These rules run for every
 * request, so rare steps have cheap conditions, and steps that no Ingress needs are left out.
 */
function renderRouting(directory: string, plan: ProxyPlan): string {
  const setVariable = (name: string, value: string, condition = "") =>
    `  http-request set-var(txn.${name}) ${value}${condition === "" ? "" : ` if ${condition}`}\n`;
  let isFirst = true;
  const unlessFound = () => (isFirst ? "" : "!{ var(txn.pool) -m found }");
  const renderPoolLookup = (value: string) => {
    const line = setVariable("pool", value, unlessFound());
    isFirst = false;
    return line;
  };
  const hasPath = (map: ReadonlyMap<string, string>, kind: HostKind) =>
    map.keys().some((key) => hostKindOfKey(key) === kind);
  return [
    "  http-request deny deny_status 400 unless { req.hdr(host) -m reg ^[A-Za-z0-9._:[\\]-]*$ }\n",
    setVariable("host", "req.hdr(host),lower"),
    // Remove the port with `regsub`, because HAProxy 2.4 has no converter `host_only`.
    setVariable("host", "var(txn.host),regsub(:[0-9]*$,)", "{ var(txn.host) -m sub : }"),
    setVariable("host", "var(txn.host),regsub(\\.$,)", "{ var(txn.host) -m end . }"),
    ...(plan.challenges.size > 0 ? renderChallengeRules(directory) : []),
    setVariable("path", "path,url_dec,url_enc"),
    setVariable("path", "path,url_dec,regsub(//+,/,g),url_enc", "{ var(txn.path) -m sub %2F%2F }"),
    "  http-request deny deny_status 400 if { var(txn.path) -m sub %2F. %00 } { var(txn.path),concat(,,%2F) -m sub %2F..%2F %2F.%2F %00 }\n",
    ...hostKinds.flatMap((kind) => {
      const isExact = hasPath(plan.exact, kind);
      const isPrefix = hasPath(plan.prefixes, kind);
      const isPattern = plan.patterns.keys().some((key) => hostKindOfKey(key.slice(1).replaceAll("\\", "")) === kind);
      const isNamed = isExact || isPattern || isPrefix || hasPath(plan.defaults, kind);
      return [
        ...(kind === "wildcard" && isNamed
          ? [setVariable("wildcard", "var(txn.host),regsub(^[^.]*,*)", unlessFound())]
          : []),
        ...(kind === "any" && isNamed ? [setVariable("any", `str(${anyHost})`, unlessFound())] : []),
        ...(isExact ? [renderPoolLookup(`var(txn.${kind}),concat(,txn.path),map_str(${directory}/exact.map)`)] : []),
        ...(isPattern
          ? [renderPoolLookup(`var(txn.${kind}),concat(,txn.path),url_dec,map_reg(${directory}/patterns.map)`)]
          : []),
        ...(isPrefix
          ? [renderPoolLookup(`var(txn.${kind}),concat(,txn.path,%2F),map_beg(${directory}/prefixes.map)`)]
          : []),
      ];
    }),
    ...hostKinds
      .filter((kind) => hasPath(plan.defaults, kind))
      .map((kind) => renderPoolLookup(`var(txn.${kind}),map_str(${directory}/defaults.map)`)),
    // CGI programs would read this header as HTTP_PROXY, and send their own requests there (httpoxy).
    "  http-request del-header Proxy\n",
    // If no pool was found, the name is empty and HAProxy takes the default backend.
    "  use_backend %[var(txn.pool)]\n",
    "  default_backend none\n",
  ].join("");
}

function hostKindOfKey(key: string): HostKind {
  if (!key.startsWith(anyHost)) return "host";
  return key.startsWith(`${anyHost}.`) ? "wildcard" : "any";
}

function renderResolvers(nameServer: string): string {
  return `
resolvers names
  nameserver board ${nameServer}
  accepted_payload_size 1232
  hold valid 5s
`;
}

/**
 * Answers an ACME HTTP challenge (RFC 8555, section 8.3) with the received token and the account key's thumbprint. The
 * answer is useless to anybody else, because only the holder of that key can use it.
 */
function renderChallengeRules(directory: string): readonly string[] {
  const condition = "{ path -m reg ^/\\.well-known/acme-challenge/[A-Za-z0-9_-]+$ } { var(txn.thumbprint) -m found }";
  return [
    `  http-request set-var(txn.thumbprint) var(txn.host),map_str(${directory}/challenges.map)\n`,
    `  http-request return status 200 content-type text/plain lf-string "%[path,word(3,/)].%[var(txn.thumbprint)]" if ${condition}\n`,
  ];
}
