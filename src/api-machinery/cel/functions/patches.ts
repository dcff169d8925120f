/** The `Object{…}` and `JSONPatch{…}` values of CEL expressions, and their conversion to JSON. */
import { type Environment, Optional } from "@marcbachmann/cel-js";

const sync = { async: false } as const;

/** The value of a typed literal, such as `Object.spec{replicas: 3}`. */
export class TypedObject {
  /** The type name, such as `Object.spec`. */
  readonly type: string;
  readonly fields: Readonly<Record<string, unknown>>;

  constructor(type: string, fields: Readonly<Record<string, unknown>>) {
    this.type = type;
    this.fields = fields;
  }
}

export const typedObjectName = "kubernetes.TypedObject";

export function addPatchFunctions(environment: Environment): void {
  class Patches {}
  environment
    .registerType(typedObjectName, TypedObject)
    .registerFunction(`typed(string, map): ${typedObjectName}`, typedObject, sync)
    .registerType("JsonPatchNamespace", Patches)
    .registerConstant("jsonpatch", "JsonPatchNamespace", new Patches())
    .registerFunction(
      "JsonPatchNamespace.escapeKey(string): string",
      (_: Patches, key: string) => key.replaceAll("~", "~0").replaceAll("/", "~1"),
      sync,
    );
}

/** Builds a typed literal's value. A field named `?name` holds a CEL optional, and is omitted if that is empty. */
function typedObject(type: string, given: Readonly<Record<string, unknown>>): TypedObject {
  const entries = Object.entries(given).flatMap(([name, value]): [string, unknown][] => {
    if (!name.startsWith("?")) return [[name, value]];
    if (!(value instanceof Optional))
      throw new Error(`the value of the optional field ${name.slice(1)} is not optional`);
    return value.hasValue() ? [[name.slice(1), value.value()]] : [];
  });
  return new TypedObject(type, Object.fromEntries(entries));
}

/** Converts a CEL value to JSON. Throws if an object's type name does not match its path. */
export function celToJson(value: unknown, path: string): unknown {
  if (value === null || typeof value === "string" || typeof value === "boolean" || typeof value === "number")
    return value;
  if (typeof value === "bigint") return Number(value);
  if (value instanceof Uint8Array) return value.toBase64();
  if (value instanceof Date) return value.toISOString().replace(".000Z", "Z");
  if (Array.isArray(value)) return value.map((element) => celToJson(element, path));
  if (value instanceof TypedObject) {
    if (value.type !== path) {
      const expected = `expected "${path}", which matches field name path from root Object type`;
      throw new Error(`type mismatch: unexpected type name "${value.type}", ${expected}`);
    }
    return jsonFields(value.fields, (name) => `${path}.${name}`);
  }
  if (typeof value === "object" && Object.getPrototypeOf(value) === Object.prototype)
    return jsonFields(value, () => path);
  if (value instanceof Map) return jsonFields(Object.fromEntries(value), () => path);
  // Quantities and durations become strings.
  return String(value);
}

function jsonFields(fields: object, pathOf: (name: string) => string): object {
  return Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, celToJson(value, pathOf(name))]));
}
