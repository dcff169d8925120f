/** Sorts hosts and paths into the tables that the proxy searches. */
import { pathKeyToPattern } from "../contract/path-pattern.ts";
import type { RoutePath } from "../contract/route-path.ts";

export interface RoutePlace {
  readonly host: string;
  /** The path to match, or undefined for requests that match no other path. */
  readonly path: RoutePath | undefined;
  readonly pool: string;
}

export interface RouteMaps {
  /** Pool names by host and path, both encoded as in `RoutePath.key`: `a.example.org%2Fshop`. */
  readonly exact: ReadonlyMap<string, string>;
  /** Keyed like `exact`. Each prefix ends with a slash, and the longest match wins. */
  readonly prefixes: ReadonlyMap<string, string>;
  /** Keyed by a regular expression for host and decoded path. The first match wins. */
  readonly patterns: ReadonlyMap<string, string>;
  /** Keyed by host, for requests that match no path. */
  readonly defaults: ReadonlyMap<string, string>;
}

export function buildRouteMaps(places: readonly RoutePlace[]): RouteMaps {
  const exact = new Map<string, string>();
  const prefixes = new Map<string, string>();
  const defaults = new Map<string, string>();
  for (const { host, path, pool } of places) {
    if (path === undefined) defaults.set(host, pool);
    else if (path.kind === "exact") exact.set(`${host}${path.key}`, pool);
    else if (path.kind === "prefix") prefixes.set(`${host}${path.key}%2F`, pool);
  }
  return { exact, prefixes, patterns: buildPatternMap(places), defaults };
}

/** Builds the map of regular expressions. As in ingress-nginx, a host's longest pattern or prefix comes first. */
function buildPatternMap(places: readonly RoutePlace[]): ReadonlyMap<string, string> {
  const hosts = new Set(places.flatMap(({ host, path }) => (path?.kind === "pattern" ? host : [])));
  const entries = places.flatMap(({ host, path, pool }) => {
    if (!hosts.has(host) || path === undefined || path.kind === "exact") return [];
    const text = path.kind === "pattern" ? path.key : pathKeyToPattern(path.key);
    const whole = path.kind === "pattern" ? `(?is:${text})` : `${text}(?:/|$)`;
    return { key: `^${pathKeyToPattern(host)}(?=/)${whole}`, length: text.length, pool };
  });
  return new Map(entries.sort((one, other) => other.length - one.length).map(({ key, pool }) => [key, pool]));
}
