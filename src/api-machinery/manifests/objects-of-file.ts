/** Parses a file of a ManifestSource into objects. Only this module depends on the formats of such files. */
import { isMap, isNode, isScalar, isSeq } from "yaml";
import { manifestObjects } from "#api/rules/manifests/manifest-object.ts";
import { type FieldLines, type ObjectInFile, placeObject } from "#api/rules/manifests/placed-object.ts";
import { pathSegment } from "#api/validation/names.ts";
import { UsageError } from "#lib/errors.ts";
import { findPlaceholderProblem } from "#lib/placeholder-file.ts";
import { textOfBytes, UnreadableTextError } from "#lib/text-of-bytes.ts";
import { eachYamlDocument, type YamlDocument } from "../yaml/yaml-document.ts";
import { yamlValue } from "../yaml/yaml-value.ts";

export interface ManifestFile {
  /** The path to show in messages. */
  readonly path: string;
  readonly bytes: Uint8Array;
}

/** Yields the objects of a manifest file. Throws `UsageError` with a message that begins with the file and line. */
export function* objectsOfFile(file: ManifestFile): Generator<ObjectInFile> {
  const { path, bytes } = file;
  // A file is empty while a program rewrites it, and often after a power cut. That must not prune its objects.
  if (bytes.length === 0) throw new UsageError(`${path} is empty: fill it or delete it`);
  const problem = findPlaceholderProblem(bytes);
  if (problem !== undefined) throw new UsageError(`${path} ${problem}`);
  try {
    for (const document of eachYamlDocument(textOfBytes(bytes))) yield* objectsOfDocument(file, document);
  } catch (cause) {
    throw cause instanceof UnreadableTextError
      ? new UsageError(`${path}:${cause.line}: ${cause.why}`, { cause })
      : cause;
  }
}

function objectsOfDocument({ path }: ManifestFile, document: YamlDocument): ObjectInFile[] {
  const { contents } = document.parsed;
  const root = fieldLineNumbers(document, contents, document.lineOf(contents));
  const isList = isMap(contents) && isSeq(contents.get("items")) && String(contents.get("kind")).endsWith("List");
  const items = isList ? root[1]?.["items"]?.[1] : undefined;
  return manifestObjects(yamlValue(document), `${path}:${root[0]}`).map((object, index) => {
    const found = { object, file: path, lines: JSON.stringify(items?.[index] ?? root) };
    checkIdentity(found);
    return found;
  });
}

/** Returns the line numbers of a YAML node and its fields, for messages. A field has the line of its key. */
function fieldLineNumbers(document: YamlDocument, node: unknown, line: number): FieldLines {
  const entry = (name: unknown, start: unknown, value: unknown) =>
    [String(name), fieldLineNumbers(document, value, isNode(start) ? document.lineOf(start) : line)] as const;
  if (isSeq(node)) return [line, Object.fromEntries(node.items.map((item, index) => entry(index, item, item)))];
  if (!isMap(node)) return [line];
  return [
    line,
    Object.fromEntries(node.items.map(({ key, value }) => entry(isScalar(key) ? key.value : "", key, value))),
  ];
}

/** Throws `UsageError` unless the object's name, namespace and version can be parts of a request's path. */
function checkIdentity(found: ObjectInFile): void {
  const { object, placeOf } = placeObject(found);
  const { name = "", namespace } = object.metadata;
  const refuse = (field: string, why: string) => new UsageError(`${placeOf(field)}: ${field} ${why}`);
  if (name === "") throw refuse("metadata.name", "is missing: name the object");
  for (const [field, value] of Object.entries({ name, namespace })) {
    const isText = value?.isWellFormed() && value.length <= 253;
    // A variable of Flux may have slashes, as in `${HOST/./-}`. A source checks the name again once that is replaced.
    const bare = value?.replaceAll(/\$\{[^{}]*\}/g, "x");
    const fault = bare && (isText ? pathSegment(bare) : "must be text of no more than 253 characters");
    if (fault) throw refuse(`metadata.${field}`, fault);
  }
  if (!/^([a-z\d][a-z\d.-]{0,252}\/)?[a-z\d-]{1,63}$/i.test(object.apiVersion))
    throw refuse("apiVersion", "must be like v1 or apps/v1");
}
