/** Converts Traefik's labels to Ingresses, which the boards' own proxy serves. */
import { ownValue } from "../../../../lib/own-value.ts";
import { sameJson } from "../../../../lib/same-json.ts";
import type { Value } from "../value.ts";
import { type Conversion, type Fields, toKubernetesName } from "./conversion.ts";
import type { DraftPod } from "./draft-pod.ts";
import { encodeBase64 } from "./file-volumes.ts";
import { isEngineSocket } from "./mounts.ts";
import { addService } from "./network.ts";
import { splitLabel, TraefikLabels } from "./traefik-labels.ts";
import { type Middlewares, readMiddlewares } from "./traefik-middlewares.ts";
import { parseRouterRule, type Route } from "./traefik-rule.ts";

interface Router {
  readonly name: string;
  readonly rule: Value;
  readonly routes: readonly Route[];
  readonly port: number;
  /** The beginning of the labels of the router's service. */
  readonly backend: string;
  readonly isSecure: boolean;
  readonly certificateResolver: string | undefined;
  readonly middlewares: Middlewares;
}

/** One service of the project, with its labels. */
interface Site {
  readonly service: Value;
  readonly pod: DraftPod;
  readonly labels: TraefikLabels;
  readonly conversion: Conversion;
}

/** The usual names of Traefik's entry points for the ports 80 and 443. */
const plainEntryPoint = /^(web|http)$/i;
const secureEntryPoint = /^(web-?secure|https)$/i;

/** Whether the service is Traefik itself, which would find no labels and take the ports of the boards' proxy. */
export function isRedundantTraefik(service: Value, services: readonly Value[]): boolean {
  return (
    /(^|\/)traefik([:@]|$)/.test(service.get("image")?.text() ?? "") &&
    service.itemsAt("volumes").some((mount) => isEngineSocket(mount.get("source")?.text() ?? "")) &&
    services.some((other) => other !== service && new TraefikLabels(other).listRouters().length > 0)
  );
}

export function addIngresses(pods: readonly DraftPod[], conversion: Conversion): void {
  const project = new Map(conversion.project.services.map((service) => [service, new TraefikLabels(service)]));
  const sites = pods.flatMap((pod) =>
    pod.services.map((service) => ({
      service,
      pod,
      labels: project.get(service) ?? new TraefikLabels(service),
      conversion,
    })),
  );
  for (const site of sites) {
    const routers = site.labels.listRouters().flatMap((name) => readRouter(name, site, [...project.values()]) ?? []);
    const served = new Set<string>();
    // Take TLS routers first: one Ingress serves both ports, and the plain router usually only redirects.
    for (const router of routers.toSorted((one, other) => Number(other.isSecure) - Number(one.isSecure))) {
      const routes = router.routes.filter((route) => !served.has(JSON.stringify(route)));
      for (const route of routes) served.add(JSON.stringify(route));
      if (routes.length > 0) addIngress({ ...router, routes }, routers, site);
    }
  }
  for (const { labels } of sites)
    for (const [key, value] of labels.listUnused())
      conversion.note(value, `traefik.${key} has no effect: ${findRemedy(key)}`);
}

function findRemedy(key: string): string {
  if (key.startsWith("http.middlewares."))
    return "no router of this project uses the middleware, and other projects cannot, so remove it";
  if (/^(tcp|udp)\./.test(key)) return "Ingresses serve only HTTP, so publish a port";
  if (key.includes(".tls.")) return "certificates are ordered for the hosts of the rule, so remove it";
  return "use the Ingress's annotations, or remove it";
}

/** Returns undefined, with a note, if no Ingress can express the router. */
function readRouter(name: string, site: Site, project: readonly TraefikLabels[]): Router | undefined {
  const { service, labels, conversion } = site;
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
  const middlewares = readMiddlewares(list, project, paths);
  const certificateResolver = get("tls.certresolver")?.text() || undefined;
  const hasTls = labels.namesBelow(`http.routers.${name}.tls.`).length > 0 || /^(true|)$/i.test(tls?.text() ?? "no");
  const points = splitLabel(entryPoints);
  const isSecure = hasTls || (points.length > 0 && points.every((point) => secureEntryPoint.test(point)));
  const leaveOut = (at: Value, text: string) => void conversion.note(at, text);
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
  if (list !== undefined) warnOfMiddlewares(list, middlewares, conversion);
  return { name, rule, routes, port, backend, isSecure, certificateResolver, middlewares };
}

function warnOfMiddlewares(list: Value, { guards, ignored }: Middlewares, conversion: Conversion): void {
  if (guards.length > 0)
    conversion.note(
      list,
      `the site answers 503, because ${guards.join(", ")} may protect it, and is not converted: protect it with the Ingress's annotations, or remove the label`,
    );
  if (ignored.length > 0)
    conversion.note(
      list,
      `the middleware ${ignored.join(", ")} has no effect, because the boards' proxy has no such setting: use the application's own settings`,
    );
}

function addIngress(router: Router, all: readonly Router[], { pod, labels, conversion }: Site): void {
  const { rule, routes, port, backend, middlewares, certificateResolver } = router;
  const name = toKubernetesName(router.name.startsWith(pod.name) ? router.name : `${pod.name}-${router.name}`);
  const object = { origin: `the router ${router.name}`, at: rule.at, app: pod.name };
  const hosts = [...new Set(routes.flatMap(({ host }) => host ?? []))];
  const issuer = hosts.length > 0 && certificateResolver ? toKubernetesName(certificateResolver) : undefined;
  const users = middlewares.passwords && `${name}-users`;
  if (users !== undefined) {
    const auth = encodeBase64(new TextEncoder().encode(middlewares.passwords?.join("\n")));
    conversion.add({ apiVersion: "v1", kind: "Secret", name: users, ...object }, { data: { auth } });
  }
  const settings = {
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
  const service = { name: addService(pod, `-web-${port}`, conversion, { ports: [{ port }] }), port: { number: port } };
  // Without a Secret, the proxy uses another site's wildcard certificate or its own, as Traefik does.
  const tls = router.isSecure && hosts.length > 0 ? [{ hosts, secretName: issuer && `${name}-tls` }] : undefined;
  conversion.add(
    { apiVersion: "networking.k8s.io/v1", kind: "Ingress", name, annotations, ...object },
    { spec: { tls, rules: toIngressRules(routes, { service }, middlewares.strippedPrefix) } },
  );
  if (router.isSecure || Object.keys(middlewares.settings).length > 0)
    conversion.noteChange(
      rule,
      `the TLS and the middlewares of the router ${router.name} now apply, so HTTP may be redirected to HTTPS: remove those labels to keep the site as it is`,
    );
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

function toIngressRules(routes: readonly Route[], backend: Fields, strippedPrefix: string | undefined): Fields[] {
  const toPath = ({ path, pathType }: Route) =>
    path === strippedPrefix ? { path: `${path}(/|$)(.*)`, pathType: "ImplementationSpecific" } : { path, pathType };
  return [...Map.groupBy(routes, ({ host }) => host)].map(([host, same]) => ({
    host,
    http: { paths: same.map((route) => ({ ...toPath(route), backend })) },
  }));
}
