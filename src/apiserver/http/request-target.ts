/** Decodes the path and query of a request line once, and refuses unsafe paths. */
import { memoizeByText } from "#lib/memoize-by-text.ts";
import { percentDecode } from "#lib/percent-decode.ts";

export interface RequestTarget {
  /** The decoded path, without a trailing slash: `/api/v1/namespaces/default/pods/web-0`. */
  readonly path: string;
  /** The first value of each parameter. */
  readonly query: Readonly<Record<string, string>>;
  /** The decoded path as sent, if it had a legacy form that `path` and `query` replace. */
  readonly sentPath?: string;
}

/** Parses a URL; undefined for a dot segment, an encoded slash, a control character or invalid UTF-8. */
export const parseRequestTarget = memoizeByText((url): RequestTarget | undefined => {
  const [rawPath = "", ...rawQuery] = url.split("?");
  if (!rawPath.startsWith("/")) return undefined;
  const segments = rawPath.slice(1).replace(/\/$/u, "").split("/").map(percentDecode);
  if (segments.some((segment) => segment === undefined || !isSafeSegment(segment))) return undefined;
  const query = new Map<string, string>();
  for (const [name, value] of new URLSearchParams(rawQuery.join("?"))) if (!query.has(name)) query.set(name, value);
  return { path: `/${segments.join("/")}`, query: Object.fromEntries(query) };
});

function isSafeSegment(segment: string): boolean {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: control characters are what is looked for
  return segment !== "." && segment !== ".." && !/[/\\\u0000-\u001f\u007f]/u.test(segment);
}
