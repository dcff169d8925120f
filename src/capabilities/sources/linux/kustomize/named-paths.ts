/** Lists the files and folders that a kustomization, or the configuration of one of its plugins, names. */

import { isPlainObject } from "#api/meta/schema.ts";

export interface NamedPath {
  /** The top-level field that has the path, such as `resources` or `secretGenerator`. */
  readonly field: string;
  /** A path relative to the kustomization's folder, or a configuration that is written in place. */
  readonly text: string;
}

/** Fields whose entries are configurations of built-in plugins, which may name further files. */
export const pluginFields = ["generators", "transformers", "validators"];
/** Fields whose entries are files of objects, or folders with another kustomization. */
export const objectFields = ["resources", "bases", "components", ...pluginFields];

/** The places of paths, as field names from the top. Lists on the way are entered. */
const places = [
  ...[...objectFields, "crds", "configurations", "patches", "patchesStrategicMerge"].map((field) => [field]),
  ...["patches", "patchesJson6902", "replacements", "openapi"].map((field) => [field, "path"]),
  ...["configMapGenerator", "secretGenerator"].flatMap((field) => ["files", "envs", "env"].map((key) => [field, key])),
  // Only the configurations of plugins have these at the top.
  ...["path", "paths", "targetFilePath", "files", "envs"].map((field) => [field]),
];

export function listNamedPaths(document: unknown): NamedPath[] {
  return places.flatMap((place) => {
    const [field = ""] = place;
    // An entry of `files` may begin with its key: `nginx.conf=conf/web.conf`.
    const withoutKey = (text: string) => (place.at(-1) === "files" ? text.slice(text.indexOf("=") + 1) : text);
    return listTextsAt(document, place).map((text) => ({ field, text: withoutKey(text) }));
  });
}

function listTextsAt(value: unknown, place: readonly string[]): string[] {
  if (Array.isArray(value)) return value.flatMap((item) => listTextsAt(item, place));
  const [key, ...rest] = place;
  if (key === undefined) return typeof value === "string" && value !== "" ? [value] : [];
  return isPlainObject(value) ? listTextsAt(value[key], rest) : [];
}

/** Whether an entry is a patch or a configuration that is written in place, instead of a path. */
export function isInline(text: string): boolean {
  return /\n|^\s*\{/.test(text);
}

/** Whether Kustomize would download the entry. */
export function isRemote(text: string): boolean {
  return /^([a-z][\w+.-]*:\/\/|git::|git@|[\w.-]+@[\w.-]+:|(github\.com|gitlab\.com|bitbucket\.org)[/:])/i.test(text);
}
