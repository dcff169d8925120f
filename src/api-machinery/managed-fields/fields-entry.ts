/**
 * The server's form of `managedFields` entries. The fields are kept as a short text, because only clients read them. A
 * getter builds `fieldsV1` from that text on demand.
 */
import type { ObjectMeta } from "#api/meta/object-meta.ts";
import { isPlainObject } from "#api/meta/schema.ts";
import { memoizeByText } from "#lib/memoize-by-text.ts";
import { nestingMax } from "#lib/nesting.ts";
import { emptyFieldSet, type FieldNode, type FieldSet, fieldNode } from "./field-set.ts";
import { fieldSetText, fieldsV1Json, parseFieldSetText } from "./field-set-text.ts";
import { readElement } from "./path-element.ts";

export type ManagedFieldsEntry = NonNullable<ObjectMeta["managedFields"]>[number];
type EntryHead = Omit<ManagedFieldsEntry, "fieldsV1" | "fieldsType">;

/** The encoded fields of an entry, with weak caches of the decoded forms. */
interface Source {
  readonly text: string;
  fields?: WeakRef<FieldSet>;
  shown?: WeakRef<Record<string, unknown>>;
}

const sources = new WeakMap<object, Source>();

export function entryOfFields(head: EntryHead, fields: FieldSet): ManagedFieldsEntry {
  return createEntry(head, { text: fieldSetText(fields) });
}

export function entryOfText(head: EntryHead, text: string): ManagedFieldsEntry {
  return createEntry(head, { text });
}

/** All entries share one getter; separate getters would give each entry its own hidden class in V8. */
const lazyFields: PropertyDescriptor & ThisType<object> = {
  enumerable: true,
  configurable: true,
  get() {
    const source = sources.get(this);
    return source && getFieldsV1(source);
  },
};

function createEntry(head: EntryHead, source: Source): ManagedFieldsEntry {
  const entry = Object.defineProperty({ ...head, fieldsType: "FieldsV1" }, "fieldsV1", lazyFields);
  sources.set(entry, source);
  return entry;
}

/** Caches the JSON of field sets, oldest first. Similar objects have the same field sets. */
const shownTexts = new Map<string, string>();
const shownTextsMax = 256;
/** Longer JSON is not cached, because other objects rarely share it. */
const keptLengthMax = 4_096;

/** Converts a stored field set to the JSON text of `fieldsV1`, with a cache. */
export function cachedFieldsJson(text: string): string {
  const known = shownTexts.get(text);
  if (known !== undefined) return known;
  const shown = fieldsV1Json(text);
  if (shown.length > keptLengthMax) return shown;
  shownTexts.set(text, shown);
  for (const oldest of shownTexts.keys()) {
    if (shownTexts.size <= shownTextsMax) break;
    shownTexts.delete(oldest);
  }
  return shown;
}

function getFieldsV1(source: Source): Record<string, unknown> {
  const known = source.shown?.deref();
  if (known !== undefined) return known;
  const made: Record<string, unknown> = JSON.parse(cachedFieldsJson(source.text));
  source.shown = new WeakRef(made);
  return made;
}

/** The pods of a workload have the same creator's fields, which every update of a status reads. */
const recentFields = memoizeByText(parseFieldSetText, { keptMax: 16 });
/** A longer text is cached only weakly, because its parsed form takes a hundred times its size. */
const sharedLengthMax = 1_024;

function fieldsOfSource(source: Source): FieldSet {
  if (source.text.length <= sharedLengthMax) return recentFields(source.text);
  const known = source.fields?.deref();
  if (known !== undefined) return known;
  const read = parseFieldSetText(source.text);
  source.fields = new WeakRef(read);
  return read;
}

/** Returns an entry's fields, or undefined if a client sent an invalid field set. */
export function fieldsOfEntry(entry: ManagedFieldsEntry): FieldSet | undefined {
  const source = sources.get(entry);
  if (source !== undefined) return fieldsOfSource(source);
  return entry.fieldsV1 === undefined ? emptyFieldSet : fromFieldsV1(entry.fieldsV1);
}

/** The stored form of an entry that the server made; undefined for any other. */
export function textOfEntry(entry: ManagedFieldsEntry): string | undefined {
  return sources.get(entry)?.text;
}

/** The FieldsV1 key which means that the parent path itself is owned. */
const self = ".";

/** Parses FieldsV1. Returns undefined if it is invalid. */
export function fromFieldsV1(fields: unknown, nesting = 0): FieldSet | undefined {
  if (!isPlainObject(fields) || nesting > nestingMax) return undefined;
  const set = new Map<string, FieldNode>();
  for (const [text, value] of Object.entries(fields)) {
    if (text === self) continue;
    const element = readElement(text);
    const below = fromFieldsV1(value, nesting + 1);
    if (element === undefined || below === undefined) return undefined;
    const owned = below.size === 0 || (isPlainObject(value) && Object.hasOwn(value, self));
    const node = fieldNode(owned, below);
    if (node !== undefined) set.set(element, node);
  }
  return set;
}
