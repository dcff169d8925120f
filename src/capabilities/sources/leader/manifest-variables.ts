/** Replaces Flux's variables in an object of a source, and keeps their values out of messages. Pure. */
import { base64OfText } from "#api/meta/base64.ts";
import { isPlainObject } from "#api/meta/schema.ts";
import { kubernetesKinds } from "#api/resources.ts";
import { findInstruction } from "#api/rules/manifests/foreign-instructions.ts";
import { type PlainObject, plainObjectSchema } from "#api/rules/manifests/manifest-object.ts";
import type { PlacedObject } from "#api/rules/manifests/placed-object.ts";
import { readProjectLabel } from "#capabilities/compose/contract/workload-data.ts";
import { VariableExpander } from "./expand-variables.ts";
import type { SourceSecrets } from "./ports.ts";

export interface FilledManifest extends PlacedObject {
  /** Removes the values of the object's variables from a message about it. */
  hideValues(message: string): string;
}

type Path = readonly PropertyKey[];

export function withoutVariables(manifest: PlacedObject): FilledManifest {
  return { ...manifest, hideValues: (message) => message };
}

/** The name of the first variable that `replaceVariables` would replace. */
export function findVariable(object: PlainObject): string | undefined {
  return takesVariables(object)
    ? /(?<!\$)\$\{([A-Za-z_]\w{0,99})[}:=/^,]/.exec(JSON.stringify(object))?.[1]
    : undefined;
}

/** Throws `UsageError` for a variable that cannot be replaced. */
export function replaceVariables(manifest: PlacedObject, variables: SourceSecrets["variables"]): FilledManifest {
  const { object, file } = manifest;
  if (!takesVariables(object)) return withoutVariables(manifest);
  const values = new Map(variables.flatMap((each) => (isInFolder(file, each.path) ? each.values : [])));
  const fill = (staysText: (path: Path) => boolean) => {
    const expander = new VariableExpander(values);
    let hasScalars = false;
    const filled = mapTexts(object, [], (text, path) => {
      // Users of Flux keep a number as text by `${quote}${ID}${quote}`.
      const [, mark = "", quoted = ""] = /^\$\{(\w+)\}(.*)\$\{\1\}$/s.exec(text) ?? [];
      if (/^["']$/.test(values.get(mark) ?? "")) return expander.expand(quoted);
      const result = expander.expand(text);
      if (result === text || path === undefined || !isScalar(result) || staysText(path)) return result;
      hasScalars = true;
      return JSON.parse(result);
    });
    return { filled, used: expander.used, hasScalars };
  };
  const isName = ([first]: Path) => first === "metadata" || first === "kind" || first === "apiVersion";
  const first = fill(isName);
  const refused = first.hasScalars ? listRefusedPaths(object, first.filled) : new Set<string>();
  const { filled, used } = refused.size === 0 ? first : fill((path) => isName(path) || refused.has(path.join("\n")));
  const parsed = plainObjectSchema.safeParse(filled).data ?? object;
  return { ...manifest, object: parsed, hideValues: (message) => hideValues(message, used) };
}

/** The variables of a Compose project were replaced by Compose's rules. */
function takesVariables(object: PlainObject): boolean {
  return readProjectLabel(object) === undefined && findInstruction(object.metadata, "literal") === undefined;
}

function isInFolder(file: string, folder: string): boolean {
  const split = (path: string) => path.split("/").filter((part) => part !== "" && part !== ".");
  const parts = split(file);
  return split(folder).every((part, index) => parts[index] === part);
}

/** Maps every text of a value. A key has no path. */
function mapTexts(value: unknown, path: Path, map: (text: string, path?: Path) => unknown): unknown {
  if (typeof value === "string") return map(value, path);
  if (Array.isArray(value)) return value.map((item, index) => mapTexts(item, [...path, index], map));
  if (!isPlainObject(value)) return value;
  return Object.fromEntries(
    Object.entries(value).map(([written, item]) => {
      const key = String(map(written));
      return [key, mapTexts(item, [...path, key], map)];
    }),
  );
}

/** Whether the text is a boolean, or a number that loses no digit. */
function isScalar(text: string): boolean {
  return text === "true" || text === "false" || (Number.isFinite(Number(text)) && String(Number(text)) === text);
}

/** The fields whose values the kind's schema refuses, such as a number for a password. None for a custom kind. */
function listRefusedPaths({ apiVersion, kind }: PlainObject, filled: unknown): ReadonlySet<string> {
  const resource = kubernetesKinds.findKind(apiVersion, kind);
  return new Set(resource?.schema.safeParse(filled).error?.issues.map(({ path }) => path.join("\n")));
}

function hideValues(message: string, used: ReadonlyMap<string, string>): string {
  if (used.size === 0) return message;
  // The API may quote only a part of a value, or cut it off.
  const unquoted = message.replace(/(value|Not found): (?:.{256}…|"(?:[^"\\]|\\.)*"|-?[\d.]+)/gs, "$1");
  const forms = [...used].flatMap(([value, name]) =>
    [value, value.trim(), JSON.stringify(value).slice(1, -1), base64OfText(value)].map((form) => ({ form, name })),
  );
  const found = forms
    .filter(({ form }) => form !== "" && unquoted.includes(form))
    .sort((one, other) => other.form.length - one.form.length);
  if (found.length === 0) return unquoted;
  const patterns = found.map(({ form }) => {
    const literal = RegExp.escape(form);
    // A value such as `1` is also a part of many other words.
    return form.length < 4 ? `(?<!\\w)${literal}(?!\\w)` : literal;
  });
  return unquoted.replace(
    new RegExp(patterns.join("|"), "g"),
    (shown) => `\${${found.find(({ form }) => form === shown)?.name}}`,
  );
}
