/** Parses the rule of a Traefik router. */
import { dnsSubdomain } from "#api/validation/names.ts";

export interface Route {
  readonly host: string | undefined;
  readonly path: string;
  readonly pathType: "Prefix" | "Exact";
}

/** Parses a rule like ``Host(`a`) && PathPrefix(`/b`) || Host(`c`)``; undefined if no Ingress can express it. */
export function parseRouterRule(rule: string): Route[] | undefined {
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
