/** Reads the YAML and JSON files of SOPS. A binary file is stored as JSON with the one key `data`. */
import { isMap, isNode, isScalar, isSeq, type Node, Scalar, type YAMLMap } from "yaml";
import { parsePlainScalar } from "../yaml/plain-value.ts";
import { parseYaml } from "../yaml/yaml-document.ts";
import type { StoredDocument, StoredFile, StoredValue, TextEdit } from "./stored-file.ts";

/** Parses text whose lines end in `\n`. Throws `UnreadableTextError`. */
export function parseYamlStore(text: string): StoredFile {
  const roots = parseYaml(text).map(({ parsed }) => parsed.contents);
  return {
    documents: roots.map(readDocument),
    removals: roots.flatMap((root) => (isMap<Node, Node>(root) ? planMetadataRemoval(root, text) : [])),
    formatValue: text.trimStart().startsWith("{") ? formatJsonValue : formatYamlValue,
  };
}

function readDocument(root: Node | null): StoredDocument {
  const values: StoredValue[] = [];
  const metadata = new Map<string, string>();
  const visit = (node: unknown, path: readonly string[], flatKey: string): void => {
    if (isSeq(node)) for (const [index, item] of node.items.entries()) visit(item, path, `${flatKey}__list_${index}`);
    if (isMap(node))
      for (const { key, value } of node.items) visit(value, [...path, readKey(key)], `${flatKey}__map_${readKey(key)}`);
    if (!isScalar(node)) return;
    const [start = 0, end = 0] = node.range ?? [];
    const text = toHashedText(node);
    if (text === undefined) return;
    if (path[0] === "sops") metadata.set(flatKey.replace("__map_sops__map_", ""), text);
    else values.push({ path, start, end, text });
  };
  visit(root, [], "");
  return { start: root?.range?.[0] ?? 0, values, metadata };
}

function readKey(key: unknown): string {
  return isScalar(key) ? (key.source ?? "") : "";
}

/** Returns a scalar as SOPS hashes it, or undefined for null. */
function toHashedText({ source = "", type }: Scalar): string | undefined {
  if (type !== Scalar.PLAIN || /^-?[1-9]\d*$/.test(source)) return source;
  if (/^true$/i.test(source)) return "True";
  if (/^false$/i.test(source)) return "False";
  const value = parsePlainScalar(source);
  if (value === null) return undefined;
  return typeof value === "number" ? formatWithoutExponent(value) : source;
}

function formatWithoutExponent(value: number): string {
  const [, sign, first, rest = "", exponent] = /^(-?)(\d)(?:\.(\d+))?e(.+)$/.exec(String(value)) ?? [];
  if (exponent === undefined) return String(value);
  const power = Number(exponent);
  return power < 0 ? `${sign}0.${"0".repeat(-power - 1)}${first}${rest}` : `${sign}${first}${rest.padEnd(power, "0")}`;
}

function planMetadataRemoval({ items, flow }: YAMLMap<Node, Node>, text: string): TextEdit[] {
  const index = items.findIndex(({ key }) => readKey(key) === "sops");
  const { key, value } = items[index] ?? {};
  if (!isNode(key) || !isNode(value)) return [];
  const start = key.range?.[0] ?? 0;
  const end = value.range?.[1] ?? 0;
  if (flow) {
    // In JSON, one of the commas around the key must go, too.
    const nextKey = items[index + 1]?.key.range?.[0];
    return [
      {
        start: nextKey === undefined ? (items[index - 1]?.value?.range?.[1] ?? start) : start,
        end: nextKey ?? end,
        text: "",
      },
    ];
  }
  // Empty comments keep the line numbers of later documents, for messages.
  const isLast = text.slice(end).trim() === "";
  return [{ start, end, text: isLast ? "" : text.slice(start, end).replaceAll(/[^\n]+/g, "#") }];
}

function formatJsonValue(plain: string, type: string): string {
  if (type === "bool") return plain.toLowerCase();
  return type === "int" || type === "float" ? plain : quoteText(plain);
}

/** Writes each value on one line, so that the lines of the file keep their numbers. */
function formatYamlValue(plain: string, type: string): string {
  const needsNoQuotes = type === "time" || (/^[a-z/][\w./-]*$/i.test(plain) && parsePlainScalar(plain) === plain);
  return needsNoQuotes ? plain : formatJsonValue(plain, type);
}

/** Quotes text for JSON and YAML. YAML forbids some characters that JSON allows without an escape. */
function quoteText(text: string): string {
  const toEscape = (character: string) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return JSON.stringify(text).replaceAll(/[\u007F-\u009F\u2028\u2029\uFEFF\uFFFE\uFFFF]/g, toEscape);
}
