/**
 * Reads YAML files that people write for a board, `config.yaml` and `bramble.yaml`, and reports every mistake with its
 * line.
 */
import { isMap, isSeq, type Node, type Scalar, visit } from "yaml";
import { z } from "zod";
import { elementSchema, fieldSchema, fieldsOf, type Unwrapped, unwrap } from "#api/meta/schema-walk.ts";
import { findUnquotedValues, type UnquotedValue } from "#api-machinery/yaml/unquoted-values.ts";
import { parseYaml, type YamlDocument } from "#api-machinery/yaml/yaml-document.ts";
import { settingsValue } from "#api-machinery/yaml/yaml-value.ts";
import { messageOf } from "#lib/errors.ts";
import { nearestWord } from "#lib/nearest-word.ts";
import { textOfBytes, UnreadableTextError } from "#lib/text-of-bytes.ts";

export interface SettingsMistake {
  readonly line: number;
  readonly message: string;
}

export type ReadSettings<Value> =
  | {
      readonly kind: "read";
      readonly value: Value;
      /** The line number of each top-level key. */
      readonly lines: ReadonlyMap<string, number>;
      readonly warnings?: readonly SettingsMistake[];
    }
  | { readonly kind: "mistaken"; readonly mistakes: readonly SettingsMistake[] };

/** Makes a schema from a command-line parser, so that file and flags give the same error messages. */
export const schemaFromParser = <Value>(read: (text: string) => Value) =>
  z.string().transform((text, context): Value => {
    try {
      return read(text);
    } catch (cause) {
      context.addIssue({ code: "custom", message: messageOf(cause) });
      return z.NEVER;
    }
  });

/**
 * Parses a settings file; an empty one has no settings. Reports all mistakes at once, sorted by line. A value that lacks
 * its quotes is only a warning, unless `isRefused` says otherwise.
 */
export function readSettings<Value extends object>(
  file: Uint8Array,
  schema: z.ZodType<Value>,
  isRefused: (found: UnquotedValue) => boolean = () => false,
): ReadSettings<Value> {
  try {
    const [document, second] = parseYaml(textOfBytes(file));
    if (second !== undefined)
      return toFailedResult([
        { line: second.lineOf(second.parsed.contents), message: "a second document begins here: keep one of them" },
      ]);
    const parsed = schema.safeParse((document && settingsValue(document, schema)) ?? {});
    const unquoted = document === undefined ? [] : findUnquotedValues(document);
    const mistakes = [
      ...unquoted
        .filter((found) => !parsed.success || isRefused(found))
        .map(({ line, message }) => ({ line, message })),
      ...(document === undefined ? [] : findCurlyQuotes(document)),
      ...(parsed.error?.issues ?? []).flatMap((issue) => issueToMistakes(issue, schema, document)),
    ];
    if (!parsed.success || mistakes.length > 0) return toFailedResult(mistakes);
    const warnings = unquoted.map(({ line, message }) => ({ line, message }));
    const lines = Object.keys(parsed.data).map((key) => [key, document ? lineAt(document, [key]) : 1] as const);
    return { kind: "read", value: parsed.data, lines: new Map(lines), ...(warnings.length > 0 && { warnings }) };
  } catch (thrown) {
    if (!(thrown instanceof UnreadableTextError)) throw thrown;
    return toFailedResult([{ line: thrown.line, message: thrown.why }]);
  }
}

function toFailedResult<Value>(mistakes: readonly SettingsMistake[]): ReadSettings<Value> {
  return { kind: "mistaken", mistakes: mistakes.toSorted((a, b) => a.line - b.line) };
}

/** Finds curly quotes, which word processors and phones insert. YAML would treat them as part of the text. */
function findCurlyQuotes({ parsed, lineOf }: YamlDocument): SettingsMistake[] {
  const found: SettingsMistake[] = [];
  visit(parsed, {
    Scalar(_, node) {
      if (node.type === "PLAIN" && /^[\u2018-\u201F]/.test(node.source ?? ""))
        found.push({ line: lineOf(node), message: "curly quotes do not quote: use \" or '" });
    },
  });
  return found;
}

function issueToMistakes(
  issue: z.core.$ZodIssue,
  schema: z.ZodType,
  document: YamlDocument | undefined,
): SettingsMistake[] {
  const line = (path: readonly PropertyKey[]) => (document === undefined ? 1 : lineAt(document, path));
  if (issue.code === "unrecognized_keys") {
    const known = knownKeys(schema, issue.path);
    return issue.keys.map((key) => {
      const nearest = nearestWord(key, known);
      const hint = nearest === undefined ? `use one of ${known.join(", ")}` : `did you mean ${nearest}?`;
      return { line: line([...issue.path, key]), message: `${[...issue.path, key].join(".")} is not known: ${hint}` };
    });
  }
  const place = issue.path.join(".");
  const words = issueText(issue);
  const message = place === "" || words.startsWith(place) ? words : `${place}: ${words}`;
  return [{ line: line(issue.path), message }];
}

const typeTexts: Readonly<Record<string, string>> = {
  array: "must be a list",
  boolean: "must be true or false",
  int: "must be a whole number",
  number: "must be a number",
  object: "must hold one `key: value` a line",
  record: "must hold one `key: value` a line",
  string: "must be text",
};

function issueText({ code, message, ...issue }: z.core.$ZodIssue): string {
  if (code === "invalid_type" && message.startsWith("Invalid input")) {
    if (message.endsWith("received undefined")) return "is missing";
    return ("expected" in issue && typeTexts[String(issue.expected)]) || message;
  }
  if (code === "invalid_value" && "values" in issue && Array.isArray(issue.values))
    return `must be one of ${issue.values.join(", ")}`;
  return message.charAt(0).toLowerCase() + message.slice(1);
}

function knownKeys(schema: z.ZodType, path: readonly PropertyKey[]): string[] {
  let at: Unwrapped | undefined = unwrap(schema);
  for (const step of path) at = typeof step === "number" ? elementSchema(at) : fieldSchema(at, String(step));
  return at === undefined ? [] : Object.keys(fieldsOf(at) ?? {});
}

/** Returns the line of the key at `path`, or of its nearest parent if the key is missing. */
function lineAt({ parsed, lineOf }: YamlDocument, path: readonly PropertyKey[]): number {
  let at: unknown = parsed.contents;
  let line = lineOf(parsed.contents);
  for (const step of path) {
    const entry = isMap<Scalar, Node | null>(at) ? at.items.find(({ key }) => key.source === step) : undefined;
    const found = isSeq<Node>(at) ? at.items[Number(step)] : entry?.key;
    if (found === undefined) return line;
    line = lineOf(found);
    at = entry === undefined ? found : entry.value;
  }
  return line;
}
