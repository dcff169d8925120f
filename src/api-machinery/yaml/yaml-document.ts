/** Parses YAML into documents of typed nodes. `yaml-value.ts` turns these into values. */

import {
  type Alias,
  Composer,
  CST,
  type Document,
  isScalar,
  Lexer,
  LineCounter,
  type Node,
  Parser,
  type Scalar,
  visit,
} from "yaml";
import { nestingMax, tooDeepMessage } from "#lib/nesting.ts";
import { UnreadableTextError } from "#lib/text-of-bytes.ts";

export interface YamlDocument {
  /** The syntax tree. Its scalars are the source text, not yet converted to numbers or booleans. */
  readonly parsed: Document.Parsed;
  /** The text of all documents, to which the ranges of nodes refer. */
  readonly text: string;
  readonly targets: ReadonlyMap<Alias, Node>;
  lineOf(node: Node | null | undefined): number;
}

/**
 * Parses all non-empty YAML documents. Lines may end in CR. Throws `UnreadableTextError` with line and column.
 * Duplicate keys are errors, unless `keepsLast` is set: then the last one wins, as in kubectl.
 */
export function parseYaml(text: string, { keepsLast = false }: { readonly keepsLast?: boolean } = {}): YamlDocument[] {
  return [...parseDocuments(text, keepsLast, Number.POSITIVE_INFINITY)];
}

/** The same limit as for one API request. Each token costs kilobytes and dozens of microseconds. */
const documentTokensMax = 25_000;

/** Like `parseYaml`, but yields one size-limited document at a time, so that only one syntax tree is in memory. */
export function eachYamlDocument(text: string): Generator<YamlDocument> {
  return parseDocuments(text, false, documentTokensMax);
}

/** Yields YAML tokens and limits their number and nesting, because the library has no limits and is recursive. */
function* limitedTokens(text: string, lines: LineCounter, tokensMax: number): Iterable<CST.Token> {
  const parser = new Parser(lines.addNewLine);
  lines.addNewLine(0);
  let count = 0;
  let line = 1;
  for (const lexeme of new Lexer().lex(text)) {
    if (++count > tokensMax)
      throw new UnreadableTextError(
        `this document has more than ${tokensMax} tokens: split it, or apply it with \`bramble apply\``,
        line,
      );
    for (const token of parser.next(lexeme)) {
      if (token.type === "document" && CST.isCollection(token.value)) [count, line] = [0, lines.lineStarts.length];
      yield token;
    }
    if (parser.stack.length > nestingMax && parser.stack.filter(CST.isCollection).length > nestingMax)
      throw new UnreadableTextError(tooDeepMessage(), lines.lineStarts.length);
  }
  yield* parser.end();
}

function* parseDocuments(source: string, keepsLast: boolean, tokensMax: number): Generator<YamlDocument> {
  const lines = new LineCounter();
  const text = source.replace(/^\uFEFF/, "").replaceAll(/\r\n?/g, "\n");
  const composer = new Composer({
    logLevel: "silent",
    resolveKnownTags: false,
    schema: "failsafe",
    // The library's check for duplicate keys takes quadratic time; `refuseRepeatedKey` replaces it.
    uniqueKeys: false,
  });
  for (const parsed of composer.compose(limitedTokens(text, lines, tokensMax))) {
    if (!hasContentOrErrors(parsed)) continue;
    const [error] = parsed.errors;
    if (error !== undefined) {
      const { line, col } = lines.linePos(error.pos[0]);
      const why = explainSyntaxError(error.message, text.split("\n", line).at(-1) ?? "", col);
      throw new UnreadableTextError(why, line, col);
    }
    if (!keepsLast) refuseRepeatedKey(parsed, lines);
    const lineOf = (node: Node | null | undefined) => lines.linePos(node?.range?.[0] ?? 0).line;
    // If a no-break space follows every colon, YAML parses the whole document as one string.
    const { contents } = parsed;
    if (isScalar(contents) && /:\u00A0/.test(contents.source ?? ""))
      throw new UnreadableTextError(noBreakSpace, lineOf(contents));
    yield { parsed, text, targets: resolveAliases(parsed), lineOf };
  }
}

/** The keys with which a manifest begins. */
const objectKeys = ["apiVersion", "kind", "metadata"];

/** Throws `UnreadableTextError` for the first duplicate key in a map. */
function refuseRepeatedKey(document: Document.Parsed, lines: LineCounter): void {
  const keysOfMaps = new Map<unknown, Map<unknown, Scalar>>();
  const placeOf = (key: Scalar) => lines.linePos(key.range?.[0] ?? 0);
  visit(document, {
    Pair(_, { key }, parents) {
      if (!isScalar(key)) return;
      const map = parents.at(-1);
      const keys = keysOfMaps.get(map) ?? new Map<unknown, Scalar>();
      const first = keys.get(key.value);
      keysOfMaps.set(map, keys);
      keys.set(key.value, key);
      if (first === undefined) return;
      const remedy =
        map === document.contents && objectKeys.includes(String(key.value))
          ? "if another object begins here, put a line `---` before it"
          : "keep one of them, or check the indentation and the `-` of list items";
      const { line, col } = placeOf(key);
      const repeated = `the key ${JSON.stringify(key.value)} must be unique, but line ${placeOf(first).line} has it too`;
      throw new UnreadableTextError(`${repeated}: ${remedy}`, line, col);
    },
  });
}

function hasContentOrErrors({ contents, errors }: Document.Parsed): boolean {
  return errors.length > 0 || !(contents === null || (isScalar(contents) && contents.source === ""));
}

/** Maps each alias to the last preceding node with that anchor. */
function resolveAliases(document: Document.Parsed): Map<Alias, Node> {
  const named = new Map<string, Node>();
  const targets = new Map<Alias, Node>();
  visit(document, {
    Alias(_, alias) {
      const target = named.get(alias.source);
      if (target !== undefined) targets.set(alias, target);
    },
    Value(_, node) {
      if (node.anchor !== undefined) named.set(node.anchor, node);
    },
  });
  return targets;
}

const noBreakSpace = "there is a no-break space, often copied from a web page: replace it with a normal space";

/** Does not name the alias, which may be a password. */
export const unknownAliasMessage =
  "a value that begins with * refers to an earlier & of that name, and there is none: if it is text, put it in quotes";

/** The start of a value that is no well-formed tag, anchor, alias or block of text. */
const specialStart = /(?<=: |- )([!&*](?!\S* +[[{"'])|[@%`]|[|>](?![-+\d]*(\s|$)))/;

function explainSyntaxError(message: string, line: string, column: number): string {
  if (line.includes("\u00A0")) return noBreakSpace;
  if (line.startsWith("```")) return "``` belongs to the page that this was copied from: delete the line";
  if (/^\s*[-\u2013\u2014]{2,}\s*$|^\s*[\u2013\u2014]\s*$/.test(line) && line.trimEnd() !== "---")
    return "objects are separated by exactly `---` at the beginning of a line: retype it";
  // The library's message would quote the value, which may be a password.
  const start = line.search(specialStart);
  if (start >= 0 && start < column) return "this value begins with a sign that has a meaning in YAML: put it in quotes";
  return /^Implicit (map )?keys need/.test(message) ? "this line holds no `key: value`" : message;
}
