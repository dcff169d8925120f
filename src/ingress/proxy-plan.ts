/** Plans the board's proxy from its Ingresses and Services: where requests go, and by which servers they are answered. */
import type { Ingress } from "../api/kinds/networking/ingress.ts";
import type { IngressClass } from "../api/kinds/networking/ingress-class.ts";
import { classOf } from "../api/rules/ingress/ingress-class.ts";
import { certifiedHosts, type IngressRoute, ingressRoutes, nameOf } from "../api/rules/ingress/ingress-routes.ts";
import { type IngressSettings, usualSettings } from "../api/rules/ingress/ingress-settings.ts";
import { orderedCertificates, thumbprintOf } from "../api/rules/ingress/ordered-certificates.ts";
import { encodePath, type RoutePath } from "../api/rules/ingress/route-path.ts";
import { type ExternalServer, externalServer, findServicePort } from "../api/rules/ingress/service-port.ts";
import type { BoardService } from "../api/services/board-service.ts";
import { usableTargets } from "../api/services/usable-endpoints.ts";
import { canonicalJson } from "../lib/canonical-json.ts";
import { hashName } from "../lib/hash-name.ts";

export interface ProxyServer {
  readonly address: string;
  readonly port: number;
}

/** Servers that answer the same requests, and the treatment of those requests. */
export interface ProxyPool {
  /** `default.web.80.bcdfghjklm` */
  readonly name: string;
  readonly settings: IngressSettings;
  readonly isClosed: boolean;
  readonly redirects: boolean;
  readonly rewrite: Rewrite | undefined;
  /** Clients stay with a server by this cookie. */
  readonly cookie: PoolCookie | undefined;
  /** Clients stay with a server by their address, as the Service asks. */
  readonly isByClient: boolean;
  readonly servers: readonly ProxyServer[];
  /** Answers in place of `servers`, for a Service of the type ExternalName. */
  readonly external?: ExternalServer;
}

export interface PoolCookie {
  readonly name: string;
  /** With it and the server's address, every board computes the same value. */
  readonly key: string;
}

export interface Rewrite {
  /** The new path, encoded, with captures of the old one between its parts. */
  readonly parts: readonly (string | { readonly capture: "slash" | "rest" | "slashAndRest" })[];
  /** Elements of the old path before the captures. */
  readonly elements: number;
}

export interface ProxyPlan {
  /** Names of pools by host and path, both in the spelling of `RoutePath.key`: `a.example.org%2Fshop`. */
  readonly exact: ReadonlyMap<string, string>;
  /** As `exact`; the longest counts, and ends with a slash. */
  readonly prefixes: ReadonlyMap<string, string>;
  /** By host, for requests that no path is about. */
  readonly defaults: ReadonlyMap<string, string>;
  readonly pools: readonly ProxyPool[];
  readonly certificates: readonly ProxyCertificate[];
  /** By host: the thumbprint of the account that orders its certificate. The proxy answers the authority's questions. */
  readonly challenges: ReadonlyMap<string, string>;
}

export interface ProxyCertificate {
  /** `<namespace>/<name>` of its Secret; undefined for the board's own certificate. */
  readonly secret: string | undefined;
  readonly hosts: readonly string[];
}

/** Gets the requests of Ingresses that are left out, so that these reach no other Ingress's pods in their place. */
const leftOutPool: ProxyPool = {
  name: "left-out",
  settings: usualSettings,
  isClosed: true,
  redirects: false,
  rewrite: undefined,
  cookie: undefined,
  isByClient: false,
  servers: [],
};

/**
 * `ingresses`: those that this board serves, the oldest first. `services`: by `<namespace>/<name>`. `leftOut`: names of
 * Ingresses of which only hosts and paths count. Their requests get the status 503.
 */
export function planProxy(
  ingresses: readonly Ingress[],
  services: ReadonlyMap<string, BoardService>,
  classes: readonly IngressClass[] = [],
  leftOut: ReadonlySet<string> = new Set(),
): ProxyPlan {
  const kept = ingresses.filter((ingress) => !leftOut.has(nameOf(ingress)));
  const exact = new Map<string, string>();
  const prefixes = new Map<string, string>();
  const defaults = new Map<string, string>();
  const pools = new Map<string, ProxyPool>();
  const guardsOf = ({ metadata }: Ingress, name: string) =>
    services.get(`${metadata.namespace ?? ""}/${name}`)?.guards ?? [];
  for (const route of ingressRoutes(ingresses, guardsOf).routes) {
    const { host, path } = route;
    const pool = leftOut.has(nameOf(route.ingress)) ? leftOutPool : poolOf(route, services);
    pools.set(pool.name, pool);
    if (path === undefined) defaults.set(host, pool.name);
    else if (path.kind === "exact") exact.set(`${host}${path.key}`, pool.name);
    else prefixes.set(`${host}${path.key}%2F`, pool.name);
  }
  return {
    exact,
    prefixes,
    defaults,
    pools: Array.from(pools.values()),
    certificates: certificatesOf(kept),
    challenges: challengesOf(kept, classes),
  };
}

function poolOf(route: IngressRoute, services: ReadonlyMap<string, BoardService>): ProxyPool {
  const { ingress, settings, isClosed, redirects, path, service: backend } = route;
  const namespace = ingress.metadata.namespace ?? "";
  const service = services.get(`${namespace}/${backend.name}`);
  const port = findServicePort(service?.ports ?? [], backend.port);
  const external =
    service === undefined ? undefined : externalServer(service.externalName, service.ports, backend.port);
  const targets = service === undefined || port === undefined ? [] : usableTargets(service.endpoints, port);
  const treatment = {
    settings,
    isClosed,
    redirects,
    rewrite: rewriteOf(settings.rewriteTarget, path),
    cookie: settings.isSticky ? cookieOf(route) : undefined,
    isByClient: service?.affinitySeconds !== undefined,
  };
  return {
    name: `${namespace}.${backend.name}.${backend.port.name ?? backend.port.number}.${hashName(canonicalJson(treatment))}`,
    ...treatment,
    servers: targets.map(({ address, port }) => ({ address, port })),
    ...(external !== undefined && { external }),
  };
}

/** An Ingress with several Services needs several cookies: each would replace the other's. */
function cookieOf({ ingress, settings, service }: IngressRoute): PoolCookie {
  const { defaultBackend, rules = [] } = ingress.spec;
  const backends = [defaultBackend, ...rules.flatMap(({ http }) => http?.paths.map(({ backend }) => backend))];
  const services = new Set(backends.flatMap((backend) => backend?.service?.name ?? []));
  const name = services.size > 1 ? `${settings.cookieName}-${service.name}` : settings.cookieName;
  return { name, key: hashName(nameOf(ingress)) };
}

function rewriteOf(target: string | undefined, path: RoutePath | undefined): Rewrite | undefined {
  if (target === undefined || path === undefined) return undefined;
  const parts = target.split(/(\$\d)/).flatMap((part): Rewrite["parts"] => {
    if (!/^\$\d$/.test(part)) return part === "" ? [] : [encodePath(part).replaceAll("%2F", "/")];
    const capture = path.captures[Number(part.slice(1)) - 1];
    return capture === undefined ? [] : [{ capture }];
  });
  return { parts, elements: path.elements };
}

function challengesOf(ingresses: readonly Ingress[], classes: readonly IngressClass[]): ReadonlyMap<string, string> {
  return new Map(
    ingresses.flatMap((ingress) => {
      const thumbprint = thumbprintOf(classOf(ingress, classes));
      if (thumbprint === undefined) return [];
      return orderedCertificates(ingress).flatMap(({ hosts }) => hosts.map((host) => [host, thumbprint] as const));
    }),
  );
}

/** One entry for each Secret, so that no certificate is loaded twice. */
function certificatesOf(ingresses: readonly Ingress[]): readonly ProxyCertificate[] {
  const hosts = new Map<string | undefined, string[]>();
  for (const { host, ingress, secretName } of certifiedHosts(ingresses)) {
    const secret = secretName === undefined ? undefined : `${ingress.metadata.namespace ?? ""}/${secretName}`;
    hosts.set(secret, [...(hosts.get(secret) ?? []), host]);
  }
  return Array.from(hosts, ([secret, names]) => ({ secret, hosts: names }));
}
