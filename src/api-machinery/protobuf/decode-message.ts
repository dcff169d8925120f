/**
 * Decodes a Protocol Buffers message into the JSON form of the object, for any kind. The kind's zod schema gives the
 * fields and their types, Kubernetes' tables the field numbers.
 */

import type { z } from "zod";
import { fieldsOf, type Unwrapped, unwrap } from "#api/meta/schema-walk.ts";
import { nestingMax, tooDeepMessage } from "#lib/nesting.ts";
import { fieldNumbers } from "./field-numbers.ts";
import { numberedFields } from "./numbered-fields.ts";
import { readBase64, readNumber, readRawJson, readText, type ValueReader, wellKnownReaders } from "./value-readers.ts";
import { bytesOf, MalformedProtobufError, type WireField, wireFields } from "./wire-reader.ts";

/** The limit on fields in one body, since objects need far more memory than their encoding. */
const fieldsMax = 100_000;

/** The fields and levels read so far in one body. */
interface Reading {
  fields: number;
  depth: number;
}

type Reader = (field: WireField, reading: Reading) => unknown;
/** Fields by name; a map is a `Map` until the message is complete. */
type Found = Map<string, unknown>;
type Take = (found: Found, field: WireField, reading: Reading) => void;
type Plan = ReadonlyMap<number, Take>;

const plans = new WeakMap<object, Plan>();

/** Whether Kubernetes defines a Protocol Buffers message for this schema. */
export function hasMessage(schema: z.core.$ZodType): boolean {
  return Object.hasOwn(fieldNumbers, unwrap(schema).meta.definition ?? "");
}

/** Decodes a message to JSON, without fields that are not in the schema. Throws `MalformedProtobufError`. */
export function decodeMessage(schema: z.core.$ZodType, message: Uint8Array): Record<string, unknown> {
  return readMessage(unwrap(schema), message, { fields: 0, depth: 0 });
}

function readMessage(schema: Unwrapped, message: Uint8Array, reading: Reading): Record<string, unknown> {
  const found: Found = new Map();
  decodeFields(getFieldDecoders(schema), found, message, reading);
  // `fromEntries` makes `__proto__` a field like any other.
  return Object.fromEntries(
    Array.from(found, ([name, value]) => [name, value instanceof Map ? Object.fromEntries(value) : value]),
  );
}

function decodeFields(plan: Plan, found: Found, message: Uint8Array, reading: Reading): void {
  reading.depth += 1;
  if (reading.depth > nestingMax) throw new MalformedProtobufError(`it is ${tooDeepMessage()}`);
  for (const field of wireFields(message)) {
    reading.fields += 1;
    if (reading.fields > fieldsMax) throw new MalformedProtobufError(`it has more than ${fieldsMax} fields`);
    plan.get(field.number)?.(found, field, reading);
  }
  reading.depth -= 1;
}

function getFieldDecoders(schema: Unwrapped): Plan {
  return plans.getOrInsertComputed(schema.def, () => new Map(buildFieldDecoders(schema, schema.meta.definition ?? "")));
}

/** Returns a decoder for each field number of `definition`: the schema's own message, or an inlined one. */
function buildFieldDecoders(schema: Unwrapped, definition: string): [number, Take][] {
  const fields = fieldsOf(schema) ?? {};
  return numberedFields(definition).flatMap(({ name, number, inlined, isOmittedAtZero }) => {
    if (inlined !== undefined) {
      const inner = new Map(buildFieldDecoders(schema, inlined));
      const take: Take = (found, field, reading) => decodeFields(inner, found, bytesOf(field), reading);
      return [[number, take]];
    }
    const member = Object.hasOwn(fields, name) ? fields[name] : undefined;
    return member === undefined ? [] : [[number, buildFieldDecoder(name, unwrap(member), isOmittedAtZero)]];
  });
}

function buildFieldDecoder(name: string, schema: Unwrapped, isOmittedAtZero: boolean): Take {
  const { def, meta } = schema;
  if (meta.values !== undefined && !acceptsAnyJson(schema))
    return mapEntryDecoder(name, chooseReader(unwrap(meta.values)));
  if (def.type === "array") return listElementDecoder(name, chooseReader(unwrap(def.element)));
  const read = chooseReader(schema);
  return (found, field, reading) => {
    const value = read(field, reading);
    const isZero = value === undefined || (isOmittedAtZero && (value === "" || value === 0 || value === false));
    if (!isZero) found.set(name, value);
  };
}

function listElementDecoder(name: string, read: Reader): Take {
  return (found, field, reading) => {
    const list = found.get(name);
    const element = read(field, reading);
    if (Array.isArray(list)) list.push(element);
    else found.set(name, [element]);
  };
}

/** Decodes a map entry, which is a message `{ key = 1, value = 2 }`. A missing key or value is empty. */
function mapEntryDecoder(name: string, read: Reader): Take {
  return (found, field, reading) => {
    let key = "";
    let value: WireField = { number: 2, type: "bytes", bytes: new Uint8Array() };
    for (const part of wireFields(bytesOf(field))) {
      if (part.number === 1) key = readText(part);
      else if (part.number === 2) value = part;
    }
    const map = found.get(name);
    if (map instanceof Map) map.set(key, read(value, reading));
    else found.set(name, new Map([[key, read(value, reading)]]));
  };
}

function chooseReader(schema: Unwrapped): Reader {
  const { def, meta } = schema;
  const wellKnown: ValueReader | undefined = wellKnownReaders.get(meta.definition ?? "");
  if (wellKnown !== undefined) return wellKnown;
  if (acceptsAnyJson(schema)) return readRawJson;
  if (meta.openapi?.["format"] === "byte") return readBase64;
  if (def.type === "object") return (field, reading) => readMessage(schema, bytesOf(field), reading);
  if (def.type === "array") return itemsReader(unwrap(def.element));
  if (def.type === "boolean") return (field) => readNumber(field) !== 0;
  return def.type === "number" ? readNumber : readText;
}

/** A list within a list or a map is a message of its own, `{ items = 1 }`. */
function itemsReader(element: Unwrapped): Reader {
  const plan: Plan = new Map([[1, listElementDecoder("items", chooseReader(element))]]);
  return (field, reading) => {
    const found: Found = new Map();
    decodeFields(plan, found, bytesOf(field), reading);
    return found.get("items") ?? [];
  };
}

/** Whether the schema accepts any JSON. Kubernetes sends such values as text inside a message. */
function acceptsAnyJson({ def, meta }: Unwrapped): boolean {
  return def.type === "unknown" || (meta.values !== undefined && acceptsAnyJson(unwrap(meta.values)));
}
