/** Renders one HAProxy backend: the request rules and the servers of a pool. */

import { forbiddenTargets } from "#api/services/usable-endpoints.ts";
import { parseAddress } from "#lib/ipv4.ts";
import { localNetworks } from "#lib/private-networks.ts";
import type { ExternalServer } from "../contract/external-server.ts";
import type { BackendProtocol, IngressSettings } from "../contract/ingress-settings.ts";
import { escapeAsHex } from "../contract/path-pattern.ts";
import { renderAddressRules, renderIdentityRules, renderVisitorRules } from "./access-config.ts";
import { type PoolCookie, type PoolExternalServer, type ProxyPool, type Rewrite, signInPrefix } from "./proxy-plan.ts";
import { formatServerAddress, type ServerSlots, slotName } from "./server-slots.ts";

export interface Listeners {
  readonly httpsPort: number | undefined;
  /** Whether any listener has the name `ipv6`. */
  readonly hasIpv6: boolean;
  /** The address by which the fleet knows the board. */
  readonly boardAddress?: string | undefined;
}

export const noRoute =
  'http-request return status 404 content-type text/plain string "No Ingress routes this request to a Service.\\n"';

export function renderPool(
  pool: ProxyPool,
  slots: ServerSlots,
  listeners: Listeners,
  fleetRanges: readonly string[],
): string {
  const { name, settings, cookie, isByClient, external } = pool;
  const { connectSeconds, readSeconds } = settings;
  const servers = (slots.get(name) ?? []).map((server, index) => {
    const place = server === undefined ? "0.0.0.0:1 disabled" : formatServerAddress(server);
    return `server ${slotName(index)} ${place}${serverOptions[settings.protocol]}`;
  });
  const byVisitor = pool.reach.trustedProxies.length > 0 ? "balance hdr(X-Real-IP)" : "balance source";
  const lines = [
    `backend ${name}`,
    ...(name.startsWith(signInPrefix) ? [] : renderRequestRules(pool, listeners)),
    // Never retry a request that may have had a side effect.
    "http-request disable-l7-retry unless { method GET HEAD OPTIONS }",
    ...(connectSeconds === undefined ? [] : [`timeout connect ${connectSeconds}s`]),
    ...(readSeconds === undefined ? [] : [`timeout server ${readSeconds}s`, `timeout tunnel ${readSeconds}s`]),
    ...(isByClient && cookie === undefined ? [byVisitor, "hash-type consistent"] : ["balance random"]),
    ...(cookie === undefined ? [] : renderCookie(cookie, settings)),
    ...(external === undefined
      ? servers
      : [...renderExternalRouting(external, fleetRanges), renderExternalServer(external, settings.protocol)]),
  ];
  return `\n${lines.join("\n  ")}\n`;
}

/** Keeps the internet from a site at a modem's or a global IPv6 address, which no router's NAT hides. */
function renderLanGate(boardAddress = ""): readonly string[] {
  const local = localNetworks.join(" ");
  const refusal = `http-request return status 403 content-type text/plain string "This site is not public at this address.\\n"`;
  return [
    "http-request set-var(txn.lan) dst,ipmask(32,64)",
    `${refusal} unless { dst ${local} ${boardAddress} } || { src ${local} } || { src,ipmask(32,64),strcmp(txn.lan) eq 0 }`,
  ];
}

function renderRequestRules(pool: ProxyPool, { httpsPort, hasIpv6, boardAddress }: Listeners): readonly string[] {
  const { settings, isClosed, reach, redirects, rewrite } = pool;
  const { bodyBytesMax, upstreamHost, appRoot } = settings;
  const gate = [
    ...(hasIpv6 && !reach.servesIpv6 ? [`${noRoute} if { so_name ipv6 }`] : []),
    ...(reach.isPublic ? [] : renderLanGate(boardAddress)),
  ];
  if (isClosed)
    return [
      ...gate,
      'http-request return status 503 content-type text/plain string "This site is closed: bramble describe ingress says why.\\n"',
    ];
  const port = httpsPort === 443 ? "" : `:${httpsPort}`;
  const toHttps = `http-request redirect location https://%[var(txn.host)]${port}%[pathq] code 308 unless { var(txn.scheme) -m str https }`;
  return [
    ...gate,
    ...renderVisitorRules(reach.trustedProxies),
    ...renderAddressRules(settings.access),
    ...(redirects && httpsPort !== undefined ? [toHttps] : []),
    ...(appRoot === undefined
      ? []
      : [`http-request redirect location ${escapeAsHex(appRoot.replaceAll("%", "%%"))} code 302 if { path / }`]),
    ...renderIdentityRules(pool),
    ...(bodyBytesMax === undefined ? [] : renderBodyLimit(bodyBytesMax, settings.protocol)),
    ...(upstreamHost === undefined ? [] : [`http-request set-header Host ${upstreamHost}`]),
    ...(rewrite === undefined ? [] : [renderRewrite(rewrite)]),
  ];
}

/**
 * Renders rules that resolve and check an external server's address for every request, because DNS may change. Loopback
 * and metadata addresses are refused. Inside the fleet, a name may reach only its own Service's addresses, since
 * anybody can point a name at another namespace's pod. Only administrators may give an IP address as the host.
 */
function renderExternalRouting(
  { host, serviceAddresses }: PoolExternalServer,
  fleetRanges: readonly string[],
): readonly string[] {
  const respond503 = (reason: string) =>
    `http-request return status 503 content-type text/plain string "The name of this Service ${reason}.\\n"`;
  const isName = parseAddress(host) === undefined;
  const outsideOnly = `${respond503("resolves to an address inside the fleet: name the Service that has it")} if { var(txn.external) -m ip ${fleetRanges.join(" ")} }`;
  // Each address gets its own line, because HAProxy limits the number of words per line.
  const fleetRules = [
    ...serviceAddresses.map((address) => `acl of_service var(txn.external) -m ip ${address}`),
    serviceAddresses.length === 0 ? outsideOnly : `${outsideOnly} !of_service`,
  ];
  return [
    isName
      ? `http-request do-resolve(txn.external,names,ipv4) str(${host})`
      : `http-request set-var(txn.external) ipv4(${host})`,
    `${respond503("has no address")} unless { var(txn.external) -m found }`,
    ...(isName ? fleetRules : []),
    `${respond503("resolves to an address that is not allowed")} if { var(txn.external) -m ip ${forbiddenTargets.join(" ")} }`,
    "http-request set-dst var(txn.external)",
  ];
}

/** Certificates are not verified, because applications behind an Ingress use self-signed ones. */
const serverOptions = {
  http: "",
  https: " ssl verify none",
  grpc: " proto h2",
  grpcs: " ssl verify none alpn h2",
} as const;

/** Renders an external server. TLS requests include its name (SNI), because it may host several sites. */
function renderExternalServer({ host, port }: ExternalServer, protocol: BackendProtocol): string {
  const name = protocol === "https" || protocol === "grpcs" ? ` sni str(${host})` : "";
  return `server ${slotName(0)} 0.0.0.0:${port}${serverOptions[protocol]}${name}`;
}

/** A body of this size fits into the proxy's buffer, so the proxy can refuse it with a proper response. */
const bufferedBytesMax = 32 << 10;

/** Limits the body size. A body of unknown length is counted as it passes, except on HAProxy 2.4 and for gRPC. */
function renderBodyLimit(bytesMax: number, protocol: BackendProtocol): readonly string[] {
  const declared = `http-request deny deny_status 413 if { req.body_size gt ${bytesMax} }`;
  if (protocol.startsWith("grpc")) return [declared];
  const unlessDeclared = "unless { req.hdr(content-length) -m found }";
  return [
    ...(bytesMax < bufferedBytesMax
      ? [`http-request wait-for-body time 30s at-least ${bytesMax + 1} ${unlessDeclared}`]
      : []),
    declared,
    `http-request set-var(txn.room) int(${bytesMax}) ${unlessDeclared}`,
    ".if version_atleast(2.5)",
    "filter lua.limit",
    ".endif",
  ];
}

/** Renders the sticky cookie. Its value derives from the server's address, so it works on any board at any time. */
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

/** Renders a path rewrite. It skips a prefix by counting path elements, to keep its text out of the configuration. */
function renderRewrite({ parts, elements, pattern }: Rewrite): string {
  const groups = { slash: "\\1", rest: "\\2", slashAndRest: "\\1\\2" } as const;
  const text = parts.map((part) => {
    if (typeof part === "string") return part.replaceAll("%", "%%");
    return typeof part.capture === "number" ? `\\${part.capture}` : groups[part.capture];
  });
  const old = pattern === undefined ? `^(?:/+[^/]+){${elements}}(/?)(.*)$` : `^(?i:${pattern})`;
  return `http-request replace-path '${old}' '${text.join("")}'`;
}
