/** Converts the middlewares of a Traefik router to the settings of an Ingress. */
import type { Value } from "../value.ts";
import { splitLabel, type TraefikLabels } from "./traefik-labels.ts";

export interface Middlewares {
  /** Annotations of the Ingress, without their prefix. */
  readonly settings: Readonly<Record<string, string>>;
  /** The lines of an `htpasswd` file. */
  readonly passwords: readonly string[] | undefined;
  /** The prefix that is removed from the path of each request. */
  readonly strippedPrefix: string | undefined;
  /** The middlewares that are not converted, and that do not restrict access. */
  readonly ignored: readonly string[];
  /** The middlewares that are not converted, and that may restrict access. */
  readonly guards: readonly string[];
}

interface Effect extends Partial<Pick<Middlewares, "passwords" | "strippedPrefix">> {
  readonly settings: Middlewares["settings"];
}

type Options = ReadonlyMap<string, Value | undefined>;

const harmlessType = /^(redirect|headers|compress|buffering|retry|stripprefix|addprefix|replacepath)/;

/** `project` has the labels of all services, because each one may define middlewares. `paths` are those of the router. */
export function readMiddlewares(
  names: readonly string[],
  project: readonly TraefikLabels[],
  paths: readonly string[],
): Middlewares {
  let all: Middlewares = { settings: {}, passwords: undefined, strippedPrefix: undefined, ignored: [], guards: [] };
  for (const name of new Set(names)) {
    const prefix = `http.middlewares.${name.toLowerCase().replace(/@docker$/, "")}.`;
    const options: Options = new Map(
      project.flatMap((labels) => labels.namesBelow(prefix).map((key) => [key, labels.get(prefix + key)] as const)),
    );
    const effect = convertMiddleware(options, paths);
    // A second allowlist or password would replace the first one, while Traefik demands both.
    if (effect !== undefined && !Object.keys(effect.settings).some((key) => key in all.settings))
      all = { ...all, ...effect, settings: { ...all.settings, ...effect.settings } };
    else if (options.size > 0 && options.keys().every((key) => harmlessType.test(key)))
      all = { ...all, ignored: [...all.ignored, name] };
    else all = { ...all, guards: [...all.guards, name] };
  }
  return all;
}

export function mayRestrictAccess({ guards, passwords, settings }: Middlewares): boolean {
  return guards.length > 0 || passwords !== undefined || "allowlist-source-range" in settings;
}

/** Returns undefined unless an Ingress can apply all options of the middleware. */
function convertMiddleware(options: Options, paths: readonly string[]): Effect | undefined {
  const hasOnly = (pattern: RegExp) => options.size > 0 && options.keys().every((key) => pattern.test(key));
  const text = (key: string) => options.get(key)?.text();
  const [only] = options.values();
  if (hasOnly(/^redirectscheme\.(scheme|permanent)$/) && text("redirectscheme.scheme") === "https")
    return { settings: { "force-ssl-redirect": "true" } };
  if (hasOnly(/^ip(allow|white)list\.sourcerange$/))
    return { settings: { "allowlist-source-range": splitLabel(only).join(",") } };
  if (hasOnly(/^basicauth\.(users|realm)$/) && options.has("basicauth.users"))
    return {
      settings: { "auth-type": "basic", "auth-realm": text("basicauth.realm") ?? "traefik" },
      passwords: splitLabel(options.get("basicauth.users")),
    };
  if (hasOnly(/^buffering\.maxrequestbodybytes$/) && /^\d{1,9}$/.test(only?.text() ?? ""))
    return { settings: { "proxy-body-size": only?.text() ?? "" } };
  if (hasOnly(/^stripprefix\.prefixes$/) && paths.every((path) => path === only?.text() && /^(\/[\w~-]+)+$/.test(path)))
    return { settings: { "rewrite-target": "/$2" }, strippedPrefix: only?.text() };
  // The boards' proxy sets this header itself.
  if (hasOnly(/^headers\.customrequestheaders\.x-forwarded-proto$/) && only?.text() === "https")
    return { settings: {} };
  return undefined;
}
