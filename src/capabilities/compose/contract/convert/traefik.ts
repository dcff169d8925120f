/** Converts Traefik's labels to Ingresses, which the boards' own proxy serves. */

import { base64OfText } from "#api/meta/base64.ts";
import { hashName } from "#lib/hash-name.ts";
import { ownValue } from "#lib/own-value.ts";
import { sameJson } from "#lib/same-json.ts";
import type { Value } from "../value.ts";
import { type Conversion, type Fields, toKubernetesName } from "./conversion.ts";
import type { DraftPod } from "./draft-pod.ts";
import { isEngineSocket } from "./mounts.ts";
import { addService, declareTargets } from "./network.ts";
import { splitLabel, TraefikLabels } from "./traefik-labels.ts";
import { type Middlewares, mayRestrictAccess, readMiddlewares } from "./traefik-middlewares.ts";
import { parseRouterRule, type Route } from "./traefik-rule.ts";
import {
  listEntryPointValues,
  needsEnableLabel,
  plainEntryPoint,
  readTraefikSettings,
  secureEntryPoint,
  type TraefikSettings,
} from "./traefik-settings.ts";

interface WrittenRouter {
  readonly name: string;
  readonly rule: Value;
  /** The beginning of the labels of the router's service. */
  readonly backend: string;
  readonly isSecure: boolean;
  readonly certificateResolver: string | undefined;
  readonly middlewares: Middlewares;
}

/** A router that an Ingress can express. */
interface Router extends WrittenRouter {
  readonly routes: readonly Route[];
  readonly port: number;
}

/** One service of the project, with its labels. */
interface Site {
  readonly service: Value;
  readonly pod: DraftPod;
  readonly labels: TraefikLabels;
  readonly traefik: TraefikSettings;
  readonly conversion: Conversion;
}

/** Whether the service is Traefik itself, which would find no labels and take the ports of the boards' proxy. */
export function isRedundantTraefik(service: Value, services: readonly Value[]): boolean {
  return (
    /(^|\/)traefik([:@]|$)/.test(service.get("image")?.text() ?? "") &&
    service.itemsAt("volumes").some((mount) => isEngineSocket(mount.get("source")?.text() ?? "")) &&
    services.some((other) => other !== service && new TraefikLabels(other).listRouters().length > 0)
  );
}

export function addIngresses(pods: readonly DraftPod[], conversion: Conversion): void {
  const { services } = conversion.project;
  const traefik = readTraefikSettings(
    services.find((service) => isRedundantTraefik(service, services)),
    conversion,
  );
  const project = new Map(services.map((service) => [service, new TraefikLabels(service)]));
  const sites = pods.flatMap((pod) =>
    pod.services.map((service) => ({
      service,
      pod,
      labels: project.get(service) ?? new TraefikLabels(service),
      traefik,
      conversion,
    })),
  );
  for (const site of sites) addSite(site, [...project.values(), ...traefik.middlewares]);
  for (const { labels } of sites)
    for (const [key, value] of labels.listUnused())
      conversion.note(value, `traefik.${key} has no effect: ${findRemedy(key)}`);
}

function addSite(site: Site, project: readonly TraefikLabels[]): void {
  const written = site.labels.listRouters().flatMap((name) => readRouter(name, site, project) ?? []);
  const routers = written.filter(isConverted);
  const leftOut = written.filter((router) => !isConverted(router));
  const served = new Set<string>();
  // Take TLS routers first: one Ingress serves both ports, and the plain router usually only redirects.
  // Among the rest, a protected router goes first, because an open one with its rule is meant for a private entry point.
  const rank = ({ isSecure, middlewares }: Router) => 2 * Number(isSecure) + Number(mayRestrictAccess(middlewares));
  for (const router of routers.toSorted((one, other) => rank(other) - rank(one))) {
    const routes = router.routes.filter((route) => !served.has(JSON.stringify(route)));
    for (const route of routes) served.add(JSON.stringify(route));
    if (routes.length === 0) continue;
    const bypassed = leftOut.filter((other) => mayBypass(router, other)).map(({ name }) => `the router ${name}`);
    const middlewares = { ...router.middlewares, guards: [...router.middlewares.guards, ...bypassed] };
    warnOfMiddlewares({ ...router, middlewares }, site);
    addIngress({ ...router, routes, middlewares }, routers, site);
  }
}

function isConverted(router: WrittenRouter): router is Router {
  return "routes" in router;
}

/** Whether `router` may get requests that Traefik would give to `leftOut`, and lacks the protection of that one. */
function mayBypass(router: Router, leftOut: WrittenRouter): boolean {
  if (!mayRestrictAccess(leftOut.middlewares) || sameJson(router.middlewares, leftOut.middlewares)) return false;
  if (router.backend !== leftOut.backend || (router.isSecure && !leftOut.isSecure)) return false;
  const rule = leftOut.rule.text().toLowerCase();
  return !rule.includes("host(") || router.routes.some(({ host = "" }) => rule.includes(host));
}

function findRemedy(key: string): string {
  if (key.startsWith("http.middlewares."))
    return "no router of this project uses the middleware, and other projects cannot, so remove it";
  if (/^(tcp|udp)\./.test(key)) return "Ingresses serve only HTTP, so publish a port";
  if (key.includes(".tls.")) return "certificates are ordered for the hosts of the rule, so remove it";
  return "use the Ingress's annotations, or remove it";
}

/** Returns a router without routes, and adds a note, if it gets no Ingress. */
function readRouter(name: string, site: Site, project: readonly TraefikLabels[]): Router | WrittenRouter | undefined {
  const { service, labels, traefik, conversion } = site;
  const get = (key: string) => labels.get(`http.routers.${name}.${key}`);
  const [rule, named, list, entryPoints, tls] = ["rule", "service", "middlewares", "entrypoints", "tls"].map(get);
  if (rule === undefined) return undefined;
  const routes = parseRouterRule(rule.text());
  const [firstBackend] = labels.namesBelow("http.services.").map((key) => key.split(".")[0]);
  const backend = `http.services.${
    named
      ?.text()
      .toLowerCase()
      .replace(/@docker$/, "") ?? firstBackend
  }.loadbalancer`;
  const port = labels.get(`${backend}.server.port`)?.asCount() ?? lowestContainerPort(service);
  const paths = (routes ?? []).map(({ path, pathType }) => (pathType === "Prefix" ? path : ""));
  const certificateResolver = get("tls.certresolver")?.text() || undefined;
  const hasTls = labels.namesBelow(`http.routers.${name}.tls.`).length > 0 || /^(true|)$/i.test(tls?.text() ?? "no");
  const points = splitLabel(entryPoints);
  const isSecure = hasTls || (points.length > 0 && points.every((point) => secureEntryPoint.test(point)));
  const names = [...listEntryPointValues(traefik, "middlewares", points, isSecure), ...splitLabel(list)];
  const converted = readMiddlewares(names, project, paths);
  const options = [get("tls.options")?.text() ?? "", ...listEntryPointValues(traefik, "tls.options", points, isSecure)];
  const middlewares = { ...converted, guards: [...converted.guards, ...traefik.guards, ...nameTlsGuards(options)] };
  const written = { name, rule, backend, isSecure, certificateResolver, middlewares };
  const leaveOut = (at: Value, text: string) => {
    conversion.note(at, text);
    return written;
  };
  if (needsEnableLabel(traefik) && labels.peek("enable") === undefined)
    return leaveOut(
      rule,
      "this rule has no effect, as with your Traefik: to serve it, add the label traefik.enable=true",
    );
  if (routes === undefined)
    return leaveOut(
      rule,
      "this rule cannot be converted to an Ingress: use only Host, PathPrefix and Path, or write the Ingress yourself",
    );
  if (named?.text().includes("@internal"))
    return leaveOut(named, "Traefik's own pages have no Ingress: remove the router");
  if (port === undefined)
    return leaveOut(
      rule,
      `this rule cannot be converted to an Ingress, because its port is unknown: add the label traefik.http.services.${name}.loadbalancer.server.port`,
    );
  const others = points.filter((point) => !plainEntryPoint.test(point) && !secureEntryPoint.test(point));
  if (others.length > 0)
    conversion.note(
      entryPoints ?? rule,
      `the site is served at the ports 80 and 443 instead of the entry point ${others.join(", ")}: if it must stay private, add an ipallowlist middleware`,
    );
  return { ...written, routes, port };
}

/** Traefik's TLS options are in its own files, and may demand a certificate from each visitor. */
function nameTlsGuards(options: readonly string[]): string[] {
  return options.filter((name) => !/^(default(@file)?)?$/.test(name)).map((name) => `tls.options=${name}`);
}

function warnOfMiddlewares({ name, rule, middlewares }: Router, { labels, conversion }: Site): void {
  const { guards, ignored } = middlewares;
  const list = labels.peek(`http.routers.${name}.middlewares`) ?? rule;
  if (guards.length > 0)
    conversion.note(
      list,
      `the site answers 503, because ${guards.join(", ")} may protect it, and is not converted: protect it with the Ingress's annotations, or remove that setting`,
    );
  if (ignored.length > 0)
    conversion.note(
      list,
      `the middleware ${ignored.join(", ")} has no effect, because the boards' proxy has no such setting: use the application's own settings`,
    );
}

function addIngress(router: Router, all: readonly Router[], { pod, labels, conversion }: Site): void {
  const { rule, routes, backend, middlewares, certificateResolver } = router;
  const name = toKubernetesName(router.name.startsWith(pod.name) ? router.name : `${pod.name}-${router.name}`);
  const object = { origin: `the router ${router.name}`, at: rule.at, app: pod.name };
  const hosts = [...new Set(routes.flatMap(({ host }) => host ?? []))];
  const issuer = hosts.length > 0 && certificateResolver ? toKubernetesName(certificateResolver) : undefined;
  const users = middlewares.passwords && `${name}-users`;
  if (users !== undefined) {
    const auth = base64OfText(middlewares.passwords?.join("\n") ?? "");
    conversion.add({ apiVersion: "v1", kind: "Secret", name: users, ...object }, { data: { auth } });
  }
  const wide = routes.filter((route) => mustMatchLongerNames(route, router, all));
  const settings = {
    ...(wide.length > 0 && { "use-regex": "true" }),
    ...readBackendSettings(backend, labels),
    ...middlewares.settings,
    ...(router.isSecure && chooseRedirect(router, all)),
    "auth-secret": users,
    "certificate-issuer": issuer,
  };
  const annotations = {
    ...Object.fromEntries(Object.entries(settings).map(([key, value]) => [`ingress.bramble.io/${key}`, value])),
    // The proxy closes a site that has this annotation.
    "traefik.ingress.kubernetes.io/router.middlewares": middlewares.guards.join(",") || undefined,
  };
  const service = addBackend(router, pod, conversion);
  // Without a Secret, the proxy uses another site's wildcard certificate or its own, as Traefik does.
  const tls = router.isSecure && hosts.length > 0 ? [{ hosts, secretName: issuer && `${name}-tls` }] : undefined;
  conversion.add(
    { apiVersion: "networking.k8s.io/v1", kind: "Ingress", name, annotations, ...object },
    { spec: { tls, rules: toIngressRules(routes, { service }, middlewares.strippedPrefix, wide) } },
  );
}

/** The Service of a global service's site is the same in all revisions, whose pods may have different ports. */
function addBackend({ name: router, port }: Router, pod: DraftPod, conversion: Conversion): Fields {
  if (!pod.isGlobal)
    return { name: addService(pod, `-web-${port}`, conversion, { ports: [{ port }] }), port: { number: port } };
  const ports = [{ name: "web", port: 80, targetPort: port }];
  const name = addService(pod, `-web-${hashName(router)}`, conversion, { ports });
  declareTargets(pod, name, ports);
  return { name, port: { number: 80 } };
}

/** Traefik's prefix `/admin` also matches `/admin.php`. An Ingress's does not, so another router would serve that page. */
function mustMatchLongerNames({ path, pathType }: Route, { middlewares }: Router, all: readonly Router[]): boolean {
  if (pathType !== "Prefix" || path.endsWith("/") || middlewares.strippedPrefix !== undefined) return false;
  const isShorter = (other: Route) => other.path !== path && path.startsWith(other.path);
  return mayRestrictAccess(middlewares) && all.some(({ routes }) => routes.some(isShorter));
}

/** HTTP is redirected to HTTPS, unless a plain router serves the same routes with the same middlewares. */
function chooseRedirect({ routes, middlewares }: Router, all: readonly Router[]): Fields {
  const isPlainToo = all.some(
    (other) => !other.isSecure && sameJson([other.routes, other.middlewares], [routes, middlewares]),
  );
  return isPlainToo && !("force-ssl-redirect" in middlewares.settings)
    ? { "ssl-redirect": "false" }
    : { "force-ssl-redirect": "true" };
}

function readBackendSettings(backend: string, labels: TraefikLabels): Fields {
  const get = (key: string) => labels.get(`${backend}.${key}`)?.text();
  const cookieName = get("sticky.cookie.name");
  const isSticky = [get("sticky"), get("sticky.cookie")].includes("true") || cookieName !== undefined;
  if (labels.peek(`${backend}.passhostheader`)?.text() === "true") get("passhostheader");
  return {
    "backend-protocol": ownValue({ https: "HTTPS", h2c: "GRPC" }, get("server.scheme") ?? ""),
    affinity: isSticky ? "cookie" : undefined,
    "session-cookie-name": cookieName,
  };
}

function lowestContainerPort(service: Value): number | undefined {
  const ports = [
    ...service.itemsAt("expose"),
    ...service.itemsAt("ports").map((port) => port.getRequired("target")),
  ].map((port) => Number.parseInt(port.text(), 10));
  return ports.length > 0 ? Math.min(...ports) || undefined : undefined;
}

/** The paths of the `wide` routes also match longer names. */
function toIngressRules(
  routes: readonly Route[],
  backend: Fields,
  strippedPrefix: string | undefined,
  wide: readonly Route[],
): Fields[] {
  const toPath = (route: Route) => {
    const { path, pathType } = route;
    if (wide.includes(route)) return { path: `${path}.*`, pathType: "ImplementationSpecific" };
    return path === strippedPrefix
      ? { path: `${path}(/|$)(.*)`, pathType: "ImplementationSpecific" }
      : { path, pathType };
  };
  return [...Map.groupBy(routes, ({ host }) => host)].map(([host, same]) => ({
    host,
    http: { paths: same.map((route) => ({ ...toPath(route), backend })) },
  }));
}
