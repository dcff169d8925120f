/** Reads those settings of the project's own Traefik that decide who may reach a site. */

import { resolvePath } from "../project-files.ts";
import type { Value } from "../value.ts";
import type { Conversion } from "./conversion.ts";
import { readTraefikPath, type Settings } from "./traefik-files.ts";
import { TraefikLabels } from "./traefik-labels.ts";

/** The usual names of Traefik's entry points for the ports 80 and 443. */
export const plainEntryPoint = /^(web|http)$/i;
export const secureEntryPoint = /^(web-?secure|https)$/i;

export interface TraefikSettings {
  /** Its flags, variables and static file, by names such as `providers.docker.exposedbydefault`. */
  readonly own: Settings;
  /** The middlewares of its file provider, as if a service had them in its labels. */
  readonly middlewares: TraefikLabels[];
  /** Settings that may protect every site, and that are not converted. */
  readonly guards: readonly string[];
}

/** Where Traefik looks for its static file. */
const staticPaths = ["/etc/traefik", "/root/.config", "/"].flatMap((folder) =>
  ["yml", "yaml", "toml"].map((ending) => resolvePath(folder, `traefik.${ending}`)),
);

export function readTraefikSettings(traefik: Value | undefined, conversion: Conversion): TraefikSettings {
  if (traefik === undefined) return { own: new Map(), middlewares: [], guards: [] };
  const flags = readFlags(traefik);
  const named = flags.get("configfile");
  const files = (named ? [resolvePath("/", named)] : staticPaths).map((path) =>
    readTraefikPath(path, traefik, conversion),
  );
  const own = new Map([...flags, ...files.flatMap((file) => [...(file ?? [])])]);
  const providedFiles = ["filename", "directory"]
    .flatMap((key) => own.get(`providers.file.${key}`) || [])
    .map((path) => readTraefikPath(resolvePath("/", path), traefik, conversion));
  const provided = providedFiles.flatMap((file) => [...(file ?? [])]);
  const labels = provided.flatMap(([key, text]) => {
    const [, name, option] = /^http\.middlewares\.([^.]+)\.(.+)$/.exec(key) ?? [];
    return name === undefined ? [] : [[`traefik.http.middlewares.${name}@file.${option}`, text]];
  });
  const asksForCertificate = provided.some(([key]) => key.startsWith("tls.options.default.clientauth."));
  return {
    own,
    middlewares: [new TraefikLabels(traefik.withData({ labels: Object.fromEntries(labels) }))],
    guards: [
      ...([...files, ...providedFiles].includes(undefined)
        ? ["Traefik's configuration file (it cannot be read here)"]
        : []),
      ...(asksForCertificate ? ["tls.options.default.clientAuth"] : []),
    ],
  };
}

function readFlags(traefik: Value): Settings {
  const settings = new Map<string, string>();
  for (const [name, value] of traefik.get("environment")?.entries() ?? [])
    if (name.startsWith("TRAEFIK_"))
      settings.set(name.slice("TRAEFIK_".length).replaceAll("_", ".").toLowerCase(), value.text());
  const words = traefik.itemsAt("command").map((word) => word.text());
  for (const [index, word] of words.entries()) {
    const [, name, text = words[index + 1] ?? ""] = /^--([^=]+)(?:=(.*))?$/s.exec(word) ?? [];
    if (name !== undefined) settings.set(name.toLowerCase(), text);
  }
  return settings;
}

/** Whether Traefik serves only services with the label `traefik.enable=true`. */
export function needsEnableLabel({ own }: TraefikSettings): boolean {
  return own.get("providers.docker.exposedbydefault")?.toLowerCase() === "false";
}

/** Lists the values that a router gets from its entry points. A router that names none uses all of them. */
export function listEntryPointValues(
  { own }: TraefikSettings,
  setting: "middlewares" | "tls.options",
  entryPoints: readonly string[],
  isSecure: boolean,
): string[] {
  return [...own].flatMap(([key, text]) => {
    const point = /^entrypoints\.([^.]+)\./.exec(key)?.[1] ?? "";
    if (key !== `entrypoints.${point}.http.${setting}` || (isSecure && plainEntryPoint.test(point))) return [];
    const isUsed = entryPoints.length === 0 || entryPoints.some((each) => each.toLowerCase() === point);
    return isUsed ? text.split(",").flatMap((name) => name.trim() || []) : [];
  });
}
