/** Lists the routes of a board's Ingresses, and the Ingresses that request something unsupported. */
import type { Ingress } from "#api/kinds/networking/ingress.ts";
import type { IngressBackend } from "#api/kinds/networking/ingress-spec.ts";
import { serveWithoutAnnotation, waivedRestrictionKeys } from "./foreign-guards.ts";
import { type IngressSettings, readIngressSettings } from "./ingress-settings.ts";
import { pathLengthMax, type RoutePath, readRoutePath } from "./route-path.ts";

/** The host of a rule that names none. */
export const anyHost = "*";

export interface IngressRoute {
  readonly ingress: Ingress;
  readonly settings: IngressSettings;
  /** Whether all requests are refused, because the Ingress requests a restriction that cannot be enforced. */
  readonly isClosed: boolean;
  /** A host such as `a.example.org`, a wildcard for one DNS label such as `*.example.org`, or `anyHost`. */
  readonly host: string;
  /** Undefined for the Ingress's default backend, which gets the requests that match no path. */
  readonly path: RoutePath | undefined;
  readonly service: NonNullable<IngressBackend["service"]>;
  /** Whether HTTP requests are redirected to HTTPS. */
  readonly redirects: boolean;
}

export interface IngressProblem {
  readonly ingress: Ingress;
  readonly reason: string;
  readonly message: string;
}

export interface IngressRoutes {
  readonly routes: readonly IngressRoute[];
  readonly problems: readonly IngressProblem[];
}

/** Returns the annotation keys that may restrict access to this Service in the Ingress's namespace. */
export type ServiceGuards = (ingress: Ingress, service: string) => readonly string[];

/** Computes routes and problems. `ingresses` must be sorted oldest first: the first to name a host and path wins. */
export function computeIngressRoutes(
  ingresses: readonly Ingress[],
  serviceGuards: ServiceGuards = () => [],
): IngressRoutes {
  const problems: IngressProblem[] = [];
  const holders = new Map<string, IngressRoute>();
  for (const ingress of ingresses) {
    for (const route of routesOfIngress(ingress, serviceGuards, problems)) {
      const key = routeKey(route);
      const holder = holders.get(key)?.ingress;
      if (holder === undefined) holders.set(key, route);
      // The default backend for all hosts is only a fallback, so many Ingresses may define it.
      else if (holder !== ingress && route.path !== undefined)
        problems.push({
          ingress,
          reason: "PathTaken",
          message: `${describeHost(route.host)}${describePath(route.path)} is routed elsewhere by the older Ingress ${ingressKey(holder)}: remove it from one of the two`,
        });
    }
  }
  return { routes: Array.from(holders.values()), problems };
}

function routesOfIngress(
  ingress: Ingress,
  serviceGuards: ServiceGuards,
  problems: IngressProblem[],
): readonly IngressRoute[] {
  const { settings, unprotected, faults } = readIngressSettings(ingress.metadata);
  const addProblem = (reason: string, message: string) => problems.push({ ingress, reason, message });
  const waived = waivedRestrictionKeys(ingress.metadata.annotations);
  const withoutWaivedKeys = (keys: readonly string[]) => keys.filter((key) => !waived.includes(key));
  const own = withoutWaivedKeys(unprotected);
  const ofServices = new Map<string, readonly string[]>();
  const { defaultBackend, rules = [], tls = [] } = ingress.spec;
  if (settings.certificateIssuer !== undefined && !tls.some(({ secretName }) => secretName))
    addProblem(
      "CertificateNotOrdered",
      "no certificate is ordered, because spec.tls names no Secret for it: add an entry with hosts and secretName",
    );
  const certified = new Set(tls.flatMap(({ hosts }) => hosts ?? rules.map(({ host }) => host ?? anyHost)));
  const isPattern = settings.usesPatterns || /\$\d/.test(settings.rewriteTarget ?? "");
  const routes: IngressRoute[] = [];
  const add = (host: string, path: RoutePath | undefined, { service, resource }: IngressBackend) => {
    if (service === undefined) {
      addProblem("BackendNotSupported", `requests can be routed to Services only, not to a ${resource?.kind}`);
      return;
    }
    const isCertified = certified.has(host) || certified.has(host.replace(/^[^.]+/, "*"));
    const redirects = settings.redirect === "always" || (settings.redirect === "certified" && isCertified);
    const guards = withoutWaivedKeys(serviceGuards(ingress, service.name));
    ofServices.set(service.name, guards);
    routes.push({ ingress, settings, isClosed: own.length + guards.length > 0, host, path, service, redirects });
  };
  for (const { host = anyHost, http } of rules) {
    for (const each of http?.paths ?? []) {
      const path = readRoutePath(each, isPattern);
      if ((each.path ?? "").length > pathLengthMax)
        addProblem(
          "PathNotSupported",
          `a path is not served, because it has more than ${pathLengthMax} characters: shorten it`,
        );
      else if (path !== undefined) add(host, path, each.backend);
      else
        addProblem(
          "PathNotSupported",
          `the path ${JSON.stringify(each.path)} is not served, because it is not a regular expression that the proxy supports (backreferences, named groups and lookbehind are not allowed): correct it`,
        );
    }
    if (defaultBackend !== undefined && host !== anyHost) add(host, undefined, defaultBackend);
    const [first] = http?.paths ?? [];
    // Add a route for `/` if none exists, because the `app-root` redirect needs one.
    if (settings.appRoot !== undefined && first !== undefined && !routes.some((each) => isRootRoute(each, host)))
      add(host, readRoutePath({ ...first, path: "/", pathType: "Exact" }, false), first.backend);
  }
  if (defaultBackend !== undefined) add(anyHost, undefined, defaultBackend);
  const closure = explainClosedSite(own, faults, ofServices, waived);
  if (closure !== undefined) addProblem("AccessNotRestricted", closure);
  return routes;
}

function isRootRoute({ host, path }: IngressRoute, wanted: string): boolean {
  return host === wanted && (path?.key === "" || path?.key === "%2F");
}

/** Explains why requests are refused; undefined if `own` and `ofServices` hold no annotation keys. */
function explainClosedSite(
  own: readonly string[],
  faults: ReadonlyMap<string, string>,
  ofServices: ReadonlyMap<string, readonly string[]>,
  waived: readonly string[],
): string | undefined {
  const causes = [
    ...own.map((key) => (faults.has(key) ? `${key} (${faults.get(key)})` : key)),
    ...Array.from(ofServices).flatMap(([name, keys]) => keys.map((key) => `${key} of Service ${name}`)),
  ];
  if (causes.length === 0) return undefined;
  const keys = new Set([...waived, ...own, ...Array.from(ofServices.values()).flat()]);
  return `requests are refused, because ${causes.join(", ")} may restrict access and cannot be obeyed: remove the annotation, or correct its value. To serve the site without this protection, annotate the Ingress with ${serveWithoutAnnotation}=${Array.from(keys).join(",")}`;
}

export interface CertifiedHost {
  readonly host: string;
  readonly ingress: Ingress;
  /** A Secret in the Ingress's namespace; undefined if the Ingress names none and uses the fleet's own certificate. */
  readonly secretName: string | undefined;
}

/** The hosts with a certificate. `ingresses` must be sorted oldest first: the first to name a host wins. */
export function certifiedHosts(ingresses: readonly Ingress[]): readonly CertifiedHost[] {
  const found = new Map<string, CertifiedHost>();
  for (const ingress of ingresses) {
    const { tls = [], rules = [] } = ingress.spec;
    for (const { secretName, hosts } of tls) {
      for (const host of hosts ?? rules.map((rule) => rule.host ?? anyHost))
        if (!found.has(host)) found.set(host, { host, ingress, secretName: secretName || undefined });
    }
  }
  return Array.from(found.values());
}

/** `<namespace>/<name>` of the Secrets that hold the Ingress's certificates. */
export function certificateSecrets({ metadata, spec }: Ingress): readonly string[] {
  return (spec.tls ?? []).flatMap(({ secretName }) =>
    secretName ? [`${metadata.namespace ?? ""}/${secretName}`] : [],
  );
}

/** `<namespace>/<name>` of all Secrets that the proxies need for the Ingress. */
export function secretsOfIngress(ingress: Ingress): readonly string[] {
  const { password } = readIngressSettings(ingress.metadata).settings.access;
  return [
    ...certificateSecrets(ingress),
    ...(password ? [`${ingress.metadata.namespace ?? ""}/${password.secretName}`] : []),
  ];
}

function routeKey({ host, path }: IngressRoute): string {
  return `${host} ${path?.kind} ${path?.key}`;
}

export function ingressKey({ metadata }: Ingress): string {
  return `${metadata.namespace ?? ""}/${metadata.name}`;
}

function describeHost(host: string): string {
  return host === anyHost ? "every host's " : host;
}

function describePath({ key }: RoutePath): string {
  return decodeKey(key) || "/";
}

function decodeKey(key: string): string {
  return key.replaceAll("%2F", "/");
}
