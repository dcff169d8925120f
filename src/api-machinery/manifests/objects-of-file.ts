/** Parses a file of a ManifestSource into objects. Only this module depends on the formats of such files. */
import { isMap, isNode, isScalar, isSeq, type Node } from "yaml";
import { manifestObjects, type PlainObject } from "../../api/rules/manifests/manifest-object.ts";
import type { PlacedObject } from "../../api/rules/manifests/placed-object.ts";
import { pathSegment } from "../../api/validation/names.ts";
import { UsageError } from "../../lib/errors.ts";
import { textOfBytes, UnreadableTextError } from "../../lib/text-of-bytes.ts";
import { eachYamlDocument, type YamlDocument } from "../yaml/yaml-document.ts";
import { yamlValue } from "../yaml/yaml-value.ts";

export interface ManifestFile {
  /** The path to show in messages. */
  readonly path: string;
  readonly bytes: Uint8Array;
}

/** Parses lazily. Throws `UsageError` with a message that begins with the file and line. */
export function* objectsOfFile(file: ManifestFile): Generator<PlacedObject> {
  const { path, bytes } = file;
  // A file is empty while a program rewrites it, and often after a power cut. That must not prune its objects.
  if (bytes.length === 0) throw new UsageError(`${path} is empty: fill it or delete it`);
  if (/(^|\/)(kustomization|chart)\.ya?ml$/i.test(path))
    throw new UsageError(
      `${path}: Kustomize and Helm are not run: run them yourself, and save their output in a separate folder`,
    );
  try {
    for (const document of eachYamlDocument(textOfBytes(bytes))) yield* objectsOfDocument(file, document);
  } catch (cause) {
    throw cause instanceof UnreadableTextError
      ? new UsageError(`${path}:${cause.line}: ${cause.why}`, { cause })
      : cause;
  }
}

function objectsOfDocument(file: ManifestFile, document: YamlDocument): PlacedObject[] {
  const { contents } = document.parsed;
  const line = document.lineOf(contents);
  const isList = isMap(contents) && isSeq(contents.get("items")) && String(contents.get("kind")).endsWith("List");
  return manifestObjects(yamlValue(document), `${file.path}:${line}`).map((object, index) =>
    withSourcePosition(file, line, isList ? `items[${index}].` : "", object),
  );
}

/** Syntax trees are large, so the file is parsed again when a field's line is needed. */
function withSourcePosition(file: ManifestFile, line: number, prefix: string, object: PlainObject): PlacedObject {
  const lines = new Map([["", line]]);
  const placeOf = (field = "") => {
    const path = prefix + field;
    if (!lines.has(path)) lines.set(path, lineOfField(file, line, path));
    return `${file.path}:${lines.get(path)}`;
  };
  const { name = "", namespace } = object.metadata;
  const refuse = (field: string, why: string) => new UsageError(`${placeOf(field)}: ${field} ${why}`);
  if (name === "") throw refuse("metadata.name", "is missing: name the object");
  for (const [field, value] of Object.entries({ name, namespace })) {
    const isText = value?.isWellFormed() && value.length <= 253;
    const fault = value && (isText ? pathSegment(value) : "must be text of no more than 253 characters");
    if (fault) throw refuse(`metadata.${field}`, fault);
  }
  if (!/^([a-z\d][a-z\d.-]{0,252}\/)?[a-z\d-]{1,63}$/i.test(object.apiVersion))
    throw refuse("apiVersion", "must be like v1 or apps/v1");
  return { object, name, placeOf };
}

/** Returns the line of the deepest part of `path` that exists in the document at `line`. */
function lineOfField({ bytes }: ManifestFile, line: number, path: string): number {
  const document = eachYamlDocument(textOfBytes(bytes)).find((each) => each.lineOf(each.parsed.contents) === line);
  let node: unknown = document?.parsed.contents;
  let found: Node | undefined;
  for (const [, index, name = index] of path.matchAll(/\[([^\]]*)\]|([^.[]+)/g)) {
    const pair = isMap(node) ? node.items.find(({ key }) => isScalar(key) && key.value === name) : undefined;
    node = isSeq(node) ? node.items[Number(name)] : pair?.value;
    const start = pair?.key ?? node;
    if (!isNode(start)) break;
    found = start;
  }
  return found === undefined ? line : (document?.lineOf(found) ?? line);
}
