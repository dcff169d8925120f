/** Encodes paths as regular expressions for the proxy: without spaces or quotes, and only with portable syntax. */

const escaped = String.raw`\\[dDwWsS!-/:-@[-\x60{-~]`;
const tokens = new RegExp(
  [
    escaped,
    String.raw`\[\^?(?:${escaped}|[^\\[\]])+\]`,
    String.raw`\(\?[:=!]`,
    String.raw`\((?![?*])`,
    String.raw`\{\d{1,3}(?:,\d{0,3})?\}`,
    String.raw`[^\\[({]`,
  ].join("|"),
  "guy",
);

/** Undefined unless the text is a regular expression in that portable syntax. */
export function readPathPattern(text: string): string | undefined {
  // Patterns ignore case anyway.
  const source = text.replace(/^\^?(\(\?i\))?\^?/, "");
  if ((source.match(tokens) ?? []).join("") !== source) return undefined;
  try {
    new RegExp(source);
  } catch {
    return undefined;
  }
  return source.replace(/\\?(["'#]|[^!-~])|\\./gu, (same, character?: string) =>
    character === undefined ? same : hexEscaped(character),
  );
}

/** Matches the path that `key` (of a `RoutePath`) stands for, once it is decoded. */
export function patternOfKey(key: string): string {
  return key.replace(/[.*]/g, "\\$&").replaceAll("%2F", "/").replaceAll("%", "\\x");
}

/** `\x41` for each byte. */
export function hexEscaped(text: string): string {
  return Array.from(new TextEncoder().encode(text), (byte) => `\\x${byte.toString(16).padStart(2, "0")}`).join("");
}
