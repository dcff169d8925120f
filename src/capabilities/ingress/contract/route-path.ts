/** Parses Ingress paths: which requests they match, and which parts of a request's path a rewrite may use. */
import type { IngressPath } from "#api/kinds/networking/ingress-spec.ts";
import { readPathPattern } from "./path-pattern.ts";

export interface RoutePath {
  readonly kind: "exact" | "prefix" | "pattern";
  /**
   * The canonical path: decoded, then everything but letters, digits and `-._~` encoded, slashes too. A prefix has no
   * trailing slash. For a pattern, the result of `readPathPattern`.
   */
  readonly key: string;
  /** The number of path elements: `/shop/cart` has two. */
  readonly elements: number;
  /** The parts of a request's path that `$1` and `$2` stand for in a rewrite. */
  readonly captures: readonly Capture[];
}

/** For the request `/api/x` and the path `/api`: `slash` is `/`, `rest` is `x`, and `slashAndRest` is `/x`. */
export type Capture = "slash" | "rest" | "slashAndRest";

/** The longest path. Encoding may make it nine times as long, and HAProxy's map lines are limited to 16 kB. */
export const pathLengthMax = 1024;

/** Common endings of nginx path patterns, and their groups. A pattern with such an ending is treated as a prefix. */
const endings: readonly (readonly [ending: string, captures: readonly Capture[]])[] = [
  ["(/|$)(.*)", ["slash", "rest"]],
  ["(/.*)?", ["slashAndRest"]],
  ["(/.*)", ["slashAndRest"]],
  ["/?(.*)", ["rest"]],
  ["/(.*)", ["rest"]],
  ["/.*", []],
];

/** Parses a path, as a regular expression if `isPattern`. Returns undefined for an unsupported expression. */
export function readRoutePath({ path = "", pathType }: IngressPath, isPattern: boolean): RoutePath | undefined {
  if (pathType === "Exact") return { kind: "exact", ...canonicalPath(path), captures: [] };
  if (!isPattern) {
    // Other Ingress controllers write a prefix as `/path/*`.
    const plain = pathType === "ImplementationSpecific" ? path.replace(/\/\*$/, "") : path;
    return toPrefixPath(plain, []);
  }
  const pattern = path.replace(/^\^/, "").replace(/(?<!\|)\$$/, "");
  const [ending = "", captures = []] = endings.find(([each]) => pattern.endsWith(each)) ?? [];
  const literal = pattern.slice(0, pattern.length - ending.length);
  if (!/[\\^$*+?()[\]{}|]/.test(literal)) return toPrefixPath(literal, captures);
  const key = readPathPattern(path);
  return key === undefined ? undefined : { kind: "pattern", key, elements: 0, captures: [] };
}

function toPrefixPath(path: string, captures: readonly Capture[]): RoutePath {
  const { key, elements } = canonicalPath(path);
  return { kind: "prefix", key: key.replace(/%2F$/, ""), elements, captures };
}

function canonicalPath(path: string): Pick<RoutePath, "key" | "elements"> {
  const key = encodePath(path).replace(/(%2F)+/g, "%2F");
  return { key, elements: key.split("%2F").filter((element) => element !== "").length };
}

/** Encodes everything but letters, digits and `-._~` as `%XX`, slashes too. Existing escapes are kept. */
export function encodePath(path: string): string {
  return path
    .split(/((?:%[0-9a-f]{2})+)/i)
    .map((part, index) => (index % 2 === 1 ? normalizePercentEncoding(part) : encodeText(part)))
    .join("");
}

function encodeText(text: string): string {
  return encodeURIComponent(text.toWellFormed()).replace(
    /[!'()*]/g,
    (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}

/** Decodes the escapes of letters, digits and `-._~`, and writes the other escapes in upper case. */
function normalizePercentEncoding(encoded: string): string {
  return encoded.toUpperCase().replace(/%([0-9A-F]{2})/g, (same, digits: string) => {
    const character = String.fromCharCode(Number.parseInt(digits, 16));
    return /[\w.~-]/.test(character) ? character : same;
  });
}
