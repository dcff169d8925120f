/** Plans the board's proxy from its Ingresses and Services: the routes, and the servers that answer them. */

import type { Ingress } from "#api/kinds/networking/ingress.ts";
import type { IngressClass } from "#api/kinds/networking/ingress-class.ts";
import type { BoardService } from "#api/services/board-service.ts";
import { clusterDomain } from "#api/services/cluster-dns.ts";
import { findServicePort } from "#api/services/ingress-backend.ts";
import { rankEndpoints, usableTargets } from "#api/services/usable-endpoints.ts";
import { listServiceAliases } from "#capabilities/compose/contract/annotations.ts";
import { canonicalJson } from "#lib/canonical-json.ts";
import { hashName } from "#lib/hash-name.ts";
import type { ClassSettings } from "../contract/class-settings.ts";
import { classSettings } from "../contract/class-settings.ts";
import { followExternalNames } from "../contract/external-names.ts";
import { type ExternalServer, findExternalServer } from "../contract/external-server.ts";
import { serviceRestrictionKeys } from "../contract/foreign-guards.ts";
import { findIngressClass } from "../contract/ingress-class.ts";
import { certifiedHosts, computeIngressRoutes, type IngressRoute, ingressKey } from "../contract/ingress-routes.ts";
import { defaultIngressSettings, type IngressSettings } from "../contract/ingress-settings.ts";
import { orderedCertificates, readClassThumbprint } from "../contract/ordered-certificates.ts";
import type { Passwords } from "../contract/password-file.ts";
import { readPasswords } from "../contract/password-file.ts";
import type { Capture } from "../contract/route-path.ts";
import { encodePath, type RoutePath } from "../contract/route-path.ts";
import type { SignInService } from "../contract/sign-in-service.ts";
import { findSignInService } from "../contract/sign-in-service.ts";
import type { RouteMaps, RoutePlace } from "./route-maps.ts";
import { buildRouteMaps } from "./route-maps.ts";

export interface ProxyServer {
  readonly address: string;
  readonly port: number;
}

/** A group of servers that answer the same requests, with the settings for those requests. */
export interface ProxyPool {
  /** The backend's name in HAProxy, such as `default.web.80.bcdfghjklm`. */
  readonly name: string;
  readonly settings: IngressSettings;
  readonly isClosed: boolean;
  readonly reach: Omit<ClassSettings, "otherNames">;
  /** A key of `ProxyPlan.passwords`. */
  readonly passwordList?: string;
  /** The name of the pool with the authentication service that the annotation `auth-url` names. */
  readonly signInPool?: string;
  readonly redirects: boolean;
  readonly rewrite: Rewrite | undefined;
  /** The cookie that pins a client to a server. */
  readonly cookie: PoolCookie | undefined;
  /** Whether the client's address pins it to a server, as the Service's session affinity requests. */
  readonly isByClient: boolean;
  readonly servers: readonly ProxyServer[];
  /** For a Service of the type ExternalName: the server that is used instead of `servers`. */
  readonly external?: PoolExternalServer;
}

export interface PoolExternalServer extends ExternalServer {
  /** The addresses of the Service that the name finally resolves to. Other addresses in the fleet are refused. */
  readonly serviceAddresses: readonly string[];
}

export interface PoolCookie {
  readonly name: string;
  /** Every board computes the same cookie value from this key and the server's address. */
  readonly key: string;
}

export interface Rewrite {
  /** The new path: encoded literal text, and references to captured parts of the old path. */
  readonly parts: readonly (string | { readonly capture: Capture | number })[];
  /** Set if the path is a regular expression. Captures are then group numbers. */
  readonly pattern?: string;
  /** The number of segments in the original path before the captured part. */
  readonly elements: number;
}

export interface ProxyPlan extends RouteMaps {
  readonly pools: readonly ProxyPool[];
  /** The users and password hashes, keyed by list name. */
  readonly passwords: ReadonlyMap<string, Passwords>;
  readonly certificates: readonly ProxyCertificate[];
  /** By host: the thumbprint of the account that orders its certificate, for answering ACME challenges. */
  readonly challenges: ReadonlyMap<string, string>;
}

export interface ProxyCertificate {
  /** `<namespace>/<name>` of the certificate's Secret; undefined for the board's own certificate. */
  readonly secret: string | undefined;
  readonly hosts: readonly string[];
}

/** The planner's inputs other than Ingresses. The maps are keyed by `<namespace>/<name>`. */
export interface ProxySources {
  readonly services: ReadonlyMap<string, BoardService>;
  readonly classes?: readonly IngressClass[];
  readonly secrets?: ReadonlyMap<string, SecretData>;
}

/** A Secret's `data`, with values in base64. */
export type SecretData = Readonly<Record<string, string>>;

/** The name prefix of the pools of sign-in services. It cannot clash, because no namespace has a `_`. */
export const signInPrefix = "sign_in.";

const plainPool = {
  settings: defaultIngressSettings,
  isClosed: false,
  reach: { servesIpv6: false, isPublic: false, trustedProxies: [] },
  redirects: false,
  rewrite: undefined,
  cookie: undefined,
  isByClient: false,
  servers: [],
} as const;

/** Receives the requests of excluded Ingresses, so that they do not fall through to another Ingress's pods. */
const leftOutPool: ProxyPool = { ...plainPool, name: "left-out", isClosed: true };

/**
 * Plans the proxy's routes, pools and certificates. `ingresses` must be sorted oldest first. The Ingresses in `leftOut`
 * keep only their hosts and paths, and their requests get the status 503.
 */
export function planProxy(
  ingresses: readonly Ingress[],
  sources: ProxySources,
  leftOut: ReadonlySet<string> = new Set(),
): ProxyPlan {
  const { services, classes = [] } = sources;
  const kept = ingresses.filter((ingress) => !leftOut.has(ingressKey(ingress)));
  const serviceRestrictions = ({ metadata }: Ingress, name: string) =>
    serviceRestrictionKeys(services.get(`${metadata.namespace ?? ""}/${name}`)?.annotations);
  const { routes } = computeIngressRoutes(ingresses, serviceRestrictions);
  const pools = new Map<string, ProxyPool>();
  const passwords = new Map<string, Passwords>();
  const places = routes.map((route): RoutePlace => {
    const isLeftOut = leftOut.has(ingressKey(route.ingress));
    const guards = isLeftOut ? {} : resolveAuthentication(route, routes, sources);
    const pool = isLeftOut ? leftOutPool : planPool(route, guards, sources);
    for (const each of guards.signIn === undefined ? [pool] : [pool, guards.signIn]) pools.set(each.name, each);
    if (guards.passwords !== undefined) passwords.set(guards.passwords.name, guards.passwords.users);
    // HAProxy may have refused this pattern. Use its literal prefix, so that all paths it could match get 503.
    const path =
      isLeftOut && route.path?.kind === "pattern" ? { ...route.path, key: literalPrefix(route.path.key) } : route.path;
    return { host: route.host, path, pool: pool.name };
  });
  return {
    ...buildRouteMaps(places),
    pools: Array.from(pools.values()),
    passwords,
    certificates: planCertificates(kept),
    challenges: thumbprintsByHost(kept, classes),
  };
}

function literalPrefix(pattern: string): string {
  return /^[\w/-]*/.exec(pattern)?.[0] ?? "";
}

/** The data for a route's password check and sign-in. Each field is absent if it is unavailable. */
interface Guards {
  readonly passwords?: { readonly name: string; readonly users: Passwords };
  readonly signIn?: ProxyPool;
}

function resolveAuthentication(
  route: IngressRoute,
  routes: readonly IngressRoute[],
  { services, secrets }: ProxySources,
): Guards {
  const { password, signIn } = route.settings.access;
  const key = `${route.ingress.metadata.namespace ?? ""}/${password?.secretName}`;
  const users = password && readPasswords(secrets?.get(key), password);
  const asked = signIn && findSignInService(signIn.url, route, routes, (name) => services.has(name));
  return {
    ...(typeof users === "object" && { passwords: { name: hashName(canonicalJson(Array.from(users))), users } }),
    ...(typeof asked === "object" && { signIn: planSignInPool(asked, services) }),
  };
}

function planSignInPool(asked: SignInService, services: ProxySources["services"]): ProxyPool {
  return {
    ...plainPool,
    name: `${signInPrefix}${hashName(canonicalJson(asked))}`,
    settings: { ...defaultIngressSettings, protocol: asked.protocol },
    ...("external" in asked
      ? { external: planExternalServer(asked.external, services) }
      : findBackendServers(asked.namespace, asked.service, services)),
  };
}

function planPool(
  route: IngressRoute,
  { passwords, signIn }: Guards,
  { services, classes = [] }: ProxySources,
): ProxyPool {
  const { ingress, settings, redirects, path, service: backend } = route;
  const namespace = ingress.metadata.namespace ?? "";
  const service = services.get(`${namespace}/${backend.name}`);
  const { servesIpv6, isPublic, trustedProxies } = classSettings(findIngressClass(ingress, classes));
  const namesOutsiders =
    settings.certificateIssuer !== undefined ||
    settings.access.allowedSources !== undefined ||
    trustedProxies.length > 0;
  const lacksGuard = Boolean(settings.access.password && !passwords) || Boolean(settings.access.signIn && !signIn);
  const treatment = {
    settings,
    isClosed: route.isClosed || lacksGuard,
    // An authority reaches the site from the internet, and a list of clients or proxies says who else may.
    reach: { servesIpv6, isPublic: isPublic || namesOutsiders, trustedProxies },
    ...(passwords && { passwordList: passwords.name }),
    ...(signIn && { signInPool: signIn.name }),
    redirects,
    rewrite: planRewrite(settings.rewriteTarget, path),
    cookie: settings.isSticky ? planStickyCookie(route) : undefined,
    isByClient: service?.affinitySeconds !== undefined,
  };
  return {
    name: `${namespace}.${backend.name}.${backend.port.name ?? backend.port.number}.${hashName(canonicalJson(treatment))}`,
    ...treatment,
    ...findBackendServers(namespace, backend, services),
  };
}

function findBackendServers(
  namespace: string,
  backend: IngressRoute["service"],
  services: ProxySources["services"],
): Pick<ProxyPool, "servers" | "external"> {
  const service = services.get(`${namespace}/${backend.name}`);
  if (service === undefined) return { servers: [] };
  if (service.isComposeName) return { servers: listComposeServers(service, backend.port.number) };
  const port = findServicePort(service.ports, backend.port);
  const external = findExternalServer(service.externalName, service.ports, backend.port);
  const targets = port === undefined ? [] : usableTargets(service.endpoints, port);
  return {
    servers: targets.map(({ address, port }) => ({ address, port })),
    ...(external && { external: planExternalServer(external, services) }),
  };
}

/** Prefers healthy containers. As with Docker, unhealthy ones get the requests if there are no others. */
function listComposeServers({ endpoints }: BoardService, port: number | undefined): readonly ProxyServer[] {
  if (port === undefined) return [];
  const running = rankEndpoints(endpoints);
  const healthy = running.filter(({ serving }) => serving);
  return (healthy.length > 0 ? healthy : running).map(({ address }) => ({ address, port }));
}

function planExternalServer(server: ExternalServer, services: ProxySources["services"]): PoolExternalServer {
  const last = followExternalNames(server.host, (key) => services.get(key)?.externalName).at(-1) ?? "";
  const serviceAddresses = Array.from(services.values()).flatMap((service) => listAddressesForHost(service, last));
  return { ...server, serviceAddresses: serviceAddresses.sort() };
}

/** Lists the Service's addresses to which `host` may resolve, as the name of the Service, an alias or a pod. */
function listAddressesForHost(service: BoardService, host: string): readonly string[] {
  const { name, namespace, clusterIP, endpoints } = service;
  const zone = `.${namespace}.svc.${clusterDomain}`;
  const isOfService = [name, ...listServiceAliases(service)].some((each) => host === `${each}${zone}`);
  if (isOfService && clusterIP !== undefined) return [clusterIP];
  return isOfService || host.endsWith(`.${name}${zone}`) ? endpoints.map(({ address }) => address) : [];
}

/** Plans the sticky cookie. Each Service of an Ingress gets its own name, so the cookies do not overwrite each other. */
function planStickyCookie({ ingress, settings, service }: IngressRoute): PoolCookie {
  const { defaultBackend, rules = [] } = ingress.spec;
  const backends = [defaultBackend, ...rules.flatMap(({ http }) => http?.paths.map(({ backend }) => backend))];
  const services = new Set(backends.flatMap((backend) => backend?.service?.name ?? []));
  const name = services.size > 1 ? `${settings.cookieName}-${service.name}` : settings.cookieName;
  return { name, key: hashName(ingressKey(ingress)) };
}

function planRewrite(target: string | undefined, path: RoutePath | undefined): Rewrite | undefined {
  if (target === undefined || path === undefined) return undefined;
  const parts = target.split(/(\$\d)/).flatMap((part): Rewrite["parts"] => {
    if (!/^\$\d$/.test(part)) return part === "" ? [] : [encodePath(part).replaceAll("%2F", "/")];
    const group = Number(part.slice(1));
    const capture = path.kind === "pattern" ? group : path.captures[group - 1];
    return capture === undefined ? [] : [{ capture }];
  });
  return { parts, elements: path.elements, ...(path.kind === "pattern" && { pattern: path.key }) };
}

function thumbprintsByHost(
  ingresses: readonly Ingress[],
  classes: readonly IngressClass[],
): ReadonlyMap<string, string> {
  return new Map(
    ingresses.flatMap((ingress) => {
      const thumbprint = readClassThumbprint(findIngressClass(ingress, classes));
      if (thumbprint === undefined) return [];
      return orderedCertificates(ingress).flatMap(({ hosts }) => hosts.map((host) => [host, thumbprint] as const));
    }),
  );
}

/** Returns one entry for each Secret, so that no certificate is loaded twice. */
function planCertificates(ingresses: readonly Ingress[]): readonly ProxyCertificate[] {
  const hosts = new Map<string | undefined, string[]>();
  for (const { host, ingress, secretName } of certifiedHosts(ingresses)) {
    const secret = secretName === undefined ? undefined : `${ingress.metadata.namespace ?? ""}/${secretName}`;
    hosts.set(secret, [...(hosts.get(secret) ?? []), host]);
  }
  return Array.from(hosts, ([secret, names]) => ({ secret, hosts: names }));
}

export function servesIpv6({ pools }: ProxyPlan): boolean {
  return pools.some(({ reach }) => reach.servesIpv6);
}
