/** Reads JSON that may be invalid. */

/** Parses JSON. Returns undefined if the text is invalid. */
export function parseJsonOrUndefined(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** The shape of a zod schema; `lib` does not import zod. */
interface Schema<T> {
  safeParse(value: unknown): { readonly data?: T };
}

const utf8 = new TextDecoder();

/** Parses and validates JSON. Returns undefined if it is absent, invalid or does not fit the schema. Never throws. */
export function jsonAs<T>(schema: Schema<T>, json: string | Uint8Array | undefined): T | undefined {
  if (json === undefined) return undefined;
  try {
    return schema.safeParse(JSON.parse(typeof json === "string" ? json : utf8.decode(json))).data;
  } catch {
    return undefined;
  }
}
