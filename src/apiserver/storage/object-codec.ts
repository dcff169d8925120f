/**
 * Objects as the store keeps them. The first line is JSON in the stored version, without `resourceVersion`, which is
 * the revision of the key's last change. The second line has the position of `metadata` in the first, a dot and the
 * number of the format, and the field managers in short form. `objectText` makes a client's JSON from the two lines
 * without parsing them.
 */

import type { ApiObject } from "#api/meta/object-meta.ts";
import type { AnyResource } from "#api/resource.ts";
import { kubernetesKinds } from "#api/resources.ts";
import {
  cachedFieldsJson,
  entryOfText,
  type ManagedFieldsEntry,
  textOfEntry,
} from "#api-machinery/managed-fields/fields-entry.ts";
import { memoizeByText } from "#lib/memoize-by-text.ts";
import { currentFormat, unnamedFormat } from "#migrations/contract/format.ts";
import { migrateObject } from "#migrations/migrate-object.ts";
import type { Revision } from "#store/types.ts";

/** Decodes a stored object in today's form. It is not validated, because its schema was checked when it was written. */
export function decodeObject(value: string, revision: Revision): ApiObject {
  const { text, format, managers } = splitStoredLines(value);
  const object = JSON.parse(text) as ApiObject;
  const { metadata } = object;
  metadata.resourceVersion = String(revision);
  if (managers !== undefined) metadata.managedFields = [...readManagers(managers, value).entries];
  else if (metadata.managedFields !== undefined) metadata.managedFields = unpackManagers(metadata.managedFields);
  return format < currentFormat ? migrateObject(object, format) : object;
}

/** Encodes an object for the store, first converting Kubernetes' own kinds to their stored API version. */
export function encodeObject(object: ApiObject): string {
  const stored = kubernetesKinds.findKind(object.apiVersion, object.kind)?.conversion?.toStored(object) ?? object;
  const { kind, apiVersion, metadata, ...rest } = stored;
  const { resourceVersion: _, managedFields, ...lasting } = metadata;
  const head = `{"kind":${JSON.stringify(kind)},"apiVersion":${JSON.stringify(apiVersion)},"metadata":${JSON.stringify(lasting)}`;
  const tail = JSON.stringify(rest);
  const managers = managedFields === undefined ? "" : JSON.stringify(packManagers(managedFields));
  return `${head}${tail === "{}" ? "}" : `,${tail.slice(1)}`}\n${head.length - 1}.${currentFormat}${managers}`;
}

/** The parts of a stored value. Splitting at the line break is safe, because JSON escapes all others. */
export interface StoredLines {
  readonly text: string;
  readonly format: number;
  /** The index of the brace that closes `metadata`; absent if the value has only one line. */
  readonly metadataEnd?: number;
  /** The field managers, in the short form of `packManagers`. */
  readonly managers?: string;
}

export function splitStoredLines(value: string): StoredLines {
  const line = value.lastIndexOf("\n");
  if (line < 0) return { text: value, format: unnamedFormat };
  const text = value.slice(0, line);
  const managersAt = value.indexOf("[", line);
  const numbers = value.slice(line + 1, managersAt < 0 ? undefined : managersAt);
  const dot = numbers.indexOf(".");
  const format = dot < 0 ? unnamedFormat : Number(numbers.slice(dot + 1));
  const metadataEnd = Number.parseInt(numbers, 10);
  return managersAt < 0
    ? { text, format, metadataEnd }
    : { text, format, metadataEnd, managers: value.slice(managersAt) };
}

/** Builds the JSON that clients see from a stored value, without parsing it where possible. */
export function objectText(value: string, revision: Revision): string {
  const { text, format, metadataEnd, managers } = splitStoredLines(value);
  if (metadataEnd === undefined || format < currentFormat) return JSON.stringify(decodeObject(value, revision));
  const fields = managers === undefined ? "" : `,"managedFields":${readManagers(managers, value).text}`;
  return `${text.slice(0, metadataEnd)},"resourceVersion":"${revision}"${fields}${text.slice(metadataEnd)}`;
}

interface Written {
  readonly value: string;
  readonly revision: Revision;
}

const written = new WeakMap<object, Written>();

/**
 * Returns a just-written object with its new `resourceVersion`. Remembers the stored text for the response, unless the
 * request uses another API version than the stored one.
 */
export function writtenObject(
  { conversion }: AnyResource,
  object: ApiObject,
  value: string,
  revision: Revision,
): ApiObject {
  const result = { ...object, metadata: { ...object.metadata, resourceVersion: String(revision) } };
  if (conversion === undefined) written.set(result, { value, revision });
  return result;
}

/** Returns the JSON of a just-written object from its stored text; undefined for any other object. */
export function textOfWritten(object: object): string | undefined {
  const known = written.get(object);
  return known && objectText(known.value, known.revision);
}

/** Packs the field sets of managedFields into short text; in full they would double the object's size. */
function packManagers(entries: readonly ManagedFieldsEntry[]): readonly unknown[] {
  return entries.map(packEntry);
}

function packEntry(entry: ManagedFieldsEntry): unknown {
  const text = textOfEntry(entry);
  if (text === undefined) return entry;
  const { manager, operation, apiVersion, time, subresource } = entry;
  return { manager, operation, apiVersion, time, subresource, fieldsV1: text };
}

/** Expands packed field managers to the form that clients see. */
function unpackManagers(entries: readonly ManagedFieldsEntry[]): ManagedFieldsEntry[] {
  return entries.map((entry) => {
    const { fieldsV1, ...head } = entry;
    const text: unknown = fieldsV1;
    return typeof text === "string" ? entryOfText(head, text) : entry;
  });
}

/** The field managers from the second line of a stored value, as entries and as JSON. Each is computed on first use. */
class StoredManagers {
  readonly #packed: readonly ManagedFieldsEntry[];
  #entries: readonly ManagedFieldsEntry[] | undefined;
  #text: string | undefined;

  constructor(packed: string) {
    this.#packed = JSON.parse(packed);
  }

  get entries(): readonly ManagedFieldsEntry[] {
    this.#entries ??= unpackManagers(this.#packed);
    return this.#entries;
  }

  /** The JSON of `entries`. */
  get text(): string {
    this.#text ??= `[${this.#packed.map(entryText).join(",")}]`;
    return this.#text;
  }
}

const recentManagers = memoizeByText((packed) => new StoredManagers(packed), { keptMax: 16 });
/** Longer values are not cached, because a cached substring keeps its whole string in memory. */
const rememberedLengthMax = 16_384;

/**
 * Parses packed managedFields, with a cache: a write's response and its watchers read the same ones, as do pods created
 * within one second. `packed` is a substring of `value`.
 */
function readManagers(packed: string, value: string): StoredManagers {
  return value.length <= rememberedLengthMax ? recentManagers(packed) : new StoredManagers(packed);
}

function entryText(entry: ManagedFieldsEntry): string {
  const { fieldsV1, subresource, ...head } = entry;
  const text: unknown = fieldsV1;
  if (typeof text !== "string") return JSON.stringify(entry);
  const before = JSON.stringify({ ...head, fieldsType: "FieldsV1" }).slice(0, -1);
  const after = subresource === undefined ? "" : `,"subresource":${JSON.stringify(subresource)}`;
  return `${before},"fieldsV1":${cachedFieldsJson(text)}${after}}`;
}
