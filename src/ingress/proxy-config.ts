/**
 * Renders the configuration of HAProxy. Hosts and paths stand in files of their own, in a spelling without spaces or quotes
 * (`RoutePath.key`), so that no text of an Ingress can become a setting.
 */
import { anyHost } from "../api/rules/ingress/ingress-routes.ts";
import type { BackendProtocol, IngressSettings } from "../api/rules/ingress/ingress-settings.ts";
import type { ExternalServer } from "../api/rules/ingress/service-port.ts";
import { forbiddenTargets } from "../api/services/usable-endpoints.ts";
import { hashName } from "../lib/hash-name.ts";
import type { PoolCookie, ProxyCertificate, ProxyPlan, ProxyPool, Rewrite } from "./proxy-plan.ts";
import { addressOf, type ServerSlots, slotName } from "./server-slots.ts";

export interface ProxySettings {
  /** Where the files are. */
  readonly directory: string;
  /** At which the running proxy takes commands. */
  readonly socket: string;
  /** The address to listen on; all of the board's by default. */
  readonly address?: string;
  /** `10.43.0.10:53`: the fleet's name server, which is asked for the addresses of ExternalName Services. */
  readonly nameServer: string;
  /** Undefined where the board serves none. */
  readonly httpPort: number | undefined;
  readonly httpsPort: number | undefined;
}

/** A name for the file of a certificate; that of the board's own for undefined. */
export function certificateFile(secret: string | undefined): string {
  if (secret === undefined) return "own.pem";
  // A namespace and a name together may be longer than a file's name.
  const name = secret.length > fileNameLengthMax ? `${secret.slice(0, fileNameLengthMax)}_${hashName(secret)}` : secret;
  return `${name.replace("/", "_")}.pem`;
}

const fileNameLengthMax = 200;

/**
 * Contents by file name. `certified`: the Secrets that hold a usable certificate; the others' hosts get the board's own,
 * which browsers warn of.
 */
export function renderProxy(
  plan: ProxyPlan,
  slots: ServerSlots,
  certified: ReadonlySet<string>,
  settings: ProxySettings,
): ReadonlyMap<string, string> {
  return new Map([
    ["haproxy.cfg", renderConfig(plan, slots, settings)],
    ["exact.map", renderMap(plan.exact)],
    ["prefixes.map", renderMap(plan.prefixes)],
    ["defaults.map", renderMap(plan.defaults)],
    ["certificates.list", renderCertificates(plan.certificates, certified, settings)],
    ...(plan.challenges.size === 0 ? [] : [["challenges.map", renderMap(plan.challenges)] as const]),
  ]);
}

function renderMap(entries: ReadonlyMap<string, string>): string {
  return Array.from(entries, ([key, pool]) => `${key} ${pool}\n`)
    .sort()
    .join("");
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
  // The first one is for clients that name no host, or one without a certificate.
  const forAll = usable.find(({ hosts }) => hosts.includes(anyHost))?.secret;
  const named = usable.map(({ secret, hosts }) => [secret, hosts.filter((host) => host !== anyHost)] as const);
  return [
    line(forAll, []),
    ...named.flatMap(([secret, hosts]) => inLines(hosts).map((some) => line(secret, some))).sort(),
  ].join("");
}

/** HAProxy refuses a line of this list beyond 64 kB or 2,048 words. */
function inLines(hosts: readonly string[]): readonly (readonly string[])[] {
  return Array.from(Map.groupBy(hosts, (_, index) => Math.floor(index / 100)).values());
}

function renderConfig(plan: ProxyPlan, slots: ServerSlots, settings: ProxySettings): string {
  const { directory, socket, address = "*", nameServer, httpPort, httpsPort } = settings;
  return `# Written by bramble, again with every change of an Ingress.
global
  user haproxy
  group haproxy
  stats socket ${socket} mode 600 level admin
  maxconn ${connectionsMax}
  mworker-max-reloads ${oldWorkersMax}
  tune.ssl.cachesize 2000
  ssl-default-bind-options ssl-min-ver TLSv1.2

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
${httpPort === undefined ? "" : `  bind ${address}:${httpPort}\n`}${
  httpsPort === undefined
    ? ""
    : `  bind ${address}:${httpsPort} ssl crt-list ${directory}/certificates.list alpn h2,http/1.1\n`
}${renderRouting(directory, plan)}
backend none
  http-request return status 404 content-type text/plain string "No Ingress routes this request to a Service.\\n"
${plan.pools
  .map((pool) => renderPool(pool, slots, httpsPort))
  .sort()
  .join("")}`;
}

/** Each connection may need 100 KB, and a board may have 512 MB. */
const connectionsMax = 2000;
/** After a reload the old process stays for its WebSockets. The oldest ends when there are more than these. */
const oldWorkersMax = 10;

const hostKinds = ["host", "wildcard", "any"] as const;
type HostKind = (typeof hostKinds)[number];

/**
 * Finds the pool: by the exact host, then by a wildcard, then among the rules for every host. A host with a character that
 * no host has could pretend to be a part of the path, and a path with `..` to be another.
 *
 * Every request passes here. So a step that few requests need has a cheap condition, and one that no Ingress needs is left
 * out.
 */
function renderRouting(directory: string, plan: ProxyPlan): string {
  const set = (name: string, value: string, condition = "") =>
    `  http-request set-var(txn.${name}) ${value}${condition === "" ? "" : ` if ${condition}`}\n`;
  let isFirst = true;
  const unlessFound = () => (isFirst ? "" : "!{ var(txn.pool) -m found }");
  const find = (value: string) => {
    const line = set("pool", value, unlessFound());
    isFirst = false;
    return line;
  };
  const hasPath = (map: ReadonlyMap<string, string>, kind: HostKind) => map.keys().some((key) => kindOf(key) === kind);
  return [
    "  http-request deny deny_status 400 unless { req.hdr(host) -m reg ^[A-Za-z0-9._:[\\]-]*$ }\n",
    set("host", "req.hdr(host),lower"),
    // HAProxy 2.4 has no converter `host_only`.
    set("host", "var(txn.host),regsub(:[0-9]*$,)", "{ var(txn.host) -m sub : }"),
    set("host", "var(txn.host),regsub(\\.$,)", "{ var(txn.host) -m end . }"),
    ...(plan.challenges.size > 0 ? answerChallenges(directory) : []),
    set("path", "path,url_dec,url_enc"),
    set("path", "path,url_dec,regsub(//+,/,g),url_enc", "{ var(txn.path) -m sub %2F%2F }"),
    "  http-request deny deny_status 400 if { var(txn.path) -m sub %2F. %00 } { var(txn.path),concat(,,%2F) -m sub %2F..%2F %2F.%2F %00 }\n",
    ...hostKinds.flatMap((kind) => {
      const [isExact, isPrefix] = [hasPath(plan.exact, kind), hasPath(plan.prefixes, kind)];
      const isNamed = isExact || isPrefix || hasPath(plan.defaults, kind);
      return [
        ...(kind === "wildcard" && isNamed ? [set("wildcard", "var(txn.host),regsub(^[^.]*,*)", unlessFound())] : []),
        ...(kind === "any" && isNamed ? [set("any", `str(${anyHost})`, unlessFound())] : []),
        ...(isExact ? [find(`var(txn.${kind}),concat(,txn.path),map_str(${directory}/exact.map)`)] : []),
        ...(isPrefix ? [find(`var(txn.${kind}),concat(,txn.path,%2F),map_beg(${directory}/prefixes.map)`)] : []),
      ];
    }),
    ...hostKinds
      .filter((kind) => hasPath(plan.defaults, kind))
      .map((kind) => find(`var(txn.${kind}),map_str(${directory}/defaults.map)`)),
    "  http-request set-header X-Forwarded-For %[src]\n",
    "  http-request set-header X-Real-IP %[src]\n",
    "  http-request set-header X-Forwarded-Host %[req.hdr(host)]\n",
    "  http-request set-header X-Forwarded-Port %[dst_port]\n",
    "  http-request set-header X-Forwarded-Proto %[ssl_fc,iif(https,http)]\n",
    // Programs that read it as a variable would send their own requests there (httpoxy).
    "  http-request del-header Proxy\n",
    // If no pool was found, the name is empty and HAProxy takes the default backend.
    "  use_backend %[var(txn.pool)]\n",
    "  default_backend none\n",
  ].join("");
}

/** Of a key in a map, which begins with the host. */
function kindOf(key: string): HostKind {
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
 * The addresses are checked with every request, because a name may resolve to another one at any time: nobody may reach what
 * this board serves to itself alone, or a metadata server.
 */
function routeToExternal({ host }: ExternalServer): readonly string[] {
  const answer = (reason: string) =>
    `http-request return status 503 content-type text/plain string "The name of this Service ${reason}.\\n"`;
  return [
    `http-request do-resolve(txn.external,names,ipv4) str(${host})`,
    `${answer("has no address")} unless { var(txn.external) -m found }`,
    `${answer("resolves to an address that is not allowed")} if { var(txn.external) -m ip ${forbiddenTargets.join(" ")} }`,
    "http-request set-dst var(txn.external)",
  ];
}

/**
 * Answers a certificate authority (RFC 8555, section 8.3) with the token that it sends and the thumbprint of the account's
 * key. This proves nothing to anybody else, because only the holder of that key can use the answer.
 */
function answerChallenges(directory: string): readonly string[] {
  const condition = "{ path -m reg ^/\\.well-known/acme-challenge/[A-Za-z0-9_-]+$ } { var(txn.thumbprint) -m found }";
  return [
    `  http-request set-var(txn.thumbprint) var(txn.host),map_str(${directory}/challenges.map)\n`,
    `  http-request return status 200 content-type text/plain lf-string "%[path,word(3,/)].%[var(txn.thumbprint)]" if ${condition}\n`,
  ];
}

function renderPool(pool: ProxyPool, slots: ServerSlots, httpsPort: number | undefined): string {
  const { name, settings, isClosed, redirects, rewrite, cookie, isByClient, external } = pool;
  const { allowedSources, deniedSources, bodyBytesMax, upstreamHost, connectSeconds, readSeconds } = settings;
  const port = httpsPort === 443 ? "" : `:${httpsPort}`;
  const servers = (slots.get(name) ?? []).map((server, index) => {
    const place = server === undefined ? "0.0.0.0:1 disabled" : addressOf(server);
    return `server ${slotName(index)} ${place}${serverOptions[settings.protocol]}`;
  });
  const lines = [
    `backend ${name}`,
    ...(isClosed ? ["http-request deny deny_status 503"] : []),
    ...deniedSources.map((block) => `http-request deny deny_status 403 if { src ${block} }`),
    ...(allowedSources ?? []).map((block) => `acl allowed src ${block}`),
    ...(allowedSources === undefined ? [] : ["http-request deny deny_status 403 unless allowed"]),
    ...(redirects && httpsPort !== undefined
      ? [`http-request redirect location https://%[var(txn.host)]${port}%[pathq] code 308 unless { ssl_fc }`]
      : []),
    ...(bodyBytesMax === undefined ? [] : limitBody(bodyBytesMax, settings.protocol.startsWith("grpc"))),
    ...(upstreamHost === undefined ? [] : [`http-request set-header Host ${upstreamHost}`]),
    ...(rewrite === undefined ? [] : [renderRewrite(rewrite)]),
    // What may have had an effect is not sent twice.
    "http-request disable-l7-retry unless { method GET HEAD OPTIONS }",
    ...(connectSeconds === undefined ? [] : [`timeout connect ${connectSeconds}s`]),
    ...(readSeconds === undefined ? [] : [`timeout server ${readSeconds}s`, `timeout tunnel ${readSeconds}s`]),
    ...(isByClient && cookie === undefined ? ["balance source", "hash-type consistent"] : ["balance random"]),
    ...(cookie === undefined ? [] : renderCookie(cookie, settings)),
    ...(external === undefined ? servers : [...routeToExternal(external), renderExternal(external, settings.protocol)]),
  ];
  return `\n${lines.join("\n  ")}\n`;
}

/** Applications behind an Ingress have certificates of their own making. */
const serverOptions = {
  http: "",
  https: " ssl verify none",
  grpc: " proto h2",
  grpcs: " ssl verify none alpn h2",
} as const;

/** Such servers often have several sites, and choose one by the name in the TLS handshake. */
function renderExternal({ host, port }: ExternalServer, protocol: BackendProtocol): string {
  const name = protocol === "https" || protocol === "grpcs" ? ` sni str(${host})` : "";
  return `server ${slotName(0)} 0.0.0.0:${port}${serverOptions[protocol]}${name}`;
}

/** A body without a declared length is taken as far as it fits into the proxy's buffer, and refused beyond. */
function limitBody(bytesMax: number, isStream: boolean): readonly string[] {
  const declared = `http-request deny deny_status 413 if { req.body_size gt ${bytesMax} }`;
  if (isStream) return [declared];
  return [
    "acl declared req.hdr(content-length) -m found",
    `http-request wait-for-body time 30s at-least ${bufferedBytesMax} unless declared`,
    declared,
    `http-request return status 411 content-type text/plain string "Send a Content-Length: bodies are limited here.\\n" if !declared { req.body_size ge ${bufferedBytesMax} }`,
  ];
}

const bufferedBytesMax = 15_000;

/** The cookie is computed from the server's address, so that it means the same on every board and after a restart. */
function renderCookie({ name, key }: PoolCookie, settings: IngressSettings): readonly string[] {
  const { cookieSeconds, cookiePath, cookieSameSite } = settings;
  const attributes = [
    ...(cookieSeconds === undefined ? [] : [`Max-Age=${cookieSeconds}`]),
    ...(cookiePath === undefined ? [] : [`Path=${cookiePath}`]),
    ...(cookieSameSite === undefined ? [] : [`SameSite=${cookieSameSite}`]),
  ];
  return [
    `cookie ${[name, "insert indirect nocache httponly dynamic", ...attributes.map((each) => `attr ${each}`)].join(" ")}`,
    `dynamic-cookie-key ${key}`,
  ];
}

/** The old path is counted in elements, not compared, so that nothing of it stands here. */
function renderRewrite({ parts, elements }: Rewrite): string {
  const groups = { slash: "\\1", rest: "\\2", slashAndRest: "\\1\\2" } as const;
  const text = parts.map((part) => (typeof part === "string" ? part.replaceAll("%", "%%") : groups[part.capture]));
  return `http-request replace-path '^(?:/+[^/]+){${elements}}(/?)(.*)$' '${text.join("")}'`;
}
