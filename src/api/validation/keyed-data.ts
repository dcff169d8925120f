/** Validates the content of ConfigMaps and Secrets. */
import { utf8Length } from "#lib/utf8-length.ts";
import { base64ByteLength, isBase64 } from "../meta/base64.ts";
import { type Cause, forbidden, immutable, invalid, tooLong } from "./cause.ts";
import { configKey } from "./names.ts";
import { validateUnchanged } from "./object-meta.ts";

type Content = Readonly<Record<string, string>> | undefined;

/** Kubernetes' size limit for the content of a ConfigMap or Secret. */
export const contentBytesMax = 1024 * 1024;

export function keyCount(...contents: readonly Content[]): number {
  return contents.reduce((total, content) => total + Object.keys(content ?? {}).length, 0);
}

export function validateKeys(content: Content, path: string): Cause[] {
  return Object.keys(content ?? {}).flatMap((key) => {
    const wrong = configKey(key);
    return wrong === undefined ? [] : [invalid(`${path}[${key}]`, key, wrong)];
  });
}

/** Validates the keys of a map, and checks that its values are base64. */
export function validateBase64(content: Content, path: string): Cause[] {
  const causes = validateKeys(content, path);
  for (const [key, value] of Object.entries(content ?? {}))
    if (!isBase64(value)) causes.push(invalid(`${path}[${key}]`, "…", "must be base64"));
  return causes;
}

/** Checks the combined size of the text and binary values against the limit. */
export function validateSize(texts: Content, bytes: Content, path: string): Cause[] {
  let size = 0;
  for (const value of Object.values(texts ?? {})) size += utf8Length(value);
  for (const value of Object.values(bytes ?? {})) size += base64ByteLength(value);
  return size > contentBytesMax ? [tooLong(path, contentBytesMax)] : [];
}

/** If `immutable` is set, refuses changes to the given fields and to `immutable` itself. */
export function validateImmutable<Field extends string>(
  next: { readonly [field in Field | "immutable"]?: unknown },
  current: { readonly [field in Field | "immutable"]?: unknown },
  fields: readonly Field[],
): Cause[] {
  if (current.immutable !== true) return [];
  const causes: Cause[] = [];
  if (next.immutable !== true)
    causes.push(immutable(forbidden("immutable", "field is immutable when `immutable` is set")));
  for (const field of fields)
    if (validateUnchanged(field, next[field], current[field]).length > 0)
      causes.push(immutable(forbidden(field, "field is immutable when `immutable` is set")));
  return causes;
}
