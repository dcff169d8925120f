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

/** Returns the pattern encoded for the proxy; undefined unless it is a regular expression in portable syntax. */
export function readPathPattern(text: string): string | undefined {
  // Remove a leading `^` and `(?i)`, because the proxy anchors patterns and ignores case anyway.
  const source = text.replace(/^\^?(\(\?i\))?\^?/, "");
  if ((source.match(tokens) ?? []).join("") !== source) return undefined;
  try {
    new RegExp(source);
  } catch {
    return undefined;
  }
  return source.replace(/\\?(["'#]|[^!-~])|\\./gu, (same, character?: string) =>
    character === undefined ? same : escapeAsHex(character),
  );
}

/** Returns a regular expression that matches the decoded form of a `RoutePath.key`. */
export function pathKeyToPattern(key: string): string {
  return key.replace(/[.*]/g, "\\$&").replaceAll("%2F", "/").replaceAll("%", "\\x");
}

/** Writes each UTF-8 byte as an escape such as `\x41`. */
export function escapeAsHex(text: string): string {
  return new TextEncoder().encode(text).toHex().replace(/../g, "\\x$&");
}
