/** Sorts hosts and paths into the tables that the proxy searches. */
import { patternOfKey } from "../contract/path-pattern.ts";
import type { RoutePath } from "../contract/route-path.ts";

export interface RoutePlace {
  readonly host: string;
  /** Undefined for requests that no path is about. */
  readonly path: RoutePath | undefined;
  readonly pool: string;
}

export interface RouteMaps {
  /** Names of pools by host and path, both in the spelling of `RoutePath.key`: `a.example.org%2Fshop`. */
  readonly exact: ReadonlyMap<string, string>;
  /** As `exact`; the longest counts, and ends with a slash. */
  readonly prefixes: ReadonlyMap<string, string>;
  /** By a regular expression for host and decoded path. The first counts. */
  readonly patterns: ReadonlyMap<string, string>;
  /** By host, for requests that no path is about. */
  readonly defaults: ReadonlyMap<string, string>;
}

export function routeMaps(places: readonly RoutePlace[]): RouteMaps {
  const exact = new Map<string, string>();
  const prefixes = new Map<string, string>();
  const defaults = new Map<string, string>();
  for (const { host, path, pool } of places) {
    if (path === undefined) defaults.set(host, pool);
    else if (path.kind === "exact") exact.set(`${host}${path.key}`, pool);
    else if (path.kind === "prefix") prefixes.set(`${host}${path.key}%2F`, pool);
  }
  return { exact, prefixes, patterns: patternsOf(places), defaults };
}

/** As in ingress-nginx, the longest text comes first, whether it is a pattern or a prefix of the same host. */
function patternsOf(places: readonly RoutePlace[]): ReadonlyMap<string, string> {
  const hosts = new Set(places.flatMap(({ host, path }) => (path?.kind === "pattern" ? host : [])));
  const entries = places.flatMap(({ host, path, pool }) => {
    if (!hosts.has(host) || path === undefined || path.kind === "exact") return [];
    const text = path.kind === "pattern" ? path.key : patternOfKey(path.key);
    const whole = path.kind === "pattern" ? `(?is:${text})` : `${text}(?:/|$)`;
    return { key: `^${patternOfKey(host)}(?=/)${whole}`, length: text.length, pool };
  });
  return new Map(entries.sort((one, other) => other.length - one.length).map(({ key, pool }) => [key, pool]));
}
