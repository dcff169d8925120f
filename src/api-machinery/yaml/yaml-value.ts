/** Converts a YAML document to a value, either as kubectl does or guided by a settings schema. */

import { type Alias, isAlias, isMap, isScalar, isSeq, type Node, Scalar, type YAMLMap } from "yaml";
import type { z } from "zod";
import { elementSchema, fieldSchema, type Unwrapped, unwrap } from "#api/meta/schema-walk.ts";
import { nestingMax, tooDeepMessage } from "#lib/nesting.ts";
import { UnreadableTextError } from "#lib/text-of-bytes.ts";
import { type PlainValue, parsePlainScalar } from "./plain-value.ts";
import { unknownAliasMessage, type YamlDocument } from "./yaml-document.ts";

/** The number of keys and values that aliases may add to a document. */
const repeatedValuesMax = 100_000;
/** For the limit on aliases, a long string counts as one extra value per this many characters. */
const charactersPerValue = 64;
const mergeKey = "<<";
const coreTag = "tag:yaml.org,2002:";
const typedTags = new Set(["int", "float", "bool", "null"].map((name) => `${coreTag}${name}`));

/** The JSON value that kubectl would send. Throws `UnreadableTextError` for values that JSON does not have. */
export function yamlValue(document: YamlDocument): unknown {
  return read(document, undefined);
}

/**
 * Reads a settings file for validation by `schema`. Strings stay as typed, with or without quotes; a single value
 * counts as a list of one; a key without a value is absent.
 */
export function settingsValue(document: YamlDocument, schema: z.core.$ZodType): unknown {
  return read(document, unwrap(schema));
}

function read(document: YamlDocument, expected: Unwrapped | undefined): unknown {
  return new Reading(document).readValue(document.parsed.contents, expected);
}

type MaybeNode = Node | null | undefined;

class Reading {
  readonly #document: YamlDocument;
  readonly #open = new Set<Node>();
  #repeatedValues = 0;
  #depth = 0;

  constructor(document: YamlDocument) {
    this.#document = document;
  }

  readValue(node: MaybeNode, expected: Unwrapped | undefined): unknown {
    return this.#withinLimits(node, () => this.#readValue(node, expected));
  }

  /** Runs `read`, and enforces the limits on size and depth. Aliases can make both far larger than in the text. */
  #withinLimits<Result>(node: MaybeNode, read: () => Result): Result {
    const length = isScalar(node) ? (node.source?.length ?? 0) : 0;
    if (this.#open.size > 0) this.#repeatedValues += 1 + Math.floor(length / charactersPerValue);
    if (this.#repeatedValues > repeatedValuesMax) throw this.#errorAt(node, "too many aliases: write the values out");
    if (this.#depth > nestingMax) throw this.#errorAt(node, tooDeepMessage());
    this.#depth += 1;
    const result = read();
    this.#depth -= 1;
    return result;
  }

  #readValue(node: MaybeNode, expected: Unwrapped | undefined): unknown {
    if (isAlias(node)) return this.#followAlias(node, (target) => this.readValue(target, expected));
    const element = elementSchema(expected);
    if (isSeq<Node>(node))
      return node.items.map((item) => this.readValue(item, element)).filter((item) => item !== undefined);
    if (element !== undefined) {
      const only = this.readValue(node, element);
      return only === undefined ? undefined : [only];
    }
    if (isMap<Node, Node | null>(node)) return Object.fromEntries(this.#readEntries(node, expected));
    if (!isScalar(node)) return expected === undefined ? null : undefined;
    return expected === undefined ? this.#readScalar(node) : readSetting(node, expected);
  }

  /** Reads a map's entries. Later entries override earlier ones, merged (`<<`) or not. */
  #readEntries(map: YAMLMap<Node, Node | null>, expected: Unwrapped | undefined): Map<string, unknown> {
    const entries = new Map<string, unknown>();
    for (const { key, value } of map.items) {
      if (isScalar(key) && key.type === Scalar.PLAIN && key.source === mergeKey) {
        for (const [merged, item] of this.#readMergedMaps(value, expected)) entries.set(merged, item);
        continue;
      }
      const name = this.#withinLimits(key, () => this.#readKey(key, expected));
      const item = this.readValue(value, fieldOf(expected, name));
      if (item !== undefined) entries.set(name, item);
    }
    return entries;
  }

  /** Reads the maps of a merge key (`<<`). If several have the same key, the first one wins. */
  #readMergedMaps(node: MaybeNode, expected: Unwrapped | undefined): Map<string, unknown> {
    return this.#withinLimits(node, () => {
      if (isAlias(node)) return this.#followAlias(node, (target) => this.#readMergedMaps(target, expected));
      if (isMap<Node, Node | null>(node)) return this.#readEntries(node, expected);
      if (isSeq<Node>(node))
        return new Map(node.items.toReversed().flatMap((item) => [...this.#readMergedMaps(item, expected)]));
      throw this.#errorAt(node, `${mergeKey} takes in other maps, and this is none`);
    });
  }

  #readKey(key: Node, expected: Unwrapped | undefined): string {
    if (isAlias(key))
      return this.#followAlias(key, (target) => this.#withinLimits(target, () => this.#readKey(target, expected)));
    const value = isScalar(key) ? (expected === undefined ? this.#readScalar(key) : key.source) : null;
    if (value === null || value === undefined) throw this.#errorAt(key, "a key must be text");
    return String(value);
  }

  #readScalar(node: Scalar): PlainValue {
    const { source = "", tag } = node;
    if (tag === `${coreTag}binary`) throw this.#errorAt(node, "!!binary is not read: give the text itself");
    const isTyped = tag !== undefined && typedTags.has(tag);
    const value = isTyped || (tag === undefined && node.type === Scalar.PLAIN) ? parsePlainScalar(source) : source;
    if (isTyped && typeof value === "string") throw this.#errorAt(node, `${source} is not what its tag says`);
    if (typeof value === "number" && !Number.isFinite(value))
      throw this.#errorAt(node, `${source} is not a number in JSON`);
    return value;
  }

  #followAlias<Result>(alias: Alias, read: (target: Node) => Result): Result {
    const target = this.#document.targets.get(alias);
    if (target === undefined) throw this.#errorAt(alias, unknownAliasMessage);
    if (this.#open.has(target)) throw this.#errorAt(alias, `*${alias.source} refers to what contains it`);
    this.#open.add(target);
    const result = read(target);
    this.#open.delete(target);
    return result;
  }

  #errorAt(node: MaybeNode, message: string): UnreadableTextError {
    return new UnreadableTextError(message, this.#document.lineOf(node));
  }
}

function fieldOf(expected: Unwrapped | undefined, name: string): Unwrapped | undefined {
  return expected?.def.type === "record" ? unwrap(expected.def.valueType) : fieldSchema(expected, name);
}

/** Converts a scalar to the type that the schema expects, whether or not it is quoted. */
function readSetting({ source = "", type }: Scalar, { def }: Unwrapped): PlainValue | undefined {
  const value = parsePlainScalar(source);
  if (value === null && type === Scalar.PLAIN) return undefined;
  return def.type === "string" || def.type === "enum" ? source : value;
}
