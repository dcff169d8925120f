/** Converts Traefik's labels to Ingresses, which the boards' own proxy serves. */
import { dnsSubdomain } from "../../../../api/validation/names.ts";
import type { Value } from "../value.ts";
import { type Conversion, type Fields, toKubernetesName } from "./conversion.ts";
import type { DraftPod } from "./draft-pod.ts";
import { isEngineSocket } from "./mounts.ts";
import { addService } from "./network.ts";

type Labels = ReadonlyMap<string, Value>;

interface Route {
  readonly host: string | undefined;
  readonly path: string;
  readonly pathType: "Prefix" | "Exact";
}

/** The service's Traefik labels, by lower-case name without `traefik.`. */
function traefikLabels(service: Value): Labels {
  const all = [service.get("labels"), service.get("deploy", "labels")].flatMap((labels) => labels?.entries() ?? []);
  return new Map(all.flatMap(([key, value]) => (/^traefik\./i.test(key) ? [[key.slice(8).toLowerCase(), value]] : [])));
}

function routerNames(labels: Labels): string[] {
  if (labels.get("enable")?.text().toLowerCase() === "false") return [];
  return [...labels.keys()].flatMap((key) => /^http\.routers\.([^.]+)\.rule$/.exec(key)?.[1] ?? []);
}

/** Whether the service is Traefik itself, which would find no labels and take the ports of the boards' proxy. */
export function isRedundantTraefik(service: Value, services: readonly Value[]): boolean {
  return (
    /(^|\/)traefik([:@]|$)/.test(service.get("image")?.text() ?? "") &&
    service.itemsAt("volumes").some((mount) => isEngineSocket(mount.get("source")?.text() ?? "")) &&
    services.some((other) => other !== service && routerNames(traefikLabels(other)).length > 0)
  );
}

export function addIngresses(service: Value, pod: DraftPod, conversion: Conversion): void {
  const labels = traefikLabels(service);
  const unused = new Map(labels);
  const consumeLabel = (key: string) => {
    unused.delete(key);
    return labels.get(key);
  };
  const backends = [...labels.keys()].flatMap((key) => /^http\.services\.([^.]+)\.loadbalancer\./.exec(key)?.[1] ?? []);
  const served = new Set<string>();
  // Take TLS routers first: if a host has two routers, the plain HTTP one usually only redirects to the other.
  const isSecure = (router: string) => [...labels.keys()].some((key) => key.startsWith(`http.routers.${router}.tls`));
  for (const router of routerNames(labels).toSorted((one, other) => Number(isSecure(other)) - Number(isSecure(one)))) {
    const [rule, named, middlewares] = ["rule", "service", "middlewares", "entrypoints"].map((key) =>
      consumeLabel(`http.routers.${router}.${key}`),
    );
    if (rule === undefined) continue;
    const backend = `http.services.${named?.text().toLowerCase() ?? backends[0]}.loadbalancer.server`;
    const port = consumeLabel(`${backend}.port`)?.asCount() ?? lowestContainerPort(service);
    const routes = parseRouterRule(rule.text())?.filter((route) => !served.has(JSON.stringify(route)));
    if (routes === undefined)
      conversion.note(
        rule,
        "this rule cannot be converted to an Ingress: use only Host, PathPrefix and Path, or write the Ingress yourself",
      );
    else if (named?.text().includes("@internal"))
      conversion.note(named, "Traefik's own pages have no Ingress: remove the router");
    else if (port === undefined)
      conversion.note(
        rule,
        `this rule cannot be converted to an Ingress, because its port is unknown: add the label traefik.http.services.${router}.loadbalancer.server.port`,
      );
    else if (routes.length > 0) {
      for (const route of routes) served.add(JSON.stringify(route));
      const guards =
        middlewares
          ?.text()
          .split(",")
          .filter((name) => mayRestrictAccess(name.trim().toLowerCase(), labels)) ?? [];
      if (middlewares !== undefined)
        conversion.note(
          middlewares,
          guards.length === 0
            ? "these middlewares have no effect: the Ingress's annotations can redirect and rewrite"
            : `the site answers 503, because ${guards.join(", ")} may protect it, and Bramble does not run Traefik's middlewares: protect it with the Ingress's annotations, or remove the label`,
        );
      const annotations = {
        "traefik.ingress.kubernetes.io/router.middlewares": guards.join(",") || undefined,
        "ingress.bramble.io/backend-protocol":
          consumeLabel(`${backend}.scheme`)?.text() === "https" ? "HTTPS" : undefined,
      };
      const target = addService(pod, `-web-${port}`, conversion, { ports: [{ port }] });
      const name = toKubernetesName(router.startsWith(pod.name) ? router : `${pod.name}-${router}`);
      conversion.add(
        {
          apiVersion: "networking.k8s.io/v1",
          kind: "Ingress",
          name,
          origin: `the router ${router}`,
          at: rule.at,
          app: pod.name,
          annotations,
        },
        { spec: { rules: toIngressRules(routes, { service: { name: target, port: { number: port } } }) } },
      );
    }
  }
  for (const [key, value] of unused) {
    if (key === "enable" || key === "docker.network") continue;
    const remedy = /\.tls\b/.test(key)
      ? "the site is served without a certificate of its own until its Ingress has one"
      : "publish a port, or use the Ingress's annotations";
    conversion.note(value, `traefik.${key} has no effect: ${remedy}`);
  }
}

/** Whether the middleware may restrict access: true unless the labels define it as a harmless type. */
function mayRestrictAccess(middleware: string, labels: Labels): boolean {
  const prefix = `http.middlewares.${middleware.replace(/@docker$/, "")}.`;
  const kinds = [...labels.keys()].filter((key) => key.startsWith(prefix)).map((key) => key.slice(prefix.length));
  return (
    kinds.length === 0 ||
    kinds.some((kind) => !/^(redirect|headers|compress|buffering|retry|stripprefix|addprefix|replacepath)/.test(kind))
  );
}

function lowestContainerPort(service: Value): number | undefined {
  const ports = [
    ...service.itemsAt("expose"),
    ...service.itemsAt("ports").map((port) => port.getRequired("target")),
  ].map((port) => Number.parseInt(port.text(), 10));
  return ports.length > 0 ? Math.min(...ports) || undefined : undefined;
}

/** Parses a rule like ``Host(`a`) && PathPrefix(`/b`) || Host(`c`)``; undefined if no Ingress can express it. */
function parseRouterRule(rule: string): Route[] | undefined {
  const routes: Route[] = [];
  const call = /^\s*(Host|PathPrefix|Path)\(([^()]*)\)\s*$/;
  const grouped = rule.replace(/\(\s*((?:Host\([^()]*\)\s*(?:\|\|\s*)?)+)\)/, (_, hosts: string) =>
    hosts.replaceAll(/\)\s*\|\|\s*Host\(/g, ","),
  );
  for (const alternative of grouped.split("||")) {
    const calls = alternative.split("&&").map((text) => call.exec(text) ?? []);
    const [hosts, paths] = [true, false].map((isHost) => calls.filter(([, name]) => (name === "Host") === isHost));
    if (calls.some(({ length }) => length === 0) || (hosts?.length ?? 0) > 1 || (paths?.length ?? 0) > 1)
      return undefined;
    const words = (found: readonly string[] | undefined) =>
      found?.[2]?.split(",").map((word) => word.trim().slice(1, -1));
    for (const host of words(hosts?.[0])?.map((each) => each.toLowerCase()) ?? [undefined])
      for (const path of words(paths?.[0]) ?? ["/"]) {
        if (
          (host !== undefined && (dnsSubdomain(host) !== undefined || /^[\d.]+$/.test(host))) ||
          !/^\/[\w./~-]*$/.test(path)
        )
          return undefined;
        routes.push({ host, path, pathType: paths?.[0]?.[1] === "Path" ? "Exact" : "Prefix" });
      }
  }
  return routes;
}

function toIngressRules(routes: readonly Route[], backend: Fields): Fields[] {
  return [...Map.groupBy(routes, ({ host }) => host)].map(([host, same]) => ({
    host,
    http: { paths: same.map(({ path, pathType }) => ({ path, pathType, backend })) },
  }));
}
