/** Parses the objects of a pasted text with the API's own YAML parser. */
import { isMap, isScalar, isSeq, type Node } from "yaml";
import { isPlainObject } from "#api/meta/schema.ts";
import { refuseUnquotedValues } from "#api-machinery/yaml/unquoted-values.ts";
import { parseYaml, type YamlDocument } from "#api-machinery/yaml/yaml-document.ts";
import { yamlValue } from "#api-machinery/yaml/yaml-value.ts";
import { UnreadableTextError } from "#lib/text-of-bytes.ts";

export interface Manifest {
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
  /** Absent if the manifest names none. */
  readonly namespace?: string;
  readonly body: Readonly<Record<string, unknown>>;
  /** The line where the object begins. */
  readonly line: number;
  /** What the text may not mean as it is read, such as a password that YAML cuts. */
  readonly warnings?: readonly { readonly line: number; readonly message: string }[];
  /** Whether it must be applied without the user's rights outside its namespace. */
  readonly isWithinNamespace?: boolean;
  /** The line of the field with this path, such as `spec.containers[0].image`, or of its nearest existing parent. */
  lineOf(path: string): number;
}

/** A parse error with its line. */
export class ManifestError extends Error {
  readonly line: number;

  constructor(message: string, line: number, options?: ErrorOptions) {
    super(message, options);
    this.line = line;
  }
}

/** Parses YAML text into Kubernetes objects. Throws `ManifestError`. */
export function readManifests(text: string): readonly Manifest[] {
  try {
    const manifests = parseYaml(text).flatMap(extractManifests);
    if (manifests.length === 0) throw new ManifestError("The text contains no Kubernetes object.", 1);
    return manifests;
  } catch (error) {
    if (error instanceof UnreadableTextError) throw new ManifestError(toSentence(error.why), error.line);
    throw error;
  }
}

function extractManifests(document: YamlDocument): readonly Manifest[] {
  const warnings = refuseUnquotedValues(document).map(({ line, message }) => ({ line, message: toSentence(message) }));
  return listManifests(document).map((manifest, index) =>
    index === 0 && warnings.length > 0 ? { ...manifest, warnings } : manifest,
  );
}

function listManifests(document: YamlDocument): readonly Manifest[] {
  const value = yamlValue(document);
  if (value === null) return [];
  const isList = isPlainObject(value) && String(value["kind"]).endsWith("List") && Array.isArray(value["items"]);
  if (!isList) return [toManifest(value, document, [])];
  return (value["items"] as unknown[]).map((item, index) => toManifest(item, document, ["items", index]));
}

type Path = readonly (string | number)[];

function toManifest(value: unknown, document: YamlDocument, root: Path): Manifest {
  const line = lineAt(document, root);
  if (!isPlainObject(value)) {
    throw new ManifestError("This is not a Kubernetes object: apiVersion, kind and metadata are required.", line);
  }
  if (value["sops"]) throw new ManifestError("This is encrypted with SOPS: apply it with `bramble apply`.", line);
  const { apiVersion, kind } = value;
  const metadata = isPlainObject(value["metadata"]) ? value["metadata"] : {};
  const { name, namespace } = metadata;
  const textOf = (field: string, given: unknown, at: Path): string => {
    if (typeof given === "string" && given !== "") return given;
    if (given === undefined || given === null || given === "") throw new ManifestError(`${field} is missing.`, line);
    throw new ManifestError(`${field} must be text: put it in quotes.`, lineAt(document, [...root, ...at]));
  };
  return {
    apiVersion: textOf("apiVersion", apiVersion, ["apiVersion"]),
    kind: textOf("kind", kind, ["kind"]),
    name: textOf("metadata.name", name, ["metadata", "name"]),
    ...(typeof namespace === "string" && namespace !== "" && { namespace }),
    body: value,
    line,
    lineOf: (path) => lineAt(document, [...root, ...splitFieldPath(path)]),
  };
}

/** Splits a path such as `spec.containers[0].image` or `metadata.labels[a/b]` into its keys. */
function splitFieldPath(path: string): Path {
  return Array.from(path.matchAll(/[^.[\]]+|\[([^\]]*)\]/g), ([whole, inner]) => {
    const text = inner ?? whole;
    return inner !== undefined && /^\d+$/.test(text) ? Number(text) : text;
  });
}

/** Returns the line number of the field at `path`, or of its nearest existing parent. */
function lineAt({ parsed, lineOf }: YamlDocument, path: Path): number {
  let line = lineOf(parsed.contents);
  let node: unknown = parsed.contents;
  for (const segment of path) {
    if (isMap<Node, Node | null>(node)) {
      const pair = node.items.find(({ key }) => isScalar(key) && key.source === String(segment));
      if (pair === undefined) break;
      line = lineOf(pair.key);
      node = pair.value;
    } else if (isSeq<Node>(node)) {
      const item = node.items[Number(segment)];
      if (item === undefined) break;
      line = lineOf(item);
      node = item;
    } else break;
  }
  return line;
}

function toSentence(words: string): string {
  return `${words.charAt(0).toUpperCase()}${words.slice(1)}${words.endsWith(".") ? "" : "."}`;
}
