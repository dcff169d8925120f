/** Reads the configuration files of the project's own Traefik, through the mounts that give them to its container. */
import { parse as parseToml } from "smol-toml";
import { isPlainObject } from "#api/meta/schema.ts";
import { isWithin } from "#lib/is-within.ts";
import { relativePath, resolvePath } from "../project-files.ts";
import type { Value } from "../value.ts";
import type { Conversion } from "./conversion.ts";

/** Settings by lower-case names with dots, as in Traefik's flags. A list is joined with commas. */
export type Settings = ReadonlyMap<string, string>;

const isConfigFile = (path: string) => /\.(ya?ml|toml)$/.test(path);

/**
 * Reads a file of the container, or all files in a folder. The result is empty if the image has that path to itself, and
 * undefined if the content is unknown: it is in a volume or on another machine, or cannot be parsed.
 */
export function readTraefikPath(path: string, traefik: Value, conversion: Conversion): Settings | undefined {
  const { reader } = conversion.project;
  const mounts = listSources(traefik, conversion);
  const outer = mounts.findLast(({ target }) => isWithin(path, target));
  const places = [
    ...(outer === undefined ? [] : [outer.source && resolvePath(outer.source, relativePath(outer.target, path))]),
    ...mounts.filter(({ target }) => target !== path && isWithin(target, path)).map(({ source }) => source),
  ];
  const read = (place: string, name: string): [string, string][] => {
    const type = reader.stat(place, traefik.at)?.type;
    if (type === "folder") return reader.list(place, traefik.at).flatMap((each) => read(`${place}/${each}`, each));
    if (type === undefined || !isConfigFile(name)) return [];
    if (name.endsWith(".toml")) return flatten(parseToml(reader.readText(place, traefik.at)));
    return reader.readDocuments(place, traefik.at).flatMap((document) => flatten(document.toPlainData()));
  };
  try {
    if (places.includes(undefined)) return undefined;
    return new Map(places.flatMap((place = "") => read(place, isConfigFile(path) ? path : place)));
  } catch {
    return undefined;
  }
}

/** The innermost mount comes last. One without a source cannot be read here. */
function listSources(traefik: Value, { project, options }: Conversion) {
  const volumes = traefik.itemsAt("volumes").map((mount) => {
    const source = mount.get("type")?.text() === "bind" ? mount.get("source") : undefined;
    const isHere = source?.isRelativePath || options.isOnBoard || isWithin(source?.text() ?? "/", project.folder);
    return { target: mount.getRequired("target").text(), source: isHere ? source?.text() : undefined };
  });
  const granted = (["configs", "secrets"] as const).flatMap((section) =>
    traefik.itemsAt(section).map((grant) => {
      const name = grant.getRequired("source").text();
      const target = resolvePath(section === "secrets" ? "/run/secrets" : "/", grant.get("target")?.text() ?? name);
      return { target, source: project.model.map().get(section)?.map().get(name)?.map().get("file")?.text() };
    }),
  );
  return [...volumes, ...granted]
    .map(({ target, source }) => ({ target: resolvePath("/", target), source }))
    .sort((one, other) => one.target.length - other.target.length);
}

function flatten(data: unknown, name = ""): [string, string][] {
  if (!isPlainObject(data)) return [[name.toLowerCase(), [data ?? ""].flat().join(",")]];
  return Object.entries(data).flatMap(([key, inner]) => flatten(inner, name === "" ? key : `${name}.${key}`));
}
