import { bytesOf, MalformedProtobufError, utf8Text, type WireField, wireFields } from "./wire-reader.ts";

/** Reads one value; returns undefined if JSON omits it. Throws `MalformedProtobufError`. */
export type ValueReader = (field: WireField) => unknown;

export function readText(field: WireField): string {
  return utf8Text(bytesOf(field));
}

export function readBase64(field: WireField): string {
  return bytesOf(field).toBase64();
}

export function readNumber(field: WireField): number {
  if (field.type === "varint") return field.value;
  if (field.type === "bytes") throw new MalformedProtobufError(`field ${field.number} is not a number`);
  const { buffer, byteOffset, length } = field.bytes;
  const view = new DataView(buffer, byteOffset, length);
  return length === 8 ? view.getFloat64(0, true) : view.getFloat32(0, true);
}

/** Reads `RawExtension` and similar messages, which hold JSON text in field 1. */
export function readRawJson(field: WireField): unknown {
  const text = readNestedField(field, 1, readText);
  if (text === undefined || text === "") return undefined;
  try {
    return JSON.parse(text);
  } catch {
    throw new MalformedProtobufError(`field ${field.number} is not JSON`);
  }
}

/** Reads the field with this number from a nested message. If it repeats, the last one wins. */
function readNestedField<T>(field: WireField, number: number, read: (member: WireField) => T): T | undefined {
  let found: T | undefined;
  for (const member of wireFields(bytesOf(field))) if (member.number === number) found = read(member);
  return found;
}

function readQuantity(field: WireField): string {
  return readNestedField(field, 1, readText) ?? "0";
}

/** Reads an IntOrString, whose field 1 selects the integer (field 2) or the string (field 3). */
function readIntOrString(field: WireField): number | string {
  const isText = readNestedField(field, 1, readNumber) === 1;
  return isText ? (readNestedField(field, 3, readText) ?? "") : (readNestedField(field, 2, readNumber) ?? 0);
}

const secondsMax = 8_640_000_000_000;

/** Returns a reader of timestamps with `digits` decimal places. An empty message means no time. */
function timeReader(digits: number): ValueReader {
  return (field) => {
    if (bytesOf(field).length === 0) return undefined;
    const seconds = readNestedField(field, 1, readNumber) ?? 0;
    const nanos = readNestedField(field, 2, readNumber) ?? 0;
    if (Math.abs(seconds) > secondsMax || nanos < 0 || nanos >= 1e9) {
      throw new MalformedProtobufError(`field ${field.number} is not a time`);
    }
    const whole = new Date(seconds * 1000).toISOString().slice(0, -".000Z".length);
    const fraction = digits === 0 ? "" : `.${String(nanos).padStart(9, "0").slice(0, digits)}`;
    return `${whole}${fraction}Z`;
  };
}

/** Readers for the types that have a special JSON form, by definition name. */
export const wellKnownReaders: ReadonlyMap<string, ValueReader> = new Map([
  ["io.k8s.apimachinery.pkg.api.resource.Quantity", readQuantity],
  ["io.k8s.apimachinery.pkg.util.intstr.IntOrString", readIntOrString],
  ["io.k8s.apimachinery.pkg.apis.meta.v1.Time", timeReader(0)],
  ["io.k8s.apimachinery.pkg.apis.meta.v1.MicroTime", timeReader(6)],
]);
