/**
 * The CEL library cannot parse typed literals such as `Object.spec{replicas: 3}`. This module rewrites them to
 * equivalent calls: `typed("Object.spec", {"replicas": 3})`.
 */

/** Matches string literals and comments, which are copied unchanged. The longest form comes first. */
const opaque = new RegExp(
  [
    /b?rb?(?:""".*?"""|'''.*?'''|"[^"\n]*"|'[^'\n]*')/u,
    /b?(?:""".*?"""|'''.*?'''|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*')/u,
    /\/\/[^\n]*/u,
  ]
    .map(({ source }) => source)
    .join("|"),
  "isuy",
);
/** Matches a type name, with its opening brace if any. The whole name is consumed either way, for speed. */
const typeName = /((?:Object|JSONPatch)\b(?:\s*\.\s*\w+)*)(\s*\{)?/y;
const word = /[A-Za-z_]\w*/y;
/** The name of a field: an identifier, or any text in backticks. */
const fieldName = /(?:\s|\/\/[^\n]*\n)*(\?\s*)?(?:`([^`\n]+)`|([A-Za-z_]\w*))(?=\s*:)/y;

const closingBrackets: Readonly<Record<string, string>> = { "(": ")", "[": "]", "{": "}" };

export function rewriteTypedLiterals(text: string): string {
  if (!/\b(?:Object|JSONPatch)\b/u.test(text)) return text;
  let rewritten = "";
  /** The stack of expected closing brackets; `})` closes a typed literal. */
  const open: string[] = [];
  let at = 0;
  const take = (pattern: RegExp): RegExpExecArray | null => {
    pattern.lastIndex = at;
    const found = pattern.exec(text);
    if (found !== null) at = pattern.lastIndex;
    return found;
  };
  const nameField = () => {
    const [, optional, quoted, plain] = take(fieldName) ?? [];
    const name = quoted ?? plain;
    if (name === undefined) return;
    // Keep the `?` of an optional field in its name, so that the CEL function `typed` can recognize the field.
    rewritten += JSON.stringify(`${optional === undefined ? "" : "?"}${unescapedName(name)}`);
  };
  while (at < text.length) {
    const copied = take(opaque);
    if (copied !== null) {
      rewritten += copied[0];
      continue;
    }
    const [whole, type = "", brace] = take(typeName) ?? [];
    if (whole !== undefined && brace === undefined) {
      rewritten += whole;
      continue;
    }
    if (brace !== undefined) {
      rewritten += `typed(${JSON.stringify(type.replaceAll(/\s/gu, ""))}, {`;
      open.push("})");
      nameField();
      continue;
    }
    const name = take(word);
    if (name !== null) {
      rewritten += name[0];
      continue;
    }
    const character = text.charAt(at);
    at += 1;
    const closing = closingBrackets[character];
    if (closing !== undefined) open.push(closing);
    const expected = ")]}".includes(character) ? open.pop() : undefined;
    rewritten += character === "}" && expected === "})" ? expected : character;
    if (character === "," && open.at(-1) === "})") nameField();
  }
  return rewritten;
}

const escapes: Readonly<Record<string, string>> = {
  __underscores__: "__",
  __dash__: "-",
  __dot__: ".",
  __slash__: "/",
};

/** Reverses CEL's escaping of field names: `x__dash__y` becomes `x-y`, and `__in__` becomes `in`. */
function unescapedName(name: string): string {
  const known = name.replaceAll(/__(?:underscores|dash|dot|slash)__/gu, (code) => escapes[code] ?? code);
  return known === name ? (/^__([a-z]+)__$/u.exec(name)?.[1] ?? name) : known;
}
